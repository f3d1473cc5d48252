// What a composer is for, and what has been written in it.

import type { Media, Post, Schemas, Visibility } from '../core/types';
import { readersOf } from './audience';

export interface Task {
  /** Names the draft. Composers with the same name share it. */
  name: string;
  /** The draft lasts only as long as the tab. */
  isForTab?: boolean;
  /** The text to begin with. */
  start?: string;
  replyTo?: Post;
  quote?: Post;
  edit?: Post;
  /** Makes it a direct message, at first to these accounts. */
  to?: string[];
  /** It continues the conversation whose newest message is replyTo. */
  isChat?: boolean;
}

export interface Attachment {
  id: string;
  /** What the server has, once the file is uploaded. */
  media?: Media;
  description: string;
  focus?: Schemas['Focus'];
}

export interface PollDraft {
  options: string[];
  /** 0 leaves the end of an edited poll as it is. */
  minutes: number;
  multiple?: boolean;
  hideTotals?: boolean;
}

/** One post of a thread. An undefined warning or poll is switched off. */
export interface Part {
  id: string;
  text: string;
  warning?: string;
  poll?: PollDraft;
  attachments: Attachment[];
  sensitive?: boolean;
  /** The idempotency key, from the first attempt to send until the next change. */
  key?: string;
}

export type QuotePolicy = NonNullable<Schemas['NewPost']['quote_policy']>;

/** What applies to all the posts of a thread. What is undefined follows the account's defaults. */
export interface Settings {
  visibility?: Visibility;
  language?: string;
  quotePolicy?: QuotePolicy;
  replyPolicy?: Schemas['NewPost']['reply_policy'];
  isLocal?: boolean;
  /** The recipients, if it is a direct message. */
  to: string[];
  /** Who can see it besides followers and those whom it mentions, if it is followers-only. */
  also: string[];
  /** When to publish it, as the value of a datetime-local field. */
  time?: string;
}

export interface Draft extends Settings {
  parts: [Part, ...Part[]];
  /** The narrowest that its visibility has been. A change of the default must not widen what is being written. */
  within?: Visibility;
  /** The version of a post from which its edit began. */
  base?: Version;
  /** The last post that was published of a thread that then failed. */
  after?: string;
  /** What a post that was deleted for redrafting replied to and quoted. */
  targets?: { replyTo?: string; quote?: string };
}

export const pollMinutes = [5, 30, 60, 360, 1440, 4320, 10080];

export const attachmentOf = (media: Media): Attachment => ({ id: media.id, media, description: media.description, focus: media.focus });

/** Returns the content of a published post. */
export const partOf = ({ text, content_warning, sensitive = false, media = [], poll }: Post): Part => ({
  id: 'first',
  text,
  warning: content_warning,
  sensitive,
  attachments: media.map(attachmentOf),
  poll: poll && { options: poll.options.map((o) => o.text), minutes: 0, multiple: poll.multiple, hideTotals: poll.hide_totals },
});

/** Returns what an edit can change, in a form that can be compared. */
export const versionOf = ({ text, warning = '', sensitive = false, attachments, poll }: Part, language = '') => ({
  text,
  warning,
  sensitive,
  language,
  attachments: attachments.map(({ id }) => id).join(),
  poll: JSON.stringify(poll ?? null),
});

type Version = ReturnType<typeof versionOf>;

export const versionOfPost = (post: Post) => versionOf(partOf(post), post.language);

const inheritedWarning = ({ replyTo, isChat }: Task) => (isChat ? undefined : replyTo?.content_warning);

export function blankDraft(task: Task, viewer: string | undefined): Draft {
  const { edit, replyTo, start = '' } = task;
  const subject = edit ?? replyTo;
  const also = replyTo && replyTo.author !== viewer ? [replyTo.author] : [];
  return {
    parts: [edit ? partOf(edit) : { id: 'first', text: start, warning: inheritedWarning(task), attachments: [] }],
    to: task.to ?? (subject?.visibility === 'direct' ? readersOf(subject) : also),
    also,
    ...(edit && { visibility: edit.visibility, language: edit.language ?? '', base: versionOfPost(edit) }),
  };
}

/** Reports whether a post has anything that the member entered. */
export const hasContent = ({ text, warning, poll, attachments }: Part, task: Task) =>
  Boolean(
    (text.trim() && text !== task.start) ||
      (warning && warning !== inheritedWarning(task)) ||
      poll?.options.some(Boolean) ||
      attachments.length > 0,
  );

export const isBegun = ({ parts, time, after }: Draft, task: Task) => Boolean(time || after) || parts.some((p) => hasContent(p, task));

/** A draft as earlier releases store it: one post, with the options of its poll on separate lines. */
export interface FlatDraft {
  text: string;
  warning: string;
  media: Media[];
  sensitive: boolean;
  answers: string;
  minutes: string;
  multiple: boolean;
  hidden: boolean;
}

export function partOfFlat({ text = '', warning, media = [], sensitive, answers, minutes, multiple, hidden }: Partial<FlatDraft>): Part {
  const poll = answers ? { options: answers.split('\n'), minutes: Number(minutes), multiple, hideTotals: hidden } : undefined;
  const attachments = media.map((m) => ({ ...attachmentOf(m), media: { ...m, description: '', focus: undefined } })); // not yet saved
  return { id: 'first', text, warning: warning || undefined, sensitive: sensitive && media.length > 0, poll, attachments };
}
