// Arranges the posts of a timeline into threads.

export interface Linked {
  id: string;
  /** The post that it replies to. */
  parent?: string;
}

/**
 * Groups posts that are connected by replies. The groups keep the order of their first posts in the list. Within one, a post
 * follows what it answers, and the oldest reply comes first. Of posts with one ID, the first counts.
 */
export function threadsOf<T extends Linked>(posts: T[]): T[][] {
  const byID = new Map(posts.toReversed().map((post) => [post.id, post]));
  const oldestFirst = [...byID.values()].sort((a, b) => (a.id < b.id ? -1 : 1));
  const placed = new Set<T>();
  function from(post: T): T[] {
    if (placed.has(post)) return [];
    placed.add(post);
    return [post, ...oldestFirst.filter(({ parent }) => parent === post.id).flatMap(from)];
  }
  return posts.map((post) => from(above(post, byID)[0] ?? byID.get(post.id) ?? post)).filter((thread) => thread.length > 0);
}

/** Returns the known posts above one, the topmost first. Posts of other servers can answer each other in a circle. */
export function above<T extends Linked>(post: Linked, known: Map<string, T>) {
  const chain: T[] = [];
  const parentOf = ({ parent = '' }: Linked) => known.get(parent);
  for (let next = parentOf(post); next && next.id !== post.id && !chain.includes(next); next = parentOf(next)) chain.unshift(next);
  return chain;
}
