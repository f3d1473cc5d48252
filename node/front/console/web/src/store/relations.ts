// The viewer's relations to other accounts, each held once.

import { type Signal, signal } from '@preact/signals';
import { api } from '../core/api';
import { ignore } from '../core/http';
import { refresh } from '../core/live';
import { onViewerChange, viewerID } from '../core/session';
import type { Relation, Schemas, User } from '../core/types';
import { removePostsBy } from './posts';
import { Registry } from './registry';

interface Held {
  relation: Signal<Relation | undefined>;
  readAt: number;
  /** Counts the starts and ends of changes. A read that spans one is out of date. */
  changes: number;
  /** The last change. Each waits for the one before it, so that they arrive in order. */
  writing?: Promise<unknown>;
}

const maxLookup = 100;
const maxAge = 60_000;
const none: Relation = {
  following: false,
  followed_by: false,
  friends: false,
  asked: false,
  requested: false,
  muting: false,
  blocking: false,
};

const relations = new Registry<Held>(500);
const held = (id: string) => relations.hold(id, () => ({ relation: signal(), readAt: 0, changes: 0 }));
onViewerChange(() => relations.clear());

/** Reads the relations to some accounts, and so updates them wherever they are shown. */
export async function loadRelations(ids: string[]) {
  const before = new Map(ids.map((id) => [id, held(id).changes]));
  for (const id of ids) held(id).readAt = Date.now();
  const { items } = await api.get('/v1/users/relations', { ids });
  for (const { user, ...relation } of items) {
    const one = held(user.id);
    if (!one.writing && one.changes === before.get(user.id)) one.relation.value = relation;
  }
}

const wanted: string[] = [];

/** Returns the relation to an account, or undefined while it is being read. A component that calls it follows changes. */
export function relationTo(id: string) {
  const one = held(id);
  if (viewerID.peek() && Date.now() - one.readAt > maxAge) {
    one.readAt = Date.now();
    wanted.push(id);
    setTimeout(() => wanted.length > 0 && loadRelations(wanted.splice(0, maxLookup)).catch(ignore)); // it is read again when it is next shown
  }
  return one.relation.value;
}

/** Shows a change at once, and undoes it if its request fails. Then it reads what else the request has changed. */
export async function changeRelation(id: string, change: Partial<Relation>, request: () => Promise<unknown>) {
  const one = held(id);
  const before = one.relation.peek();
  const writing = (one.writing ?? Promise.resolve()).then(request, request);
  Object.assign(one, { writing, changes: one.changes + 1 });
  one.relation.value = { ...(before ?? none), ...change };
  try {
    await writing;
  } catch (error) {
    one.relation.value = before;
    throw error;
  } finally {
    one.changes++;
    if (one.writing === writing) one.writing = undefined;
    loadRelations([id]).catch(ignore); // what is shown is the best guess
  }
}

/** Follows an account or stops. A locked or remote one has to accept first. */
export function setFollowing(user: User, isOn: boolean) {
  const waits = Boolean(user.locked || user.origin);
  return changeRelation(user.id, { following: isOn && !waits, follow_requested: isOn && waits }, () =>
    api.set('/v1/users/{user}/following/{other}', { user: 'me', other: user.id }, isOn),
  );
}

async function bar(id: string, isOn: boolean, change: Partial<Relation>, request: () => Promise<unknown>) {
  await changeRelation(id, change, request);
  if (isOn) removePostsBy(id);
  void refresh();
}

/** Muting again replaces the options. */
export function setMuting(other: string, isOn: boolean, options: Schemas['MuteOptions'] = {}) {
  return bar(other, isOn, { muting: isOn, mute: options }, () =>
    isOn
      ? api.put('/v1/users/{user}/mutes/{other}/options', { user: 'me', other, body: options })
      : api.delete('/v1/users/{user}/mutes/{other}', { user: 'me', other }),
  );
}

/** A block also ends follows and friendship. */
export function setBlocking(other: string, isOn: boolean) {
  const ended = isOn && { following: false, followed_by: false, friends: false };
  return bar(other, isOn, { ...ended, blocking: isOn }, () => api.set('/v1/users/{user}/blocks/{other}', { user: 'me', other }, isOn));
}
