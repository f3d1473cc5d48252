// The types of the API. openapi.d.ts is generated from the server's openapi.json.

import type { components } from './openapi';

export type Schemas = components['schemas'];
export type Post = Schemas['Post'];
export type User = Schemas['User'];
export type Media = Schemas['Media'];
export type Origin = Schemas['Origin'];
export type Relation = Schemas['Relation'];
export type Visibility = Post['visibility'];
