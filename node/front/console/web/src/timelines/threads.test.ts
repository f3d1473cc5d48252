import { deepEqual, equal, ok } from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { arrange, type Known, type Linked, shownOf, type Thread } from './threads.ts';

/** "b>a" is the post b, which replies to a, and "b^a" reposts a. A final "!" gives it another author. */
const parse = (posts: string): Linked[] =>
  posts.split(' ').map((post) => ({
    id: post.charAt(0),
    author: post.endsWith('!') ? 'other' : 'author',
    parent: post[1] === '>' ? post[2] : undefined,
    repostOf: post[1] === '^' ? post[2] : undefined,
  }));

const drawn = ({ ids, folded }: Thread) => ids.toSpliced(1, folded, ...(folded ? [`(${folded})`] : [])).join('');
const arranged = (posts: string, more?: Partial<Known>) =>
  arrange({ posts: parse(posts), context: [], ...more })
    .map(drawn)
    .join(' ');
const reading = (posts: string) => ({ reading: arrange({ posts: parse(posts), context: [] }) });
const long = 'f>e e>d d>c c>b b>a a';

test('a thread stands in reading order at its newest post', () => equal(arranged('f e>c d c>a b a'), 'f ace d b'));
test('an answer to the first post is not joined to the second', () => equal(arranged('c>a! b>a a'), 'ac b'));
test('a reply follows what it answers, whatever the clocks say', () => equal(arranged('c>b b a>c'), 'bca'));
test('a reply to an unknown post stands alone', () => equal(arranged('c>a b>a'), 'c b'));
test('a circle loses no post', () => equal(arranged('d>b c>c b>a a>b'), 'abd c'));
test('a reposted post is not repeated as context', () => equal(arranged('c^a b>a', { context: parse('a') }), 'c b'));
test('context is not repeated as a repost', () => equal(arranged('c>a b^a', { context: parse('a') }), 'ac'));
test('the middle of a long thread is folded', () => equal(arranged(long), 'a(3)ef'));
test('a single post is not folded', () => equal(arranged('d>c c>b b>a a'), 'abcd'));
test('an unfolded thread stays so as it grows', () => equal(arranged(`h>g g>f ${long}`, { unfolded: new Set('b') }), 'abcdefgh'));
test('a thread that is being read grows in place', () => equal(arranged('e>d d>b c b>a a', reading('b>a a')), 'c abde'));
test('a thread that the reader has left behind goes on further up', () =>
  equal(arranged('e>d d>b c b>a a', { reading: [{ at: 'b', ids: ['a', 'b'], folded: 0, isLeftBehind: true }] }), 'de c ab'));
test('an answer to what is being read comes above it', () => equal(arranged('d>b! c b>a a', reading('b>a a')), 'd c ab'));
test('a thread that is being read stays when its newest post goes', () => equal(arranged('b a', reading('c>a b a')), 'a b'));
test('a thread stays in order across posts that are gone', () =>
  equal(arranged('e>d d>c a', { parentOfGone: (id) => ({ c: 'b', b: 'a' })[id] }), 'ade'));
test('a circle of posts that are gone ends', () => equal(arranged('c>b a', { parentOfGone: () => 'b' }), 'c a'));
test('a thread that is being read stays one when a part goes', () => equal(arranged('d>c c a', reading('d>c c>b b>a a')), 'acd'));
test('a part that returns takes its place again', () =>
  equal(arranged('c>b b>a a', { reading: [{ at: 'c', ids: ['a', 'c'], folded: 0 }] }), 'abc'));
test('without context, only a parent nearby joins its reply', () => {
  equal(arranged('c>a b a', { context: undefined }), 'ac b');
  equal(arranged('l>a k j i h g f e d c b a', { context: undefined }), 'l k j i h g f e d c b a');
});

const idOf = (n: number) => String(n).padStart(3, '0');

/** Conversations, oldest first. A post often answers the one before it, so that threads get long. */
const conversations = (wrongClocks: boolean) =>
  fc
    .array(
      fc.record({
        back: fc.oneof(fc.constant(0), { arbitrary: fc.constant(1), weight: 4 }, fc.integer({ min: wrongClocks ? -5 : 2, max: 30 })),
        author: fc.constantFrom('ada', 'ada', 'bob'),
        isOwn: fc.constantFrom(true, true, true, false),
      }),
      { maxLength: 80, size: 'max' },
    )
    .map((all) => all.map(({ back, ...post }, i) => ({ ...post, id: idOf(i), parent: back ? idOf(i - back) : undefined })));

type Conversations = (Linked & { isOwn: boolean })[];

/** Returns what a client knows that has read some of the timeline's posts, each with all that is above it. */
function knownOf(all: Conversations, isRead: (id: string) => boolean = () => true) {
  const posts = all.filter((post) => post.isOwn && isRead(post.id));
  const context = new Set<Linked>();
  for (const { parent } of posts) {
    const find = (id?: string) => all.find((post) => post.id === id);
    for (let post = find(parent); post && !context.has(post); post = find(post.parent)) context.add(post);
  }
  return { posts, context: [...context] };
}

