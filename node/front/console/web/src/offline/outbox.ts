// Publishing. A post is stored before it is sent, so that neither a reload nor a lost connection loses or repeats it.

import { serverNow } from '../core/clock';
import { Problem } from '../core/http';
import { t } from '../core/i18n';
import { emit } from '../core/live';
import { viewerID } from '../core/session';
import { changeQueue, changeThread, discard, type Outgoing, type Waiting, waiting } from './queue';
import { flushNow, watchers } from './sender';
import { type Accepted, isPost, step } from './steps';

export type { Accepted, Outgoing };

const maxThreads = 100;

/** How long a composer waits for the server before it leaves a post to the outbox, in milliseconds. */
const patience = 10_000;

const loggedOut = () => new Problem(401, { detail: t('Log in again to post.') });

/** Is for a browser that cannot store the thread. Any failure is then the composer's, which still has the text. */
async function sendUnstored(thread: Waiting, onSent?: (accepted: Accepted) => void) {
  for (let rest = thread; rest.posts.length > 0;) {
    if (rest.refusal) throw new Problem(rest.refusal.status, rest.refusal);
    if (rest.user !== viewerID.peek()) throw loggedOut();
    const { change, accepted } = await step(rest);
    if (accepted) onSent?.(accepted);
    if (accepted && isPost(accepted)) void emit('posted', accepted);
    rest = { ...rest, ...change };
  }
  return 'sent' as const;
}

/**
 * Publishes a post, or a thread in which each replies to the one before, and emits "posted" for each.
 * It resolves to "sent", or to "queued" if the server cannot be reached: then the outbox sends the rest
 * later, exactly once. It throws if the server refuses a post; onSent has been called for those before it.
 */
export async function publish(posts: Outgoing[], onSent?: (accepted: Accepted) => void): Promise<'sent' | 'queued'> {
  const [id, user] = [posts[0]?.key, viewerID.peek()];
  if (!id) return 'sent';
  if (!user) throw loggedOut();
  if (waiting.peek().length >= maxThreads) throw new Error(t('Too many posts are waiting to be sent. Discard some of them first.'));
  const thread: Waiting = { id, user, posts, writtenAt: serverNow(), uploaded: [], failures: 0, retryAt: 0, notBefore: 0 };

  watchers.set(id, (accepted) => onSent?.(accepted));
  try {
    // A draft that a reload has interrupted is there already.
    await changeQueue((all) => (all.some((w) => w.id === id && !w.refusal) ? all : [...all.filter((w) => w.id !== id), thread]));
  } catch {
    watchers.delete(id);
    return sendUnstored(thread, onSent);
  }
  await Promise.race([flushNow(), new Promise((resolve) => setTimeout(resolve, patience))]).finally(() => watchers.delete(id));

  const rest = waiting.peek().find((w) => w.id === id);
  const failure = user === viewerID.peek() ? rest?.refusal && new Problem(rest.refusal.status, rest.refusal) : loggedOut();
  if (failure) {
    await discard(id); // the composer still has it
    throw failure;
  }
  if (rest) await changeThread(id, () => ({ isDelayed: true }));
  return rest ? 'queued' : 'sent';
}
