// What the replies in a timeline answer.

import { api } from '../core/api';
import { ignore } from '../core/http';
import { on } from '../core/live';
import { Recent } from '../core/recent';
import { onViewerChange } from '../core/session';
import type { Post } from '../core/types';
import type { Entry } from '../store/posts';
import { expectPosts } from '../store/posts';
import { type Linked, nearestAbove } from './threads';

export interface FeedEntry extends Entry, Linked {
  /** The posts above it, its parent first. Undefined if they have not been read. */
  context?: FeedEntry[];
}

/** How long a page waits for them, in milliseconds. */
const patience = 2000;
/** The server's limit for one request. */
const levelsPerRequest = 25;
const maxRequests = 4;

/** What posts were seen to answer. The server stops naming a parent once it is deleted. */
const parents = new Recent<string>(5000);
/** Posts that are deleted, or hidden from timelines. */
const gone = new Recent<true>(1000);
on('removed', ({ id }) => gone.set(id, true));
onViewerChange(() => parents.clear());

export const parentOfGone = (id: string) => gone.get(id) && parents.get(id);

export function linked(entry: Entry): FeedEntry {
  if (entry.repostedBy) return { ...entry, repostOf: entry.held.id };
  const post = entry.held.post.peek();
  if (post?.reply_to) parents.set(entry.id, post.reply_to);
  return { ...entry, author: post?.author, parent: parents.get(entry.id) };
}

const exists = (e: FeedEntry) => e.held.post.peek();

/** Returns what entries answer, each post once and without deleted ones. */
export const contextOf = (entries: FeedEntry[]) => [...new Set(entries.filter(exists).flatMap((e) => e.context ?? []))].filter(exists);

/** Returns the known posts above one, its parent first. Posts of other servers can answer each other in a circle. */
function above(post: FeedEntry, known: Map<string, FeedEntry>) {
  const chain = new Set<FeedEntry>();
  const parentOf = (reply: FeedEntry) => known.get(nearestAbove(reply, known, parentOfGone) ?? '');
  for (let next = parentOf(post); next && next.id !== post.id && !chain.has(next); next = parentOf(next)) chain.add(next);
  return [...chain].slice(0, maxRequests * levelsPerRequest);
}

/** Reads posts that the context has left out, as a filter does, only to learn what they answer. */
async function readHidden(ids: string[], signal: AbortSignal) {
  const page = ids.length > 0 ? await api.get('/v1/posts', { ids }, { signal }).catch(ignore) : undefined;
  const hidden = page?.items ?? [];
  for (const { id, reply_to } of hidden) {
    gone.set(id, true);
    if (reply_to) parents.set(id, reply_to);
  }
  return hidden;
}

/** Gives entries their context. What is not among them or the known ones takes one request, unless a thread is long. */
export async function readContext(entries: FeedEntry[], known: FeedEntry[] = []) {
  const byID = new Map([...contextOf(known), ...known.filter(exists), ...entries].map(({ context, ...e }) => [e.id, e]));
  const signal = AbortSignal.timeout(patience);
  const unknownParents = (posts: Post[]) =>
    [...new Set(posts.flatMap(({ reply_to: id }) => (id && !byID.has(id) ? id : [])))].slice(0, 100);
  let replies = entries.flatMap((e) => (e.parent && exists(e)) || []);
  for (let request = 0; request < maxRequests; request++) {
    const ids = unknownParents(replies);
    if (ids.length === 0) break;
    const store = expectPosts();
    const page = await api.get('/v1/timelines/context', { ids }, { signal }).catch(ignore);
    if (!page && request === 0) return entries; // a reply still names whom it answers
    if (!page) break;
    for (const e of await store(page.items)) byID.set(e.id, linked(e));
    const isCut = page.items.length >= levelsPerRequest;
    // Only an author's own thread goes on above a hidden post.
    const ends = [...replies, ...(isCut ? [] : page.items)].filter((post) => post.reply_to_author === post.author);
    replies = [...(isCut ? page.items : []), ...(await readHidden(unknownParents(ends), signal))];
  }
  return entries.map((e) => ({ ...e, context: above(e, byID) }));
}
