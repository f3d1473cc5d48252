// Deleting a post in order to write it anew.

import { api } from '../core/api';
import { draft as storedDraft } from '../core/drafts';
import { hasStatus, Problem, send, upload } from '../core/http';
import { t } from '../core/i18n';
import { postPath } from '../core/links';
import { navigate } from '../core/router';
import type { Media, Post } from '../core/types';
import { removePost } from '../store/posts';
import { userOf } from '../store/users';
import { ask } from '../ui/dialog';
import { readersOf } from './audience';
import { openComposer } from './dialog';
import { attachmentOf, type Draft, partOf, pollMinutes, type Task } from './draft';
import { writingOf } from './writing';

async function reupload(url: string) {
  return upload<Media>('POST', '/v1/media', await (await send('GET', url)).blob());
}

/** The server deletes the files of a post with it, so the draft needs its own. */
async function copyOf({ url, preview_url, thumbnail, description, focus }: Media) {
  const [copy, picture] = await Promise.all([reupload(url), thumbnail && preview_url ? reupload(preview_url) : undefined]);
  return api.patch('/v1/media/{id}', { id: copy.id, body: { description, focus, thumbnail: picture?.id } });
}

/** Returns the duration on offer that is nearest to that of a post's poll. */
function minutesOf({ poll, created_at }: Post) {
  const minutes = (Date.parse(poll?.ends_at ?? '') - Date.parse(created_at)) / 60_000;
  return pollMinutes.reduce((best, each) => (Math.abs(each - minutes) < Math.abs(best - minutes) ? each : best));
}

async function draftOf(post: Post): Promise<Draft> {
  const part = partOf(post);
  const answered = post.reply_to_author && post.reply_to_author !== post.author ? [post.reply_to_author] : [];
  const copies = await Promise.all(post.media?.map(copyOf) ?? []);
  return {
    parts: [{ ...part, attachments: copies.map(attachmentOf), poll: part.poll && { ...part.poll, minutes: minutesOf(post) } }],
    visibility: post.visibility,
    language: post.language ?? '',
    quotePolicy: post.quote_policy ?? 'public',
    replyPolicy: post.reply_policy ?? 'anyone',
    isLocal: Boolean(post.local_only),
    to: post.visibility === 'direct' ? readersOf(post) : answered,
    also: post.to ?? answered,
    targets: { replyTo: post.reply_to, quote: post.quote },
  };
}

/** What has been deleted since can no longer be replied to or quoted. */
async function taskOf(name: string, targets: Draft['targets']): Promise<Task> {
  const read = (id?: string) =>
    id ? api.get('/v1/posts/{id}', { id }).catch((error) => (hasStatus(error, 404) ? undefined : Promise.reject(error))) : undefined;
  const [replyTo, quote] = await Promise.all([read(targets?.replyTo), read(targets?.quote)]);
  return { name, replyTo, quote };
}

function open(task: Task) {
  const deleted = task.name.replace('redraft ', '');
  const onSent = (post?: Post) =>
    post && location.pathname.endsWith(`/${deleted}`) && navigate(postPath(userOf(post.author), post.id), { replace: true });
  openComposer(t('Redraft'), { id: 'redraft', task, onSent });
}

/** Stores a post as a draft, and only then deletes it. */
async function turnIntoDraft(id: string, cancelled: AbortSignal) {
  const name = `redraft ${id}`;
  const stored = storedDraft<Draft>(name, localStorage);
  // After an attempt whose response was lost, the post may be gone and its draft there.
  const draft = await api
    .get('/v1/posts/{id}', { id })
    .then(draftOf, (error) => (hasStatus(error, 404) && stored.get().parts ? undefined : Promise.reject(error)));
  const task = await taskOf(name, (draft ?? stored.get()).targets);
  if (cancelled.aborted) return undefined; // copying a video takes long enough for that
  const writing = writingOf(task);
  if (draft) writing.keep(draft);
  if (!stored.get().parts) throw new Error(t('This browser has no room for the draft, so the post was not deleted.'));
  await api.delete('/v1/posts/{id}', { id }).catch((error) => {
    if (hasStatus(error, 404)) return;
    if (error instanceof Problem && !error.isTemporary) writing.discard();
    throw error;
  });
  removePost(id);
  return task;
}

export function redraft({ id }: Post) {
  let task: Task | undefined;
  const closed = new AbortController();
  ask(
    { title: t('Delete and redraft?'), verb: t('Delete and redraft'), about: id, isDangerous: true },
    async () => {
      task = await turnIntoDraft(id, closed.signal);
    },
    t(
      'The post is deleted, and you can write it anew. It loses its likes, reposts and votes, and its replies are no longer attached to it.',
    ),
    () => (task ? open(task) : closed.abort()),
  );
}

export async function resume(name: string, before?: () => void) {
  const task = await taskOf(name, storedDraft<Draft>(name, localStorage).get().targets);
  before?.();
  open(task);
}
