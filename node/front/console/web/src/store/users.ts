// Accounts, each held once.

import { effect, type Signal, signal } from '@preact/signals';
import { api } from '../core/api';
import { ignore } from '../core/http';
import { list, t } from '../core/i18n';
import { viewer } from '../core/session';
import type { User } from '../core/types';
import { Registry } from './registry';

interface Held {
  user: Signal<User | undefined>;
  readAt: number;
  reading?: Promise<void>;
}

const maxLookup = 100;
const maxAge = 3_600_000; // the URLs of images may expire
const retryAfter = 10_000;

const users = new Registry<Held>(2000);
const held = (id: string) => users.hold(id, () => ({ user: signal(), readAt: 0 }));

/** Stores accounts that a response has brought, and so updates them wherever they are shown. */
export function holdUsers(all: User[]) {
  for (const user of all) {
    const one = held(user.id);
    one.readAt = Date.now();
    if (JSON.stringify(user) !== JSON.stringify(one.user.peek())) one.user.value = user;
  }
}

/** Lets stored accounts stand in for those that are not known, until they can be read. */
export function holdStoredUsers(all: User[]) {
  for (const user of all) {
    const one = held(user.id);
    if (one.user.peek()) continue;
    Object.assign(one, { reading: undefined, readAt: Date.now() - maxAge + retryAfter });
    one.user.value = user;
  }
}

const unnamed = (id: string, name: string): User => ({ id, username: '', display_name: name, bio: '', created_at: '' });

/** The accounts that will be read together, once the current task has named them all. */
let batch: { ids: string[]; done: Promise<void> } | undefined;

async function lookUp(ids: string[]) {
  await Promise.resolve();
  if (batch?.ids === ids) batch = undefined;
  const found = await api.get('/v1/users', { ids }).catch(ignore); // a placeholder stands in until the next attempt
  for (const id of ids) Object.assign(held(id), { reading: undefined, readAt: Date.now() - maxAge + retryAfter });
  if (found) holdUsers(ids.map((id) => found.items.find((u) => u.id === id) ?? unnamed(id, t('Deleted account'))));
}

function load(id: string) {
  const one = held(id);
  if (one.reading || Date.now() - one.readAt < maxAge) return one.reading;
  if (!batch || batch.ids.length === maxLookup) {
    const ids: string[] = [];
    batch = { ids, done: lookUp(ids) };
  }
  batch.ids.push(id);
  one.reading = batch.done;
  return one.reading;
}

/** Waits until the accounts with some IDs are known, so that a view appears with their names. It never fails. */
export async function loadUsers(ids: (string | undefined)[]) {
  await Promise.all(ids.map((id) => id && load(id)));
}

/** Returns an account, or a placeholder while it is being read. A component that calls it follows changes. */
export function userOf(id: string): User {
  void load(id);
  return held(id).user.value ?? unnamed(id, t('Unknown account'));
}

export const nameOf = (user: User) => user.display_name || user.username;

/** Adds the address of a remote account, whose name could be that of a member. */
export const fullName = (user: User) => nameOf(user) + (user.origin ? ` (@${user.username})` : '');

export const namesOf = (ids: string[]) => list(ids.map((id) => fullName(userOf(id))));

effect(() => {
  if (viewer.value) holdUsers([viewer.value]);
});