const index = fc.nat(80);
const check = <T>(property: fc.Property<T>) => fc.assert(property, { numRuns: 500, seed: 1 });

/** A reader has some threads in view. Then newer and older posts come, and some are deleted. */
const changes = (wrongClocks: boolean) =>
  fc.tuple(conversations(wrongClocks), index, index, fc.nat(5), fc.array(index, { maxLength: 3 })).map(([all, a, b, first, gone]) => {
    const before = arrange(knownOf(all, (id) => id >= idOf(Math.min(a, b)) && id <= idOf(Math.max(a, b))));
    const known = knownOf(all.filter(({ id }) => !gone.map(idOf).includes(id)));
    return { all, known, reading: before.slice(first, first + 3), hasDeletions: gone.length > 0 };
  });

test('each post appears once', () =>
  check(
    fc.property(changes(true), fc.boolean(), ({ known, reading }, hasContext) => {
      const ids = arrange({ posts: known.posts, context: hasContext ? known.context : undefined, reading }).flatMap((t) => t.ids);
      equal(new Set(ids).size, ids.length);
      for (const { id } of known.posts) ok(ids.includes(id), id);
    }),
  ));

test('in a thread, a reply follows its parent, unless that is gone', () =>
  check(
    fc.property(changes(true), ({ all, known, reading }) => {
      for (const { ids } of arrange({ ...known, reading })) {
        const parents = ids.slice(1).map((id) => all.find((post) => post.id === id)?.parent);
        const isGone = (id?: string) => ![...known.posts, ...known.context].some((post) => post.id === id);
        for (const [i, parent] of parents.entries()) ok(parent === ids[i] || isGone(parent), ids[i + 1]);
      }
    }),
  ));

test('posts that are gone leave the others in reading order', () =>
  check(
    fc.property(conversations(false), fc.array(index, { maxLength: 10 }), (all, gone) => {
      const parentOf = (id: string) => all.find((post) => post.id === id)?.parent;
      const isLeft = ({ id }: Linked) => !gone.map(idOf).includes(id);
      const { posts, context } = knownOf(all);
      const ids = arrange({ posts: posts.filter(isLeft), context: context.filter(isLeft), parentOfGone: parentOf }).flatMap((t) => t.ids);
      for (const [i, id] of ids.entries()) for (let up = parentOf(id); up; up = parentOf(up)) ok(ids.indexOf(up) < i, id);
    }),
  ));

test('a reply never comes before what it answers', () =>
  check(
    fc.property(conversations(false), (all) => {
      const ids = arrange(knownOf(all)).flatMap((t) => t.ids);
      for (const { id, parent = '' } of all) if (ids.includes(id)) ok(ids.indexOf(parent) < ids.indexOf(id), id);
    }),
  ));

test('it does not matter in which order posts came, or how often', () =>
  check(
    fc.property(conversations(true), fc.iterator(fc.nat(), { minLength: Infinity }), (all, random) => {
      const shuffled = (posts: Linked[]) =>
        [...posts, ...posts.slice(0, 5)]
          .map((post) => ({ post, order: random.next().value ?? 0 }))
          .sort((a, b) => a.order - b.order)
          .map(({ post }) => post);
      const { posts, context } = knownOf(all);
      deepEqual(arrange({ posts: shuffled(posts), context: shuffled(context) }), arrange({ posts, context }));
    }),
  ));

test('older pages only add threads at the end', () =>
  check(
    fc.property(conversations(false), index, (all, oldest) => {
      const before = arrange(knownOf(all, (id) => id >= idOf(oldest)));
      deepEqual(arrange(knownOf(all)).slice(0, before.length), before);
    }),
  ));

test('what is being read keeps its place and its order, and is not folded away', () =>
  check(
    fc.property(changes(true), ({ known, reading }) => {
      const after = arrange({ ...known, reading });
      const isLeft = (id: string) => [...known.posts, ...known.context].some((post) => post.id === id);
      const places = (threads: Thread[]) => threads.flatMap((t) => shownOf(t).map((id) => ({ id, at: t.at })));
      const read = places(reading).filter(({ id }) => isLeft(id));
      const now = places(after).filter(({ id }) => read.some((place) => place.id === id));
      deepEqual(now, read);
    }),
  ));

test('new and older posts put no thread between those that are being read', () =>
  check(
    fc.property(changes(false), ({ known, reading, hasDeletions }) => {
      if (hasDeletions) return;
      const places = arrange({ ...known, reading }).map(({ at }) => at);
      const first = places.indexOf(reading[0]?.at ?? '');
      deepEqual(
        places.slice(first, first + reading.length),
        reading.map(({ at }) => at),
      );
    }),
  ));
