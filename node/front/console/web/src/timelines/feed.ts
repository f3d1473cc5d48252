// A list of posts of any length. It is cut into blocks: those near the window are drawn, those further away
// keep only their height, and those far away also give up their posts, to read them again when they return.

import { batch, signal } from '@preact/signals';
import { serverNow } from '../core/clock';
import { Problem } from '../core/http';
import type { Post } from '../core/types';
import { expectPosts, holdPosts } from '../store/posts';
import { type Block, cut, distribute, type Group, giveUp, insert, keepOnly, linksOf } from './blocks';
import { contextOf, type FeedEntry, linked, parentOfGone, readContext } from './context';
import { arrange, type ReadThread, shownOf, type Thread } from './threads';

export interface Query {
  cursor?: string;
  until?: string;
  limit: number;
}

export interface Source {
  /** Names the list, with all that read depends on. */
  key: string;
  read(query: Query): Promise<{ items: Post[]; next?: string; prev?: string; partial?: boolean }>;
  /** True for a timeline: it is sorted by ID, its threads are grouped, and read takes until. */
  isTimeline?: boolean;
  /** Shows replies with what they answer. */
  hasContext?: boolean;
  /** Returns the posts that are stored for reading offline. */
  readCopy?(): Promise<Post[]>;
}

/** A post, and its distance from the top of the window. */
export interface Position {
  id: string;
  offset?: number;
  /** The one that it is in, as the reader saw it. */
  thread?: Thread;
}

const limit = 20;
const maxOpeningPages = 10;
const keptBlocks = 30; // on each side of the reader
const maxWaiting = 100;
const maxBlocks = 500; // that new posts may pile up to
const heldBack = 15_000; // milliseconds for which the top of a timeline may lack a post that the stream has brought

const crockford = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';

/** Returns the time in an ID, which is a ULID. */
const timeOf = (id: string) => [...id.slice(0, 10)].reduce((time, c) => time * 32 + crockford.indexOf(c), 0);

/** Returns the value of until that includes the post with an ID. */
const justAfter = (id: string) => new Date(timeOf(id) + 1).toISOString();

const isID = (id = '') => /^[0-7][0-9A-Z]{25}$/.test(id);

const isAmong = (entries: FeedEntry[], id: string) => [...entries, ...contextOf(entries)].some((e) => e.id === id);

/** Returns the post of a position, then those of its thread that stand in for it if it is gone. */
export function standIns({ id, thread }: Position) {
  const ids = thread?.ids ?? [];
  const at = ids.indexOf(id);
  return [id, ...ids.slice(at + 1), ...ids.slice(0, at).reverse()];
}

export class Feed {
  /** Undefined until the first page is there. */
  readonly blocks = signal<Block[]>();
  readonly error = signal<unknown>();
  /** The cursors of what lies beyond the blocks, if anything does. */
  readonly older = signal<string>();
  readonly newer = signal<string>();
  /** New posts that the reader has not asked for yet. */
  readonly waiting = signal<FeedEntry[]>([]);
  /** True while the blocks are the stored copy. That has no cursors, so the list must be opened again. */
  readonly isCopy = signal(false);
  /** Where the window must be after the next drawing. */
  target: Position | 'top' | undefined;

  /** Returns the posts in the window, or only those of unfolded threads if the reader is at the top. The view sets it. */
  inView: () => Position[] = () => [];

  private threads: Thread[] = [];
  /** Those that the reader has had in view since asking for the newest posts. */
  private reading: ReadThread[] = [];
  private readonly unfolded = new Set<string>();
  /** The cursor of what is newer than the last read of the top. */
  private head: string | undefined;
  /** Counts the calls of open. A response from before one belongs to another list. */
  private opened = 0;
  /** True if a page was partial since the list was opened. */
  private hasHoles = false;
  private readonly arrived: FeedEntry[] = [];
  private arriving: Promise<unknown> = Promise.resolve();
  private rereading: Promise<unknown> = Promise.resolve();

  constructor(private readonly source: Source) {}

  private async read(query: Partial<Query>) {
    const [store, opened] = [expectPosts(), this.opened];
    const { items, next, prev, partial } = await this.source.read({ limit, ...query });
    const stored = this.link(await store(items));
    const entries = this.source.hasContext ? await readContext(stored) : stored;
    if (partial) this.hasHoles = true;
    return opened === this.opened ? { entries, next, prev, partial } : undefined;
  }

  private link = (entries: FeedEntry[]) => (this.source.isTimeline ? entries.map(linked) : entries);

  private all = () => this.blocks.peek() ?? [];

