// A list of posts of any length. It is cut into blocks: those near the window are drawn, those further away
// keep only their height, and those far away also give up their posts, to read them again when they return.

import { batch, type Signal, signal } from '@preact/signals';
import { serverNow } from '../core/clock';
import { Problem } from '../core/http';
import type { Post } from '../core/types';
import { expectPosts, holdPosts } from '../store/posts';
import type { FeedEntry } from './context';
import { linked, readContext, withContext } from './context';
import { threadsOf } from './threads';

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

export interface Block {
  readonly key: number;
  ids: string[];
  /** That of the page which brought it. */
  readonly cursor?: string;
  /** Undefined while it is far away. */
  readonly entries: Signal<FeedEntry[] | undefined>;
  readonly isNear: Signal<boolean>;
  /** In pixels, when it was last drawn. */
  height: number;
  /** The IDs of the posts in each of its threads, with their context. */
  threads: string[][];
  /** The IDs, joined, of the threads that are not drawn, because all their posts are further up. */
  readonly repeated: Signal<string>;
  /** It was put above a reader, so it must take nothing away from below. */
  readonly isInserted: boolean;
}

/** An entry, and its distance from the top of the window. */
export interface Position {
  id: string;
  offset?: number;
}

const limit = 20;
const blockSize = 5;
const usualHeight = 800; // pixels, of a block that has not been drawn yet
const keptBlocks = 30; // on each side of the reader
const maxWaiting = 100;
const maxBlocks = 500; // that new posts may pile up to
const heldBack = 15_000; // milliseconds for which the top of a timeline may lack a post that the stream has brought

const crockford = '0123456789ABCDEFGHJKMNPQRSTVWXYZ';

/** Returns the time in an ID, which is a ULID. */
const timeOf = (id: string) => [...id.slice(0, 10)].reduce((time, c) => time * 32 + crockford.indexOf(c), 0);

/** Returns the value of until that includes the post with an ID. */
const justAfter = (id: string) => new Date(timeOf(id) + 1).toISOString();

let blockCount = 0;

