// Arranges the posts of a timeline into threads.

export interface Linked {
  id: string;
  author?: string;
  /** The post that it replies to. */
  parent?: string;
  /** The post that it shows, if it is a repost. */
  repostOf?: string;
}

/** Posts in reading order. Each is a reply to the one before it, unless posts between them are gone. */
export interface Thread {
  /** The ID by which it is sorted into the timeline. */
  at: string;
  ids: string[];
  /** How many posts after the first are folded away. */
  folded: number;
}

export interface ReadThread extends Thread {
  /** True once it is out of view, where the reader would miss what it gains. */
  isLeftBehind?: boolean;
}

export interface Known {
  /** The timeline's own posts, in any order. */
  posts: Linked[];
  /** The posts above them. Undefined in a timeline that does not read those. */
  context?: Linked[];
  /** Returns what a deleted or hidden post answers, if that is known. */
  parentOfGone?: (id: string) => string | undefined;
  /** Threads of an earlier result, in its order, that the reader has had in view. */
  reading?: ReadThread[];
  /** Posts that the reader has asked to see. */
  unfolded?: ReadonlySet<string>;
}

/**
 * Without context, a parent joins its reply only from so many posts further down. A later page would otherwise
 * put posts where the reader has already been.
 */
const reach = 10;
const shownAtEnd = 2;
const minFolded = 2;
const maxGap = 100;

const newestFirst = (a: string, b: string) => Number(a < b) - Number(a > b);

/** Returns the posts of a thread that are not folded away. */
export const shownOf = ({ ids, folded }: Thread) => ids.toSpliced(1, folded);

/** Returns a post's parent or, if that is gone, the nearest known post above it. */
export function nearestAbove({ parent }: Linked, known: Map<string, Linked>, parentOfGone: Known['parentOfGone']) {
  let id = parent;
  for (let gap = 0; id && !known.has(id) && gap < maxGap; gap++) id = parentOfGone?.(id);
  return id;
}

/** Hands out each known post once. */
class Pool {
  /** The timeline's own posts, newest first. */
  readonly own: Linked[];
  private readonly rank: Map<string, number>;
  private readonly left: Map<string, Linked>;
  private readonly replies = new Map<string | undefined, Linked[]>();
  private readonly hasContext: boolean;

  constructor({ posts, context, parentOfGone }: Known) {
    this.hasContext = Boolean(context);
    this.own = [...new Map(posts.map((post) => [post.id, post])).values()].sort((a, b) => newestFirst(a.id, b.id));
    this.rank = new Map(this.own.map(({ id }, i) => [id, i]));
    this.left = new Map([...(context ?? []), ...this.own].map((post) => [post.id, post]));
    for (const known of this.left.values()) {
      const post = { ...known, parent: nearestAbove(known, this.left, parentOfGone) };
      this.left.set(post.id, post);
      if (post.parent) this.replies.set(post.parent, [...(this.replies.get(post.parent) ?? []), post]);
    }
  }

  isOwn = (id: string) => this.rank.has(id);

  take(id = '') {
    const post = this.left.get(id);
    this.left.delete(id);
    return post;
  }

  private isInReach(a: string, b: string) {
    return this.hasContext || Math.abs((this.rank.get(a) ?? 0) - (this.rank.get(b) ?? 0)) <= reach;
  }

  /** Takes what is left of the posts above one, the topmost first. */
  takeAbove({ id, parent }: Linked): Linked[] {
    const next = parent && this.isInReach(id, parent) && this.take(parent);
    return next ? [...this.takeAbove(next), next] : [];
  }

  /** Takes the oldest wanted reply to a post, then that to the reply, and so on. */
  takeBelow(post: Linked, isWanted: (reply: Linked) => boolean): Linked[] {
    const replies = this.replies.get(post.id) ?? [];
    const ids = replies.filter((r) => this.left.has(r.id) && this.isInReach(r.id, post.id) && isWanted(r)).map((r) => r.id);
    const next = this.take(ids.sort()[0]);
    return next ? [next, ...this.takeBelow(next, isWanted)] : [];
  }
}

/** Folds what lies between the first post and the last ones, up to one that must stay in view. */
function fold(ids: string[], mustStay: (id: string) => boolean) {
  const between = ids.slice(1, -shownAtEnd);
  const kept = between.findIndex(mustStay);
  const count = kept < 0 ? between.length : kept;
  return count < minFolded ? 0 : count;
}

/**
 * Returns the threads of a timeline, newest first. Each post, from the newest on, takes along the posts above it that no
 * newer one has taken. So a post appears once, and older pages only add threads at the end.
 *
 * A thread that is being read keeps its posts and its place. It grows only by what its last author adds to it, and
 * only until it is left behind.
 */
export function arrange(known: Known): Thread[] {
  const { reading = [], unfolded } = known;
  const pool = new Pool(known);
  const held = reading.map((thread) => ({ ...thread, chain: thread.ids.flatMap((id) => pool.take(id) ?? []) }));
  for (const { at, chain, isLeftBehind } of held) {
    const last = chain.at(-1);
    if (last && !isLeftBehind) chain.push(...pool.takeBelow(last, (reply) => reply.author === last.author && reply.id > at));
  }

  const seen = new Set(reading.flatMap(shownOf));
  const placed = new Set<string>();
  function start({ id, repostOf = id }: Linked) {
    const post = pool.take(id);
    if (!post || placed.has(repostOf)) return [];
    // A reply can have an older ID than its parent, if their servers' clocks differ.
    return [post, ...pool.takeBelow(post, (reply) => pool.isOwn(reply.id))];
  }

  const places: { at: string; chain?: Linked[]; post?: Linked }[] = [...held, ...pool.own.map((post) => ({ at: post.id, post }))];
  return places
    .sort((a, b) => newestFirst(a.at, b.at))
    .flatMap(({ at, post, chain = post ? start(post) : [] }) => {
      const [first] = chain;
      if (!first) return [];
      if (first.repostOf && !pool.isOwn(first.repostOf)) pool.take(first.repostOf); // it is not repeated as context
      const ids = chain.flatMap((each) => [...pool.takeAbove(each), each]).map(({ id }) => id);
      for (const id of ids) placed.add(id);
      return { at, ids, folded: fold(ids, (id) => seen.has(id) || Boolean(unfolded?.has(id))) };
    });
}