  private arranged(links: Block['links'][]) {
    const posts = links.flatMap((each) => each.posts);
    if (!this.source.isTimeline) return posts.map(({ id }) => ({ at: id, ids: [id], folded: 0 }));
    const context = this.source.hasContext ? links.flatMap((each) => each.context) : undefined;
    return arrange({ posts, context, parentOfGone, reading: this.reading, unfolded: this.unfolded });
  }

  private noteReading(inView: Position[]) {
    const now = new Set(inView.map(({ id }) => id));
    const read = new Set([...now, ...this.reading.flatMap((thread) => thread.ids)]);
    this.reading = this.threads
      .filter((thread) => thread.ids.some((id) => read.has(id)))
      .map((thread) => ({ ...thread, isLeftBehind: !thread.ids.some((id) => now.has(id)) }));
  }

  /** Groups the posts of blocks into threads, and shows them. What the reader has in view stays where it is. */
  private show(blocks: Block[], inView = this.target ? [] : this.inView()) {
    if (inView.length > 0) this.noteReading(inView);
    for (const block of blocks) if (block.entries) block.links = linksOf(block.entries);
    this.threads = this.arranged(blocks.map((b) => b.links));
    batch(() => {
      const isChanged = distribute(this.threads, blocks);
      if (!isChanged && blocks === this.blocks.peek()) return;
      this.target ??= inView.find(({ id }) => this.threadOf(id));
      this.blocks.value = [...blocks];
    });
  }

  /** Groups the posts again, as after a deletion. */
  regroup() {
    const blocks = this.blocks.peek();
    if (blocks) this.show(blocks);
  }

  threadOf = (id: string) => this.threads.find((thread) => thread.ids.includes(id));

  isUnfolded = ({ id }: Position) => this.threadOf(id)?.ids.some((each) => this.unfolded.has(each));

  unfold({ ids }: Thread) {
    for (const id of ids.slice(1)) this.unfolded.add(id);
    this.regroup();
    for (const block of this.all()) if (block.isNear.peek()) this.restore(block);
  }

  private unseen(entries: FeedEntry[]) {
    const known = new Set([...this.all().flatMap((b) => b.ids), ...this.waiting.peek().map((e) => e.id)]);
    return entries.filter((e) => !known.has(e.id));
  }

  /** Reads from the top or, if a position is further down, from there. It goes on until it has the position and its thread. */
  private async readAround(position?: Position) {
    const top = await this.read({});
    if (!top || !position) return top && { ...top, isTop: true };
    const place = position.thread?.at ?? position.id;
    const newest = [place, ...(position.thread?.ids ?? [])].sort().at(-1) ?? place;
    const endsAbove = (entries: FeedEntry[], id: string) => (entries.at(-1)?.id ?? '') > id;
    // A thread that has grown reaches from the top down to its old posts.
    const isFurther = top.next && endsAbove(top.entries, newest) && !(position.thread && isAmong(top.entries, newest));
    const there = isFurther ? await this.read({ until: justAfter(newest) }) : top;
    const first = there?.entries.length === 0 ? top : there;
    if (!first) return undefined;
    let { entries, next } = first;
    // Context ends at a deleted post, so the start of the thread may have to come by page too.
    const lacks = (id = position.id) => endsAbove(entries, id) && !isAmong(entries, id);
    // Without posts below it, the window could not scroll to the position.
    const isShort = () => entries.filter((e) => e.id < place).length < limit / 2 || lacks() || lacks(position.thread?.ids[0]);
    for (let pages = 1; pages < maxOpeningPages && next && isShort(); pages++) {
      const page = await this.read({ cursor: next });
      if (!page) return undefined;
      [entries, next] = [[...entries, ...page.entries], page.next];
    }
    return { entries, next, prev: first.prev, isTop: first === top };
  }

  /** Shows entries in place of the whole list, with the window at a position. */
  private replace(entries: FeedEntry[], position?: Position) {
    this.reading = [];
    // A marker has no thread. Its reader has seen the one that its post was the newest of.
    const thread = position && (position.thread ?? this.arranged([linksOf(entries.filter((e) => e.id <= position.id))])[0]);
    if (thread) this.reading = [thread];
    this.show(cut(entries), []);
    if (!position || !thread) return;
    const id = this.threads.find(({ at }) => at <= thread.at)?.ids[0];
    if (position.offset !== undefined && standIns(position).some(this.threadOf)) this.target = position;
    else this.target = id ? { id, offset: position.offset } : 'top';
  }

