import { deepEqual } from 'node:assert/strict';
import { test } from 'node:test';
import { threadsOf } from './threads';

/** "b>a" is the post b, which replies to a. */
const arranged = (timeline: string) =>
  threadsOf(timeline.split(' ').map((post) => ({ id: post.charAt(0), parent: post[2] }))).map((thread) =>
    thread.map(({ id }) => id).join(''),
  );

test('a thread stands in reading order at its newest post', () => deepEqual(arranged('f e>c d c>a b a'), ['f', 'ace', 'd', 'b']));
test('a reply follows what it answers, whatever the clocks say', () => deepEqual(arranged('e>c d>b c>b b a>e'), ['bcead']));
test('replies share their context', () => deepEqual(arranged('c>a b>a a a'), ['abc']));
test('a reply to an unknown post stands alone', () => deepEqual(arranged('c>a b>a'), ['c', 'b']));
test('a circle loses no post', () => deepEqual(arranged('d>b c>c b>a a>b'), ['abd', 'c']));
