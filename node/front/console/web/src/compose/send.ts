// Publishing a draft, or saving an edit.

import { api } from '../core/api';
import { serverNow } from '../core/clock';
import { ignore, interrupted } from '../core/http';
import { dateTime, t } from '../core/i18n';
import { viewerID } from '../core/session';
import type { Post, Schemas } from '../core/types';
import { type Outgoing, publish } from '../offline/outbox';
import { isPost } from '../offline/steps';
import { applyEdit, changePost, heldPost, reloadPost } from '../store/posts';
import { say } from '../ui/toast';
import { readersOf } from './audience';
import { type Part, partOf, versionOf, versionOfPost } from './draft';
import { isSaved, saveAttachment } from './uploads';
import type { Writing } from './writing';

const unreachable = () => new Error(t('Cannot reach the server. Check your connection and try again.'));

/** Splits attachments into those that the server has, and files for the outbox to upload, and keeps their order. */
function mediaOf(writing: Writing, { attachments }: Part) {
  const media: string[] = [];
  const files: NonNullable<Outgoing['files']> = [];
  for (const attachment of attachments) {
    const { id, description, focus } = attachment;
    const blob = writing.files.get(id)?.file;
    if (attachment.media && isSaved(attachment) && !(blob && files.length > 0)) media.push(attachment.media.id);
    else if (blob) files.push({ blob, description, focus });
    else throw unreachable();
  }
  return { media, files };
}

function contentOf(writing: Writing, part: Part, edited?: Post) {
  const { text, warning = '', poll } = part;
  const { time } = writing.draft;
  const endsIn = (minutes: number) => new Date((time ? Date.parse(time) : serverNow()) + minutes * 60_000).toISOString();
  return {
    text: text || undefined,
    content_warning: warning.trim(),
    sensitive: writing.isSensitive(part),
    language: writing.language,
    poll: poll && {
      options: poll.options.map((option) => option.trim()),
      multiple: poll.multiple,
      hide_totals: poll.hideTotals || undefined,
      ends_at: (poll.minutes === 0 && edited?.poll?.ends_at) || endsIn(poll.minutes),
    },
  };
}

/** Only a followers-only post takes recipients from its text. */
function audienceOf({ task, draft, visibility }: Writing): Schemas['NewPost'] {
  if (visibility === 'direct') return { visibility, to: task.isChat && task.replyTo ? readersOf(task.replyTo) : draft.to };
  if (visibility === 'followers')
    return { visibility, to: draft.also.length > 0 ? draft.also : undefined, to_mentions: true, reply_policy: draft.replyPolicy };
  return { visibility, quote_policy: draft.quotePolicy, reply_policy: draft.replyPolicy };
}

/** What the member has not touched stays as the post has it now, since that may have been edited elsewhere meanwhile. */
async function saveEdit(writing: Writing, opened: Post) {
  const { id } = opened;
  const { parts, base = versionOfPost(opened) } = writing.draft;
  const written = versionOf(parts[0], writing.language);
  const current = await api.get('/v1/posts/{id}', { id });
  const touched = (['text', 'warning', 'sensitive', 'attachments', 'poll'] as const).filter((name) => written[name] !== base[name]);
  const part: Part = { ...partOf(current), ...Object.fromEntries(touched.map((name) => [name, parts[0][name]])) };
  const { media, files } = mediaOf(writing, part);
  if (files.length > 0 || !parts[0].attachments.every(isSaved)) throw unreachable();
  const language = written.language === base.language ? undefined : written.language;
  const body = { ...contentOf(writing, part, current), language, media, remove_poll: current.poll && !part.poll };
  const edited = await api.patch('/v1/posts/{id}', { id, body });
  applyEdit(edited);
  if (edited.poll) reloadPost(id).catch(ignore); // for the member's vote, which may be gone; a refresh brings it otherwise
  writing.discard();
  say(t('Changes saved'));
  return edited;
}

/** Returns a function that counts one more reply to a post, unless the stream has done so by then. */
function replyCounter(id: string) {
  const before = heldPost(id)?.post.peek()?.counts?.replies ?? 0;
  return () =>
    changePost(id, ({ counts }) => ({ counts: { likes: 0, reposts: 0, ...counts, replies: Math.max(counts?.replies ?? 0, before + 1) } }));
}

function successText({ task, draft, visibility }: Writing) {
  if (draft.time) return t('Scheduled for {time}', { time: dateTime(draft.time) });
  if (task.isChat) return undefined;
  if (visibility === 'direct') return t('Message sent');
  if (draft.parts.length > 1) return t('Thread posted');
  return task.replyTo ? t('Reply posted') : t('Posted');
}

async function publishDraft(writing: Writing) {
  const parts = writing.seal();
  const { time, after } = writing.draft;
  const { replyTo, quote } = writing.task;
  const success = successText(writing);
  const countReply = replyTo && !after ? replyCounter(replyTo.id) : undefined;
  const thread = parts.map((part, i): Outgoing => {
    const { media, files } = mediaOf(writing, part);
    const body = {
      ...contentOf(writing, part),
      ...audienceOf(writing),
      ...(i === 0 && (after ? { reply_to: after } : { reply_to: replyTo?.id, quote: quote?.id })),
      media,
      local_only: writing.isLocal || (writing.draft.isLocal === false ? false : undefined),
      publish_at: time ? new Date(time).toISOString() : undefined,
    };
    return { key: part.key, body, files };
  });

  const posts: Post[] = [];
  let isHeld = false;
  const outcome = await publish(thread, (accepted) => {
    if (!isPost(accepted)) isHeld = !time;
    else if (posts.push(accepted) === 1) countReply?.();
    const part = parts.shift();
    if (part) writing.takeOut(part, parts.length > 0 ? (posts.at(-1)?.id ?? after) : undefined);
  }).catch((error) => {
    throw isHeld
      ? new Error(t('A post of this thread will be published when a moderator approves it. The rest has not been sent.'))
      : error;
  });
  for (const part of parts) writing.takeOut(part); // the outbox has them

  if (outcome === 'queued') say(t('Your post will be sent when the connection is back'));
  else if (isHeld) say(t('Your post will be published when a moderator approves it'));
  else if (success) say(success);
  const [first] = posts;
  if (first?.quote) reloadPost(first.id).catch(ignore); // the response lacks the quoted post; a refresh brings it otherwise
  return first;
}

/** Resolves to the first post, if there is one yet. What the server refuses stays in the draft. */
export async function send(writing: Writing) {
  const ids = writing.attachments.map(({ id }) => id);
  await Promise.all(ids.map((id) => saveAttachment(writing, id)));
  // That can take minutes, in which the member may log out, discard the draft or remove a file.
  if (writing.owner !== viewerID.peek()) throw new Error(t('Log in again to post.'));
  if (!ids.every((id) => writing.attachments.some((a) => a.id === id))) throw interrupted();
  return writing.task.edit ? saveEdit(writing, writing.task.edit) : publishDraft(writing);
}