  /** Reads the list from its top or, in a timeline, from a position. */
  async open(at?: Position) {
    this.opened++;
    this.hasHoles = false;
    const position = this.source.isTimeline && isID(at?.id) ? at : undefined;
    try {
      const page = await this.readAround(position);
      if (!page) return;
      // A reader who has missed next to nothing starts at the top.
      const index = position ? page.entries.findIndex((e) => e.id <= (position.thread?.at ?? position.id)) : -1;
      const isAtTop = index < 0 || (page.isTop && index <= 2 && position?.offset === undefined);
      this.target = position && 'top';
      this.head = page.prev;
      batch(() => {
        this.replace(page.entries, isAtTop ? undefined : position);
        this.older.value = page.next;
        this.newer.value = page.isTop ? undefined : page.prev;
        this.waiting.value = [];
        this.error.value = undefined;
        this.isCopy.value = false;
      });
    } catch (error) {
      if (error instanceof Problem && error.isTemporary) await this.openCopy(at);
      this.error.value = error;
    }
  }

  /** Shows the stored copy, if there is one and nothing better. */
  async openCopy(at?: Position) {
    const posts = (!this.blocks.peek() && (await this.source.readCopy?.())) || [];
    const entries = await expectPosts(0)(posts);
    if (this.blocks.peek() || entries.length === 0) return;
    batch(() => {
      this.replace(this.link(entries), entries.some((e) => e.id === at?.id) ? at : undefined);
      this.isCopy.value = true;
    });
  }

  async loadOlder() {
    const cursor = this.older.peek();
    const page = cursor && (await this.read({ cursor }));
    if (!page || cursor !== this.older.peek()) return;
    batch(() => {
      this.show([...this.all(), ...cut(this.unseen(page.entries), cursor)]);
      this.older.value = page.next;
    });
  }

  /** Puts the next newer page above the blocks, and more while they continue a thread that is being read. */
  async loadNewer() {
    const isBeingRead = ({ id }: FeedEntry) => {
      const at = this.threadOf(id)?.at;
      return this.reading.some((thread) => thread.at === at);
    };
    for (let pages = 0; pages < maxOpeningPages; pages++) {
      const cursor = this.newer.peek();
      const page = cursor && (await this.read({ cursor }));
      if (!page || cursor !== this.newer.peek()) return;
      this.head = page.prev ?? this.head;
      batch(() => {
        this.show([...cut(this.unseen(page.entries)), ...this.all()]);
        this.newer.value = page.entries.length > 0 ? page.prev : undefined;
      });
      if (!page.entries.some(isBeingRead)) return;
    }
  }

  /** Shows what waits, in the places that a page would give it: the stream can bring posts out of order. */
  private showWaiting(inView: Position[]) {
    const waiting = this.waiting.peek().toSorted((a, b) => (a.id < b.id ? 1 : -1));
    const first = this.all().flatMap((b) => b.ids)[0] ?? '';
    const isLate = (e: FeedEntry) => this.source.isTimeline && e.id < first;
    batch(() => {
      this.waiting.value = [];
      this.fill(waiting.filter(isLate));
      this.reading = [];
      this.show([...cut(waiting.filter((e) => !isLate(e))), ...this.all()], inView);
    });
  }

  /** Shows the newest posts, for a reader who is at the top or wants to be. The posts given stay where they are. */
  async showNewest(inView: Position[] = []) {
    if (!this.newer.peek() && this.all().length < maxBlocks) return this.showWaiting(inView);
    this.waiting.value = [];
    return this.open();
  }

  private offer(entries: FeedEntry[]) {
    if (!this.blocks.peek() || this.newer.peek()) return;
    const waiting = [...this.waiting.peek(), ...this.unseen(entries)];
    if (waiting.length > maxWaiting) this.fallBehind();
    else if (waiting.length > this.waiting.peek().length) this.waiting.value = waiting;
  }

  private fallBehind() {
    batch(() => {
      this.waiting.value = [];
      this.newer.value = this.head;
    });
  }

  /** Takes a post that has just been published. */
  async add(post: Post) {
    const entries = this.link(await holdPosts([post]));
    if (!this.source.hasContext) return this.offer(entries);
    // Posts that come during a request for context share the next one.
    this.arrived.push(...entries.filter((e) => !this.arrived.some(({ id }) => id === e.id)));
    this.arriving = this.arriving.then(async () => {
      const known = [...this.all().flatMap((b) => b.entries ?? []), ...this.waiting.peek()];
      const fresh = this.unseen(this.arrived.splice(0));
      if (!this.newer.peek()) this.offer(await readContext(fresh, known));
    });
    await this.arriving;
  }

  /** Takes an entry out of this list alone. */
  remove(id: string) {
    for (const block of this.all()) keepOnly(block, (each) => each !== id);
    this.waiting.value = this.waiting.peek().filter((e) => e.id !== id);
    this.regroup();
  }

