// The URLs of views. Those of profiles, posts and hashtags are the public pages', so a copied link has a preview.

import type { User } from './types';

/** Escapes a segment of a path. */
export const segment = (text: string) => encodeURIComponent(text).replaceAll('%40', '@');

type Named = Pick<User, 'id' | 'username'>;

export const profilePath = (user: Named) => (user.username ? `/@${segment(user.username)}` : `/user/${segment(user.id)}`);
export const postPath = (author: Named, id: string) => `${author.username ? profilePath(author) : '/post'}/${segment(id)}`;
export const tagPath = (tag: string) => `/tags/${segment(tag)}`;

/** Where the app's paths differ from those that follow #/ in links from elsewhere, such as emails and bookmarks. */
const fragments: [RegExp, string][] = [
  [/^\/tag\//, '/tags/'],
  [/^\/(join|reset|confirm)\/(.+)/, '/$1#$2'], // the code is a secret, which must stay out of servers' logs
];

/** Returns the path that a fragment such as #/home stands for. */
export function pathOfFragment(hash: string) {
  const path = hash.replace(/^#[/\\]+/, '/');
  const [pattern, target] = fragments.find(([p]) => p.test(path)) ?? [];
  return pattern && target ? path.replace(pattern, target) : path;
}
