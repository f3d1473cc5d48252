// What the replies in a timeline answer.

import { api } from '../core/api';
import { ignore } from '../core/http';
import type { Entry } from '../store/posts';
import { expectPosts } from '../store/posts';
import type { Linked } from './threads';

export interface FeedEntry extends Entry, Linked {
  /** The posts above it, its parent first. Undefined if they have not been read. */
  context?: FeedEntry[];
}

/** How long a page waits for them, in milliseconds. */
const patience = 2000;
/** The server's limit for one request. */
const levelsPerRequest = 25;
const maxRequests = 4;

export function linked(entry: Entry): FeedEntry {
  const post = entry.held.post.peek();
  return entry.repostedBy ? { ...entry, repostOf: entry.held.id } : { ...entry, author: post?.author, parent: post?.reply_to };
}

const exists = (e: FeedEntry) => e.held.post.peek();

/** Returns what entries answer, each post once and without deleted ones. */
export const contextOf = (entries: FeedEntry[]) => [...new Set(entries.filter(exists).flatMap((e) => e.context ?? []))].filter(exists);

/** Returns the known posts above one, its parent first. Posts of other servers can answer each other in a circle. */
function above(post: FeedEntry, known: Map<string, FeedEntry>) {
  const chain = new Set<FeedEntry>();
  const parentOf = ({ parent = '' }: FeedEntry) => known.get(parent);
  for (let next = parentOf(post); next && next.id !== post.id && !chain.has(next); next = parentOf(next)) chain.add(next);
  return [...chain].slice(0, maxRequests * levelsPerRequest);
}

/** Gives entries their context. What is not among them or the known ones takes one request, unless a thread is long. */
export async function readContext(entries: FeedEntry[], known: FeedEntry[] = []) {
  const byID = new Map([...contextOf(known), ...known.filter(exists), ...entries].map(({ context, ...e }) => [e.id, e]));
  const signal = AbortSignal.timeout(patience);
  let replies = entries;
  for (let request = 0; request < maxRequests; request++) {
    const ids = [...new Set(replies.flatMap(({ parent }) => (parent && !byID.has(parent) ? parent : [])))].slice(0, 100);
    if (ids.length === 0) break;
    const store = expectPosts();
    const page = await api.get('/v1/timelines/context', { ids }, { signal }).catch(ignore);
    if (!page && request === 0) return entries; // a reply still names whom it answers
    replies = (await store(page?.items ?? [])).map(linked);
    for (const e of replies) byID.set(e.id, e);
    if (replies.length < levelsPerRequest) break;
  }
  return entries.map((e) => ({ ...e, context: above(e, byID) }));
}