  /** Reads the page that starts with a block, or the top. It updates the blocks that this covers, and returns them. */
  private async reread(from?: Block) {
    const { isTimeline } = this.source;
    const newest = from?.ids.toSorted().at(-1);
    const known = new Set(this.all().flatMap((b) => b.ids)); // what comes meanwhile cannot be in the response
    const page = await this.read(isTimeline && newest ? { until: justAfter(newest) } : { cursor: from?.cursor });
    if (!page) return undefined;
    const found = new Map(page.entries.map((e) => [e.id, e]));
    const oldest = page.next ? (page.entries.at(-1)?.id ?? '~') : '';
    const isListed = (id: string) => (newest ? id <= newest : id < (page.entries[0]?.id ?? '') || timeOf(id) < serverNow() - heldBack);
    const isCovered = (id: string) =>
      !page.partial && known.has(id) && (isTimeline ? id >= oldest && isListed(id) : !from?.cursor && !page.next);
    const covered = this.all().filter((block) => block === from || block.ids.every((id) => found.has(id) || isCovered(id)));
    for (const block of this.all()) keepOnly(block, (id) => found.has(id) || !isCovered(id));
    for (const block of covered) {
      const had = block.entries;
      const now = block.ids.flatMap((id) => {
        const [fresh, old] = [found.get(id), had?.find((e) => e.id === id)];
        return fresh ? { context: old?.context, ...fresh } : (old ?? []);
      });
      const filters = (entries?: FeedEntry[]) =>
        JSON.stringify(entries?.map((e) => [e.filtered, e.context?.map((c) => [c.id, c.filtered])]));
      if (filters(now) !== filters(had)) block.entries = now;
    }
    if (isTimeline && this.hasHoles) this.fill(page.entries, page.next);
    this.regroup();
    return { ...page, covered };
  }

  /** Puts late entries, or those that partial pages have left out, in their places. Those beyond the blocks come by paging. */
  private fill(entries: FeedEntry[], next?: string) {
    for (const entry of this.unseen(entries)) {
      const block = this.all().findLast((b) => b.ids.some((id) => id > entry.id));
      const isLast = this.all().every((b) => b.ids.every((id) => id > entry.id));
      if (!block || (isLast && this.older.peek())) continue;
      insert(block, entry);
      if (isLast && entry === entries.at(-1)) this.older.value = next;
    }
  }

  /** Returns a block, and the others that its threads need for lack of context. */
  private neededFor(block: Block) {
    const isWhole = ({ thread, shown }: Group) => shown.length === shownOf(thread).length;
    const ids = new Set(block.groups.peek().flatMap((group) => (isWhole(group) ? [] : shownOf(group.thread))));
    return [block, ...this.all().filter((other) => other !== block && !other.entries && other.ids.some((id) => ids.has(id)))];
  }

  /** Reads again what a block that is near has given up. One read restores several blocks. */
  private restore(block: Block) {
    const run = async () => {
      for (const needed of this.neededFor(block)) if (block.isNear.peek() && !needed.entries) await this.reread(needed);
    };
    this.rereading = this.rereading.then(run).catch(() => undefined); // the next refresh tries again
  }

  /** Notes that a block has come near the window or left it. */
  setNear(block: Block, isNear: boolean) {
    block.isNear.value = isNear;
    if (!isNear) return;
    const at = this.all().indexOf(block);
    this.all().forEach((other, i) => {
      if (Math.abs(i - at) > keptBlocks && other.entries && !other.isNear.peek()) giveUp(other);
    });
    this.restore(block);
  }

  /** Brings what is new, and what has changed near the window. */
  async refresh() {
    if (!this.blocks.peek()) return this.error.peek() ? this.open() : undefined;
    const first = this.all().flatMap((b) => b.ids)[0];
    const top = await this.reread();
    if (!top) return;
    if (!first && top.entries.length > 0 && this.all().every((b) => b.ids.length === 0)) return this.open();
    if (this.hasHoles && !top.partial && !this.source.isTimeline) return this.open();
    if (this.source.isTimeline && !this.newer.peek()) {
      const fresh = this.unseen(top.entries);
      if (top.next && fresh.length > 0 && fresh.length === top.entries.length) this.fallBehind();
      else {
        this.head = top.prev ?? this.head;
        this.offer(fresh.filter((e) => e.id > (first ?? '')));
      }
    }
    const done = new Set(top.covered);
    for (const block of this.all().flatMap((b) => (b.isNear.peek() ? this.neededFor(b) : []))) {
      if (done.has(block) || block.ids.length === 0) continue;
      for (const covered of (await this.reread(block))?.covered ?? []) done.add(covered);
    }
  }
}
