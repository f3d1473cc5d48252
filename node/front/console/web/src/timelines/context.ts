// What the replies in a timeline answer.

import { api } from '../core/api';
import { ignore } from '../core/http';
import type { Entry } from '../store/posts';
import { expectPosts } from '../store/posts';
import type { Linked } from './threads';
import { above } from './threads';

export interface FeedEntry extends Entry, Linked {
  /** The posts above it, the topmost first. Undefined if they have not been read. */
  context?: FeedEntry[];
}

/** How long a page waits for them, in milliseconds. */
const patience = 2000;
const maxLevels = 25;

export const linked = (entry: Entry): FeedEntry => ({ ...entry, parent: entry.repostedBy ? undefined : entry.held.post.peek()?.reply_to });

/** Returns entries and what they answer, without deleted posts. A component that calls it follows those. */
export const withContext = (entries: FeedEntry[]) => {
  const exists = (e: FeedEntry) => e.held.post.value;
  return [...entries, ...entries.filter(exists).flatMap((e) => e.context ?? [])].filter(exists);
};

/** Gives entries their context, with at most one request for what is not among them or the known ones. */
export async function readContext(entries: FeedEntry[], known: FeedEntry[] = []) {
  const byID = new Map([...withContext(known), ...entries].map(({ context, ...e }) => [e.id, e]));
  const ids = [...new Set(entries.flatMap(({ parent }) => (parent && !byID.has(parent) ? parent : [])))].slice(0, 100);
  if (ids.length > 0) {
    const store = expectPosts();
    const page = await api.get('/v1/timelines/context', { ids }, { signal: AbortSignal.timeout(patience) }).catch(ignore);
    if (!page) return entries; // a reply still names whom it answers
    for (const e of await store(page.items)) byID.set(e.id, linked(e));
  }
  return entries.map((e) => ({ ...e, context: above(e, byID).slice(-maxLevels) }));
}
