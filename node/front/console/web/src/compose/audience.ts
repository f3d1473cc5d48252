// Whom a post is for.

import { viewerID } from '../core/session';
import type { Post, Visibility } from '../core/types';
import { loadUsers, userOf } from '../store/users';

const narrowToWide: Visibility[] = ['direct', 'followers', 'unlisted', 'public'];

export const narrowest = (...all: (Visibility | undefined)[]) => narrowToWide.find((v) => all.includes(v)) ?? 'public';

/** Returns the visibilities that are no wider than one, the widest first. */
export const upTo = (widest: Visibility) => narrowToWide.slice(0, narrowToWide.indexOf(widest) + 1).reverse();

const othersIn = (post: Post) => [...new Set([post.author, ...(post.mentions ?? [])])].filter((id) => id !== viewerID.peek());

/** Returns the recipients of a reply to a direct message: the other participants, or the viewer for a note to self. */
export function readersOf(post: Post) {
  const others = othersIn(post);
  return others.length > 0 ? others : [post.author];
}

/**
 * Returns what a reply starts with: mentions of the author and of everybody whom the post mentions, so that they are
 * notified and can see a followers-only reply. A direct message has recipients instead, which its text cannot change.
 */
export async function mentionsFor(post: Post) {
  if (post.visibility === 'direct') return '';
  const ids = othersIn(post);
  const nameInText = (id: string) => post.entities?.find((e) => e.user === id)?.username;
  await loadUsers(ids.filter((id) => !nameInText(id)));
  const names = ids.map((id) => nameInText(id) ?? userOf(id).username);
  return names.map((name) => name && `@${name} `).join('');
}

/** Returns the mentions in a text, each once, as the start of another. */
export const mentionsIn = (text: string) =>
  [...new Set(text.match(/(?<![\p{L}\p{N}_/])@\w+(?:[\w.-]*@[\p{L}\p{N}.:-]*[\p{L}\p{N}])?/gu))].map((mention) => `${mention} `).join('');
