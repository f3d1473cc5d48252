// The posts that wait to be sent. All tabs share them, and they outlast reloads and expired sessions.

import { computed, signal } from '@preact/signals';
import { createStore, get, update } from 'idb-keyval';
import { isKept, viewerID } from '../core/session';
import type { Schemas } from '../core/types';

export interface Outgoing {
  /** The Idempotency-Key. It must be the same whenever the same post is sent again. */
  key: string;
  body: Schemas['NewPost'];
  /** Files that could not be uploaded yet. They follow body.media. */
  files?: { blob: Blob; description?: string; focus?: Schemas['Focus'] }[];
}

export interface Refusal {
  status: number;
  detail: string;
  field?: string;
  /** True if another attempt cannot help. */
  isFinal?: boolean;
}

/** A post or a thread. Times are in milliseconds since 1970. */
export interface Waiting {
  id: string;
  user: string;
  writtenAt: number;
  /** Those that are still to be sent. */
  posts: Outgoing[];
  /** The post that the first of them replies to, if that was part of the thread. */
  parent?: string;
  /** The IDs of the files of the first that are uploaded. */
  uploaded: string[];
  /** When the first was first sent. From then on, the server may have it. */
  triedAt?: number;
  /** True once the composer no longer waits for it. */
  isDelayed?: boolean;
  failures: number;
  retryAt: number;
  /** The end of the wait that the server has asked for. */
  notBefore: number;
  refusal?: Refusal;
}

const store = createStore('outbox', 'values');
const name = 'threads';
const tabs = new BroadcastChannel('outbox');
const all = signal<Waiting[]>([]);

/** What the member has waiting, oldest first. */
export const waiting = computed(() => all.value.filter((thread) => thread.user === viewerID.value));

export const waitingOf = (users: string[]) => all.value.filter((thread) => users.includes(thread.user));

export async function loadQueue() {
  all.value = (await get<Waiting[]>(name, store)) ?? [];
}

/** Changes the queue in one transaction. It fails if the browser cannot store it. */
export async function changeQueue(how: (threads: Waiting[]) => Waiting[]) {
  let changed: Waiting[] = [];
  await update<Waiting[]>(
    name,
    (threads = []) => {
      changed = how(threads);
      return changed;
    },
    store,
  );
  all.value = changed;
  tabs.postMessage(null);
}

/** Changes a thread if it still waits, and removes it once it has no posts. */
export const changeThread = (id: string, how: (thread: Waiting) => Partial<Waiting>) =>
  changeQueue((threads) => threads.map((w) => (w.id === id ? { ...w, ...how(w) } : w)).filter((w) => w.posts.length > 0));

export const discard = (id: string) => changeThread(id, () => ({ posts: [] }));

/** Deletes what accounts have left that the browser no longer keeps. */
export async function pruneQueue() {
  await loadQueue();
  if (all.peek().some((w) => !isKept(w.user))) await changeQueue((threads) => threads.filter((w) => isKept(w.user)));
}

tabs.onmessage = () => loadQueue();
