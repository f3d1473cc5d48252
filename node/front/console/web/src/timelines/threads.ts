// Arranges the posts of a timeline into threads.

export interface Linked {
  id: string;
  author?: string;
  /** The post that it replies to. */
  parent?: string;
  /** The post that it shows, if it is a repost. */
  repostOf?: string;
}

/** Posts in reading order. Each is a reply to the one before it, so a line can join them all. */
export interface Thread {
  /** The ID by which it is sorted into the timeline. */
  at: string;
  ids: string[];
  /** How many posts after the first are folded away. */
  folded: number;
}

export interface Known {
  /** The timeline's own posts, in any order. */
  posts: Linked[];
  /** The posts above them. Undefined in a timeline that does not read those. */
  context?: Linked[];
  /** Threads of an earlier result, in its order, that the reader has had in view. */
  reading?: Thread[];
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

const newestFirst = (a: string, b: string) => Number(a < b) - Number(a > b);

/** Returns the posts of a thread that are not folded away. */
export const shownOf = ({ ids, folded }: Thread) => ids.toSpliced(1, folded);

/** Hands out each known post once. */
class Pool {
  /** The timeline's own posts, newest first. */
  readonly own: Linked[];
  private readonly rank: Map<string, number>;
  private readonly left: Map<string, Linked>;
  private readonly replies = new Map<string | undefined, Linked[]>();

  constructor(
    posts: Linked[],
    private readonly context?: Linked[],
  ) {
    this.own = [...new Map(posts.map((post) => [post.id, post])).values()].sort((a, b) => newestFirst(a.id, b.id));
    this.rank = new Map(this.own.map(({ id }, i) => [id, i]));
    this.left = new Map([...(context ?? []), ...this.own].map((post) => [post.id, post]));
    for (const post of this.left.values()) {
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
    return Boolean(this.context) || Math.abs((this.rank.get(a) ?? 0) - (this.rank.get(b) ?? 0)) <= reach;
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

/** Cuts posts where one does not answer the one before it, as after a deletion. */
function chainsOf(posts: Linked[]) {
  const chains: Linked[][] = [];
  posts.forEach((post, i) => {
    if (i === 0 || post.parent !== posts[i - 1]?.id) chains.push([]);
    chains.at(-1)?.push(post);
  });
  return chains;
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
 * A thread that is being read keeps its posts and its place. It grows only by what its last author adds to it.
 */
export function arrange({ posts, context, reading = [], unfolded }: Known): Thread[] {
  const pool = new Pool(posts, context);
  const held = reading.flatMap(({ at, ids }) => chainsOf(ids.flatMap((id) => pool.take(id) ?? [])).map((chain) => ({ at, chain })));
  for (const { at, chain } of held) {
    const last = chain.at(-1);
    if (last) chain.push(...pool.takeBelow(last, (reply) => reply.author === last.author && reply.id > at));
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
      const ids = [...pool.takeAbove(first), ...chain].map(({ id }) => id);
      for (const id of ids) placed.add(id);
      return { at, ids, folded: fold(ids, (id) => seen.has(id) || Boolean(unfolded?.has(id))) };
    });
}
