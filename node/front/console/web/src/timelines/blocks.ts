// The blocks that a Feed is cut into, and which threads each of them draws.

import { type Signal, signal } from '@preact/signals';
import { contextOf, type FeedEntry } from './context';
import { type Linked, shownOf, type Thread } from './threads';

/** A thread with the posts that it shows. */
export interface Group {
  thread: Thread;
  shown: FeedEntry[];
  /** What its first post answers, if that is in another thread. */
  answers?: FeedEntry;
}

export interface Block {
  readonly key: number;
  ids: string[];
  /** That of the page which brought it. */
  readonly cursor?: string;
  /** Undefined while it is far away. */
  entries?: FeedEntry[];
  /** How its entries and their context are linked. It keeps these while it is far away, so that no thread changes. */
  links: { posts: Linked[]; context: Linked[] };
  /** The threads that stand at its entries. They can have posts of any block. */
  readonly groups: Signal<Group[]>;
  readonly isNear: Signal<boolean>;
  /** In pixels, when it was last drawn. */
  height: number;
}

const blockSize = 5;
const usualHeight = 800; // pixels, of a block that has not been drawn yet

let blockCount = 0;

/** Blocks with a cursor go below the reader, so they can wait to be drawn until they come near. */
export const cut = (all: FeedEntry[], cursor?: string): Block[] =>
  Array.from({ length: Math.ceil(all.length / blockSize) }, (_, i) => {
    const entries = all.slice(i * blockSize, (i + 1) * blockSize);
    const view = { groups: signal([]), isNear: signal(!cursor), height: usualHeight };
    return { key: ++blockCount, ids: entries.map((e) => e.id), cursor, entries, links: linksOf(entries), ...view };
  });

const bare = ({ id, author, parent, repostOf }: Linked): Linked => ({ id, author, parent, repostOf });

export const linksOf = (entries: FeedEntry[]) => ({
  posts: entries.filter((e) => e.held.post.peek()).map(bare),
  context: contextOf(entries).map(bare),
});

export function keepOnly(block: Block, isKept: (id: string) => boolean) {
  block.ids = block.ids.filter(isKept);
  block.entries = block.entries?.filter((e) => isKept(e.id));
  block.links.posts = block.links.posts.filter((e) => isKept(e.id));
}

/** Puts an entry of a timeline into a block, by its ID. */
export function insert(block: Block, entry: FeedEntry) {
  block.ids = [...block.ids, entry.id].sort().reverse();
  block.entries = block.entries?.concat(entry).sort((a, b) => (a.id < b.id ? 1 : -1));
  block.links.posts.push(bare(entry));
}

/** Frees the posts of a block that is far away. */
export function giveUp(block: Block) {
  block.entries = undefined;
  block.groups.value = block.groups.peek().map(({ thread }) => ({ thread, shown: [] }));
}

const entriesOf = (groups: Group[]) => groups.flatMap(({ shown, answers }) => (answers ? [answers, ...shown] : shown));

function isSame(a: Group[], b: Group[]) {
  const [these, those] = [entriesOf(a), entriesOf(b)];
  const threads = (groups: Group[]) => JSON.stringify(groups.map((g) => g.thread));
  return threads(a) === threads(b) && these.length === those.length && these.every((e, i) => e === those[i]);
}

/** Gives each thread to the block in which it stands, and reports whether that has changed anything. */
export function distribute(threads: Thread[], blocks: Block[]) {
  const loaded = blocks.flatMap((b) => b.entries ?? []);
  // A thread that is drawn keeps those of its posts whose own block is far away.
  const drawn = blocks.flatMap((b) => b.groups.peek().flatMap((g) => g.shown));
  const byID = new Map([...drawn, ...contextOf(loaded), ...loaded].map((e) => [e.id, e]));
  const homes = new Map(blocks.flatMap((b) => b.ids.map((id) => [id, b])));
  const placed = new Set(threads.flatMap((thread) => thread.ids));
  const groups = new Map(blocks.map((b): [Block, Group[]] => [b, []]));
  for (const thread of threads) {
    // The post that it stands at may be deleted.
    const block = homes.get(thread.at) ?? blocks.find((b) => b.ids.some((id) => id < thread.at)) ?? blocks.at(-1);
    if (!block) continue;
    const shown = block.entries ? shownOf(thread).flatMap((id) => byID.get(id) ?? []) : [];
    const parent = shown[0]?.parent ?? '';
    groups.get(block)?.push({ thread, shown, answers: placed.has(parent) ? byID.get(parent) : undefined });
  }
  const changed = [...groups].filter(([block, now]) => !isSame(block.groups.peek(), now));
  for (const [block, now] of changed) block.groups.value = now;
  return changed.length > 0;
}