/** Keeps each thread in one block. Blocks with a cursor go below the reader, so they can wait to be drawn until they come near. */
function cut(entries: FeedEntry[], cursor?: string, isInserted = false): Block[] {
  const parts: FeedEntry[][] = [];
  for (const thread of threadsOf([...entries, ...withContext(entries)])) {
    if ((parts.at(-1)?.length ?? blockSize) >= blockSize) parts.push([]);
    parts.at(-1)?.push(...thread);
  }
  return parts.map((part) => {
    const some = entries.filter((e) => part.includes(e));
    const view = { isNear: signal(!cursor), height: usualHeight, threads: [], repeated: signal(''), isInserted };
    return { key: ++blockCount, ids: some.map((e) => e.id), cursor, entries: signal(some), ...view };
  });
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

  private show(blocks: Block[]) {
    this.blocks.value = blocks;
    this.hideRepeats();
  }

  hideRepeats() {
    if (!this.source.hasContext) return;
    const shown = new Set<string>();
    for (const block of this.all()) {
      const entries = block.entries.peek();
      if (entries) block.threads = threadsOf(withContext(entries)).map((thread) => thread.map((e) => e.id));
      block.repeated.value = block.threads.filter((ids) => ids.every((id) => shown.has(id))).join();
      if (!block.isInserted) for (const id of block.threads.flat()) shown.add(id);
    }
  }

  private unseen(entries: FeedEntry[]) {
    const known = new Set([...this.all().flatMap((b) => b.ids), ...this.waiting.peek().map((e) => e.id)]);
    return entries.filter((e) => !known.has(e.id));
  }

  /** Reads the list from its top or, in a timeline, from a position. */
  async open(at?: Position) {
    this.opened++;
    this.hasHoles = false;
    const position = this.source.isTimeline && /^[0-7][0-9A-Z]{25}$/.test(at?.id ?? '') ? at : undefined;
    try {
      const top = await this.read({});
      const isFurther = position && top?.next && (top.entries.at(-1)?.id ?? '') > position.id;
      const there = isFurther ? await this.read({ until: justAfter(position.id) }) : top;
      const page = there?.entries.length === 0 ? top : there;
      if (!page) return;
      // A reader who has missed next to nothing starts at the top.
      const index = position ? page.entries.findIndex((e) => e.id <= position.id) : -1;
      const entry = page.entries[index];
      const isAtTop = !entry || (page === top && index <= 2 && position?.offset === undefined);
      this.target = position && (isAtTop ? 'top' : { ...position, id: entry.id });
      this.head = page.prev;
      batch(() => {
        this.show(cut(page.entries));
        this.older.value = page.next;
        this.newer.value = page === top ? undefined : page.prev;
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
    this.target = entries.some((e) => e.id === at?.id) ? at : undefined;
    batch(() => {
      this.show(cut(this.link(entries)));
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

  /** Puts what waits, or else the next newer page, above the blocks. keep says where the window must stay. */
  async loadNewer(keep: () => Position | undefined) {
    const cursor = this.newer.peek();
    const page = cursor && (await this.read({ cursor }));
    if (cursor !== this.newer.peek() || (page === undefined) !== (cursor === undefined)) return;
    const entries = page ? this.unseen(page.entries) : this.waiting.peek().toSorted((a, b) => (a.id < b.id ? 1 : -1));
    if (page) this.head = page.prev ?? this.head;
    this.target = keep();
    batch(() => {
      this.show([...cut(entries, undefined, Boolean(this.target)), ...this.all()]);
      this.newer.value = page && page.entries.length > 0 ? page.prev : undefined;
      this.waiting.value = [];
    });
  }

  /** Shows the newest posts, for a reader who is at the top or wants to be. */
  showNewest() {
    if (!this.newer.peek() && this.all().length < maxBlocks) return this.loadNewer(() => undefined);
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
      const known = [...this.all().flatMap((b) => b.entries.peek() ?? []), ...this.waiting.peek()];
      const fresh = this.unseen(this.arrived.splice(0));
      if (!this.newer.peek()) this.offer(await readContext(fresh, known));
    });
    await this.arriving;
  }

  private keepOnly(block: Block, isKept: (id: string) => boolean) {
    if (block.ids.every(isKept)) return;
    block.ids = block.ids.filter(isKept);
    block.entries.value = block.entries.peek()?.filter((e) => isKept(e.id));
  }

  /** Takes an entry out of this list alone. */
  remove(id: string) {
    for (const block of this.all()) this.keepOnly(block, (each) => each !== id);
    this.waiting.value = this.waiting.peek().filter((e) => e.id !== id);
    this.hideRepeats();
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
    for (const block of this.all()) this.keepOnly(block, (id) => found.has(id) || !isCovered(id));
    for (const block of covered) {
      const had = block.entries.peek();
      const now = block.ids.flatMap((id) => {
        const [fresh, old] = [found.get(id), had?.find((e) => e.id === id)];
        return fresh ? { context: old?.context, ...fresh } : (old ?? []);
      });
      const filters = (entries?: FeedEntry[]) =>
        JSON.stringify(entries?.map((e) => [e.filtered, e.context?.map((c) => [c.id, c.filtered])]));
      if (filters(now) !== filters(had)) block.entries.value = now;
    }
    if (isTimeline && this.hasHoles) this.fill(page.entries, page.next);
    this.hideRepeats();
    return { ...page, covered };
  }

  /** Puts the entries that partial pages have left out in their places. Those above or below the blocks come by paging. */
  private fill(entries: FeedEntry[], next: string | undefined) {
    for (const entry of this.unseen(entries)) {
      const block = this.all().findLast((b) => b.ids.some((id) => id > entry.id));
      const isLast = this.all().every((b) => b.ids.every((id) => id > entry.id));
      if (!block || (isLast && this.older.peek())) continue;
      block.ids = [...block.ids, entry.id].sort().reverse();
      block.entries.value = block.entries
        .peek()
        ?.concat(entry)
        .sort((a, b) => (a.id < b.id ? 1 : -1));
      if (isLast && entry === entries.at(-1)) this.older.value = next;
    }
  }

  /** Notes that a block has come near the window or left it. */
  setNear(block: Block, isNear: boolean) {
    block.isNear.value = isNear;
    if (!isNear) return;
    const at = this.all().indexOf(block);
    this.all().forEach((other, i) => {
      if (Math.abs(i - at) > keptBlocks && !other.isNear.peek()) other.entries.value = undefined;
    });
    // One read restores several blocks. If it fails, the next refresh tries again.
    const restore = async () => block.isNear.peek() && !block.entries.peek() && this.reread(block);
    if (!block.entries.peek()) this.rereading = this.rereading.then(restore, restore).catch(() => undefined);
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
    for (const block of this.all()) {
      if (!block.isNear.peek() || done.has(block) || block.ids.length === 0) continue;
      for (const covered of (await this.reread(block))?.covered ?? []) done.add(covered);
    }
  }
}
