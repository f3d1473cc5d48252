// The community's custom emoji.

import { signal } from '@preact/signals';
import { api } from '../core/api';
import type { Schemas } from '../core/types';

export type Emoji = Schemas['Emoji'];

/** By shortcode. */
export const customEmoji = signal(new Map<string, Emoji>());

export async function loadEmoji() {
  const { items } = await api.get('/v1/emoji');
  customEmoji.value = new Map(items.map((e) => [e.shortcode, e]));
  return items;
}
