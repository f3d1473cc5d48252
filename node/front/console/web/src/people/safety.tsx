// PLACEHOLDER: replace this file. Keep its exports' names and props.
import type { Post, User } from '../core/types';

export async function askToMute(_user: User) {}
export async function askToBlock(_user: User) {}
export async function askToReport(_user: User, _post?: Post) {}
