// Sends what waits, in order. A post keeps its key and its body, so any node can tell that it has been published.

import { effect } from '@preact/signals';
import { api } from '../core/api';
import { hasStatus, ignore, isReachable, Problem } from '../core/http';
import { t } from '../core/i18n';
import { emit } from '../core/live';
import { token, viewerID } from '../core/session';
import { say } from '../ui/toast';
import { changeQueue, changeThread, loadQueue, type Waiting, waiting } from './queue';
import { type Accepted, isPost, nextFile, requestLimit, step } from './steps';

const firstWait = 1000;
const longestWait = 60_000;
const longestRetryAfter = 3_600_000;

/** The server remembers a key for two days. After that, another attempt could publish a second post. */
const keyLife = 47 * 3_600_000;

/** The threads that this tab's composers wait for, each with the function that takes its posts. */
export const watchers = new Map<string, (accepted: Accepted) => void>();

interface News {
  thread: Pick<Waiting, 'id' | 'user'>;
  accepted: Accepted;
  /** True for the last post of a thread that had to wait. */
  isAwaited: boolean;
}

const tabs = new BroadcastChannel('outbox news');

function hear({ thread, accepted, isAwaited }: News) {
  if (thread.user !== viewerID.peek()) return;
  watchers.get(thread.id)?.(accepted);
  if (isPost(accepted)) void emit('posted', accepted);
  if (isAwaited) say(t('A post that was waiting has been sent'));
}

const head = () => waiting.value.find((thread) => !thread.refusal);
const dueAt = (thread: Waiting) => Math.max(thread.retryAt, thread.notBefore);
const progress = ({ posts, uploaded }: Waiting) => `${posts[0]?.key} ${uploaded.length}`;

/** Returns how a failure changes a thread. */
function afterFailure({ failures }: Waiting, error: unknown): Partial<Waiting> {
  const problem = error instanceof Problem ? error : undefined;
  // After a 401 it waits for the member to log in again.
  if (problem && !problem.isTemporary && !hasStatus(problem, 401) && !hasStatus(problem, 408)) {
    return { refusal: { status: problem.status, detail: problem.message, field: problem.field } };
  }
  const wait = Math.min(firstWait * 2 ** failures, longestWait) * (0.75 + Math.random() / 4);
  const asked = Math.min(problem?.retryAfter ?? 0, longestRetryAfter);
  return { failures: failures + 1, retryAt: Date.now() + wait, notBefore: Date.now() + asked, isDelayed: true };
}

/** True while the server does not even say whose the token is. */
let isCutOff = false;

/** Asks the server whose a token is. Another tab may just have replaced it. */
async function ownerOfToken() {
  isCutOff = true;
  const { user } = await api.get('/v1/sessions/current', {}, { signal: AbortSignal.timeout(requestLimit) });
  isCutOff = false;
  return user.id;
}

/** Takes a thread one request further, and returns how that changes it. */
async function advance(thread: Waiting): Promise<Partial<Waiting>> {
  const { id, user, triedAt, isDelayed, posts } = thread;
  if (triedAt && Date.now() - triedAt > keyLife) {
    return { refusal: { status: 0, detail: t('This post may have been published already. Look at your profile before you try again.') } };
  }
  const bearer = token.peek();
  // Asking first also keeps a post that is written offline from counting as tried.
  const owner = watchers.has(id) && navigator.onLine ? viewerID.peek() : await ownerOfToken();
  if (!triedAt && !nextFile(thread)) await changeThread(id, (now) => ({ triedAt: now.triedAt ?? Date.now() }));
  if (owner !== user || bearer !== token.peek()) throw new Error('another account is logged in');
  if (!waiting.peek().some((w) => w.id === id)) return {}; // it has been discarded

  const { change, accepted } = await step(thread);
  if (accepted) {
    const news = { thread: { id, user }, accepted, isAwaited: Boolean(isDelayed) && posts.length === 1 };
    tabs.postMessage(news);
    hear(news);
  }
  return change;
}

async function drain() {
  await loadQueue();
  for (let next = head(); next && dueAt(next) <= Date.now(); next = head()) {
    const thread = next;
    const change = await advance(thread).catch((error) => afterFailure(thread, error));
    if (!watchers.has(thread.id) && change.refusal) change.isDelayed = true; // a reload has taken its composer
    // Without locks, another tab may have been faster. Its uploads count then, so that the body stays the same.
    await changeThread(thread.id, (now) => (progress(now) === progress(thread) ? change : {}));
  }
}

let sending: Promise<unknown> = Promise.resolve();

/** Sends what is due, in one tab at a time. Plain HTTP has no locks; there, hidden tabs leave it to the visible one. */
export function flush() {
  const run = async () => (navigator.locks ? navigator.locks.request('outbox', drain) : document.hidden || drain());
  sending = sending.then(run).catch(() => new Promise((resolve) => setTimeout(resolve, longestWait))); // the storage has failed
  return sending;
}

/** Sends what waits without the pause after its last failure. A pause that the server has asked for remains. */
export async function flushNow() {
  if (waiting.peek().some((w) => w.retryAt > Date.now())) await changeQueue((all) => all.map((w) => ({ ...w, retryAt: 0 })));
  await flush();
}

/** Sends a thread again. The server has not published one that it refused, and its uploads may have expired. */
export async function retry(id: string) {
  await changeThread(id, ({ refusal }) => (refusal ? { refusal: undefined, triedAt: undefined, uploaded: [], failures: 0 } : {}));
  await flushNow();
}

export function startSending() {
  tabs.onmessage = ({ data }: MessageEvent<News>) => hear(data);
  effect(() => {
    const next = head();
    // A timer may fire a moment early. Its delay has 32 bits, so one from 1970 could wrap around to weeks.
    const timer = next && setTimeout(flush, Math.max(0, dueAt(next) - Date.now()) + 10);
    return () => clearTimeout(timer);
  });
  effect(() => {
    if (isReachable.value && isCutOff) flushNow().catch(ignore);
  });
  addEventListener('online', () => flushNow().catch(ignore));
  addEventListener('visibilitychange', () => head() && flush());
}
