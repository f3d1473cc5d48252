// The requests that publish a thread, one at a time.

import { api } from '../core/api';
import { checkMediaSize } from '../core/file-size';
import { hasCode, send } from '../core/http';
import { t } from '../core/i18n';
import type { Media, Post, Schemas } from '../core/types';
import type { Outgoing, Refusal, Waiting } from './queue';

/** What the server returns for a post: the post, or a job if it is scheduled or held for review. */
export type Accepted = Post | Schemas['Job'];

export const isPost = (accepted: Accepted): accepted is Post => 'author' in accepted;

/** After this many milliseconds a request is given up, to be sent again. */
export const requestLimit = 20_000;

/** The slowest connection that the first attempt at an upload allows for, in bytes per millisecond. */
const slowUpload = 50;
const maxUploadFactor = 8;

/** Returns the file that must be uploaded before the next post can be sent. */
export const nextFile = ({ posts, uploaded }: Waiting) => posts[0]?.files?.[uploaded.length];

async function upload({ blob, description, focus }: NonNullable<Outgoing['files']>[number], failures: number) {
  const body = new FormData();
  if (description) body.append('description', description);
  body.append('file', blob);
  const signal = AbortSignal.timeout(Math.ceil(2 * requestLimit + (blob.size / slowUpload) * Math.min(1 + failures, maxUploadFactor)));
  await checkMediaSize(blob, signal);
  const { id }: Media = await (await send('POST', '/v1/media', { body, signal })).json();
  if (focus) await api.patch('/v1/media/{id}', { id, body: { focus } }, { signal });
  return id;
}

const final = (detail: string): Refusal => ({ status: 409, detail, isFinal: true });

/** Sends the next request of a thread, and returns how that changes the thread. */
export async function step(thread: Waiting): Promise<{ change: Partial<Waiting>; accepted?: Accepted }> {
  const { posts, uploaded, parent, failures, isDelayed } = thread;
  const [post, ...rest] = posts;
  if (!post) return { change: {} };
  const file = nextFile(thread);
  if (file) return { change: { uploaded: [...uploaded, await upload(file, failures)], failures: 0 } };

  const media = uploaded.length > 0 ? [...(post.body.media ?? []), ...uploaded] : post.body.media;
  const body = { ...post.body, media, reply_to: parent ?? post.body.reply_to };
  const next = { posts: rest, uploaded: [], triedAt: undefined, failures: 0 };
  try {
    const accepted: Accepted = await api.post('/v1/posts', { body }, { key: post.key, signal: AbortSignal.timeout(requestLimit) });
    if (isPost(accepted)) return { change: { ...next, parent: accepted.id }, accepted };
    const refusal = final(t('The post before this one is not published yet, so this one cannot reply to it.'));
    return { change: { ...next, refusal }, accepted };
  } catch (error) {
    // An earlier attempt has published it, and it has been deleted since.
    const isDeleted = isDelayed && hasCode(error, 'idempotency_key_deleted');
    if (isDeleted) return { change: { ...next, refusal: final(t('The post before this one was deleted.')) } };
    throw error;
  }
}
