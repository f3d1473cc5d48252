// Notifications. They refer to the posts and accounts of the store, and so follow their changes.

import { api } from '../core/api';
import { ignore } from '../core/http';
import type { Schemas } from '../core/types';
import { type Entry, expectPosts } from './posts';
import { loadRelations } from './relations';
import { holdUsers } from './users';

export type Kind = Schemas['NotificationPost']['kind'];

export interface Notification {
  /** A group has the ID of its newest notification. */
  id: string;
  /** Stays the same while a group grows. */
  key: string;
  kind: Kind;
  /** The IDs of the latest few of the count accounts that did it. */
  actors: string[];
  count: number;
  at: string;
  isRead: boolean;
  entry?: Entry;
}

/** The kinds that mean that a relation has changed. */
export const relationKinds: Kind[] = ['follow', 'follow_request', 'friend_request', 'friend_accept'];

/** Reads a page of notifications, of all kinds unless some are given. */
export async function readNotifications(kinds: Kind[] | undefined, cursor: string | undefined) {
  const store = expectPosts();
  const { items, next, unread } = await api.get('/v1/notifications', { kinds, cursor });
  holdUsers(items.flatMap((n) => n.actors));
  const related = new Set(items.filter((n) => relationKinds.includes(n.kind)).flatMap((n) => n.actors.map((user) => user.id)));
  const [entries] = await Promise.all([
    store(items.flatMap((n) => n.post ?? [])),
    related.size > 0 && loadRelations([...related]).catch(ignore), // only the buttons depend on them
  ]);
  const held = items.map(
    (n): Notification => ({
      id: n.id,
      key: n.group_key ?? n.id,
      kind: n.kind,
      actors: n.actors.map((user) => user.id),
      count: n.count,
      at: n.created_at,
      isRead: n.read,
      entry: entries.find((e) => e.id === n.post?.id),
    }),
  );
  return { items: held, next, unread };
}
