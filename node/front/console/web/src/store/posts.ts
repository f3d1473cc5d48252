// Posts, each held once. Responses, the stream and the reader's own actions all change them here.

import { type Signal, signal } from '@preact/signals';
import { api } from '../core/api';
import { hasStatus } from '../core/http';
import { emit, on } from '../core/live';
import { Recent } from '../core/recent';
import { onViewerChange } from '../core/session';
import type { Post, Schemas } from '../core/types';
import { Registry } from './registry';
import { loadUsers } from './users';

export interface HeldPost {
  readonly id: string;
  /** Null once the post is deleted, or the reader may no longer see it. */
  readonly post: Signal<Post | null>;
  quoted?: HeldPost;
  /** When an event or an action last changed it. A response to an earlier request is out of date. */
  changedAt: number;
  /** The number of the reader's actions that await their response. */
  pending: number;
}

/** A post's place in a list. */
export interface Entry {
  /** That of the repost, if it is one. */
  id: string;
  held: HeldPost;
  repostedBy?: string;
  /** The reader's filters that match, which depend on the list. */
  filtered: Schemas['FilterMatch'][];
}

const posts = new Registry<HeldPost>(200);
const deleted = new Recent<true>(1000);
onViewerChange(() => posts.clear());

function hold({ reposted, quoted, filtered, ...post }: Post, askedAt: number): HeldPost {
  const held = posts.hold(post.id, () => ({ id: post.id, post: signal(null), changedAt: -1, pending: 0 }));
  if (deleted.has(post.id) || held.pending > 0 || held.changedAt > askedAt) return held;
  held.quoted = quoted && hold(quoted, askedAt);
  const had = held.post.peek();
  const next = {
    ...post,
    viewer: post.viewer ?? had?.viewer,
    counts: post.counts ?? had?.counts,
    card: post.card ?? (post.text === had?.text ? had.card : undefined),
  };
  if (JSON.stringify(next) !== JSON.stringify(had)) held.post.value = next;
  return held;
}

export const accountsOf = (p?: Post): (string | undefined)[] =>
  p ? [p.author, p.reply_to_author, ...((p.visibility === 'direct' && p.mentions) || []), ...accountsOf(p.reposted), p.quoted?.author] : [];

/**
 * Call it before a request for posts. The function that it returns stores them, except those that have
 * changed since, and resolves once their authors are known.
 */
export function expectPosts(askedAt = performance.now()) {
  return async (all: Post[]): Promise<Entry[]> => {
    const entries = all
      .filter((p) => !p.repost_of || p.reposted)
      .map((p) => ({
        id: p.id,
        held: hold(p.reposted ?? p, askedAt),
        repostedBy: p.reposted && p.author,
        filtered: [...(p.filtered ?? []), ...(p.reposted?.filtered ?? [])],
      }));
    await loadUsers(all.flatMap(accountsOf));
    return entries;
  };
}

/** Stores posts that an event or a write has just brought. */
export const holdPosts = (all: Post[]) => expectPosts()(all);

/** Returns a post if any view holds it. */
export const heldPost = (id: string) => posts.get(id);

/** Changes a post wherever it is shown. */
export function changePost(id: string, how: (post: Post) => Partial<Post>) {
  const held = posts.get(id);
  const post = held?.post.peek();
  if (!held || !post) return;
  held.changedAt = performance.now();
  held.post.value = { ...post, ...how(post) };
}

/** Takes a post out of every view. Unless it is deleted, a later response can bring it back. */
export function removePost(id: string, isDeleted = true) {
  if (isDeleted) deleted.set(id, true);
  void emit('removed', { id });
  const held = posts.get(id);
  if (!held) return;
  held.changedAt = performance.now();
  held.post.value = null;
}

/** Takes the posts of an account out of every view, as after a block. */
export function removePostsBy(author: string) {
  void emit('removed', { id: author });
  for (const held of posts.values()) if (held.post.peek()?.author === author) removePost(held.id, false);
}

/** Shows a change at once, and undoes it if its request fails. */
export async function changeOptimistically(
  held: HeldPost,
  change: (post: Post, isOn: boolean) => Partial<Post>,
  request: () => Promise<unknown>,
) {
  changePost(held.id, (post) => change(post, true));
  held.pending++;
  try {
    await request();
  } catch (error) {
    changePost(held.id, (post) => change(post, false));
    throw error;
  } finally {
    held.pending--;
    held.changedAt = performance.now();
  }
}

/** Reads a post again. */
export async function reloadPost(id: string) {
  const store = expectPosts();
  try {
    await store([await api.get('/v1/posts/{id}', { id })]);
  } catch (error) {
    if (!hasStatus(error, 404)) throw error;
    removePost(id, false);
  }
}

/** Applies an edit. An event has neither the reader's own marks nor, always, the counts. */
export function applyEdit(edited: Post) {
  const held = posts.get(edited.id);
  const had = held?.post.peek();
  if (!held || !had || Date.parse(had.edited_at ?? '') > Date.parse(edited.edited_at ?? '')) return;
  const { reposted, quoted, filtered, ...post } = edited;
  const poll = post.poll && { choices: had.poll?.options.length === post.poll.options.length ? had.poll.choices : undefined, ...post.poll };
  held.changedAt = performance.now();
  if (!post.quote) held.quoted = undefined;
  held.post.value = { ...post, poll, viewer: had.viewer, counts: post.counts ?? had.counts };
}

on('post.updated', applyEdit);
on('post.counts', ({ id, counts }) => posts.get(id)?.pending || changePost(id, () => ({ counts })));
// A concise channel also reports posts that have only left its timeline.
on('post.deleted', ({ id, channel }) => (channel.startsWith('concise:') ? posts.get(id) && reloadPost(id) : removePost(id)));
