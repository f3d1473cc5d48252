// A draft while it is being written. It is held once, so every composer and tab that shows it agrees.

import { effect, type Signal, signal, untracked } from '@preact/signals';
import { draftNames, draft as storedDraft } from '../core/drafts';
import { newKey } from '../core/http';
import { ownLanguage } from '../core/i18n';
import { onViewerChange, viewerID } from '../core/session';
import { postingDefaults } from '../store/posting';
import { Registry } from '../store/registry';
import { mentionsIn, narrowest } from './audience';
import {
  type Attachment,
  blankDraft,
  type Draft,
  type FlatDraft,
  hasContent,
  isBegun,
  type Part,
  partOfFlat,
  type Settings,
  type Task,
} from './draft';

/** The file of an attachment, which only this tab has. */
export interface LocalFile {
  file: File;
  /** From 0 to 1 during the upload. */
  progress: Signal<number | undefined>;
  /** Aborted once the file is no longer wanted. */
  dropped: AbortController;
}

const storedRedrafts = () => draftNames().filter((name) => name.startsWith('redraft '));

/** The names of the drafts of posts that were deleted for redrafting. No post leads to them any more. */
export const redrafts = signal(storedRedrafts());

function listRedrafts() {
  const now = storedRedrafts();
  if (now.join() !== redrafts.peek().join()) redrafts.value = now;
}

export class Writing {
  readonly isSending = signal(false);
  /** What is typed in the field of the recipients, and is not one of them yet. */
  readonly typedName = signal('');
  /** By the ID of the attachment. */
  readonly files = new Map<string, LocalFile>();
  readonly owner = viewerID.peek();
  private readonly stored;
  private readonly changed = signal<Draft | undefined>(undefined);

  constructor(public task: Task) {
    this.stored = storedDraft<Draft & FlatDraft>(task.name, task.isForTab ? sessionStorage : localStorage);
    this.restore();
  }

  get draft() {
    return this.changed.value ?? blankDraft(this.task, this.owner);
  }

  get isBegun() {
    return isBegun(this.draft, this.task);
  }

  /** A reply or a quote is no more public than its subject. */
  get widest() {
    const { to, replyTo, quote } = this.task;
    return to ? 'direct' : narrowest(replyTo?.visibility, quote?.visibility);
  }

  get visibility() {
    return this.draft.visibility ?? narrowest(postingDefaults.value.visibility, this.widest, this.draft.within);
  }

  get language() {
    return this.draft.language ?? (this.task.replyTo?.language || postingDefaults.value.language || ownLanguage);
  }

  /** The server does not allow otherwise. */
  get staysLocal() {
    const { edit, replyTo, quote } = this.task;
    return [edit, replyTo, quote].some((post) => post?.local_only);
  }

  get isLocal() {
    const byDefault = Boolean(postingDefaults.value.local_only) && !this.task.replyTo?.origin;
    return this.visibility !== 'direct' && (this.staysLocal || (this.draft.isLocal ?? byDefault));
  }

  get attachments() {
    return this.draft.parts.flatMap((part) => part.attachments);
  }

  isSensitive(part: Part) {
    return part.sensitive ?? (part.attachments.length > 0 && postingDefaults.value.sensitive);
  }

  /** Reads the stored draft. It leaves out attachments whose upload another page did not finish. */
  restore() {
    const { parts, text, warning, media, sensitive, answers, minutes, multiple, hidden, ...settings } = this.stored.get();
    const flat = { text, warning, media, sensitive, answers, minutes, multiple, hidden };
    const usable = (part: Part) => ({ ...part, attachments: part.attachments.filter((a) => a.media || this.files.has(a.id)) });
    const [first, ...rest] = parts?.map(usable) ?? (text === undefined ? [] : [partOfFlat(flat)]);
    const time = settings.time || undefined;
    this.changed.value = first && { ...blankDraft(this.task, this.owner), ...settings, base: settings.base, time, parts: [first, ...rest] };
  }

  /** Replaces the draft, and stores it if that is worthwhile. */
  keep(draft: Draft) {
    if (viewerID.peek() !== this.owner) return; // an upload may end after logging out
    const isWorthKeeping = isBegun(draft, this.task) || draft.parts.some((part) => part.key);
    const within = isWorthKeeping ? narrowest(draft.within, postingDefaults.peek().visibility) : undefined;
    this.changed.value = { ...draft, within };
    this.stored.set(isWorthKeeping ? this.changed.peek() : {});
    listRedrafts();
    this.dropFiles(this.attachments);
  }

  /** Forgets all files but those of some attachments, and ends their uploads. */
  dropFiles(kept: Attachment[] = []) {
    for (const [id, { dropped }] of this.files) {
      if (kept.some((a) => a.id === id)) continue;
      this.files.delete(id);
      dropped.abort();
    }
  }

  discard() {
    this.changed.value = undefined;
    this.typedName.value = '';
    this.dropFiles();
    this.stored.set();
    listRedrafts();
  }

  /** Replaces each post with those that how returns. */
  private mapParts(how: (part: Part) => Part | Part[], more?: Partial<Draft>) {
    const [first, ...rest] = this.draft.parts.flatMap(how);
    if (first) this.keep({ ...this.draft, ...more, parts: [first, ...rest] });
    else this.discard();
  }

  set(settings: Partial<Settings>) {
    this.mapParts((part) => ({ ...part, key: undefined }), settings);
  }

  change(id: string, how: (part: Part) => Partial<Part>) {
    this.mapParts((part) => (part.id === id ? { ...part, ...how(part), key: undefined } : part));
  }

  /** Changes an attachment, or without a change removes it. What the server reports about it is no change of the content. */
  changeAttachment(id: string, change?: Partial<Attachment>) {
    if (!this.attachments.some((a) => a.id === id)) return;
    this.mapParts((part) => {
      if (!part.attachments.some((a) => a.id === id)) return part;
      const attachments = part.attachments.flatMap((a) => (a.id !== id ? a : change ? { ...a, ...change } : []));
      return { ...part, attachments, key: change?.media ? part.key : undefined };
    });
  }

  /** Continues the thread after a post, under the same warning. Those who could see that post only by a mention are mentioned again. */
  addPart({ id, warning, text }: Part) {
    const added = { id: newKey(), warning, text: this.visibility === 'followers' ? mentionsIn(text) : '', attachments: [] };
    this.mapParts((part) => (part.id === id ? [part, added] : part));
    return added.id;
  }

  removePart(id: string) {
    this.mapParts((part) => (part.id === id ? [] : part));
  }

  /** Stores an idempotency key with each post, so that another attempt, even after a reload, cannot post it twice. */
  seal() {
    const sealed: (Part & { key: string })[] = [];
    this.mapParts((part) => {
      const keyed = { ...part, key: part.key ?? newKey() };
      sealed.push(keyed);
      return keyed;
    });
    return sealed;
  }

  /**
   * Removes a post that was sent. What was entered while the request was in flight belongs to the next one.
   * after is the post that the rest continues, if it does.
   */
  takeOut(sent: Part, after?: string) {
    const isSame = (a: unknown, b: unknown) => JSON.stringify(a) === JSON.stringify(b);
    const leftOf = (part: Part): Part => ({
      ...part,
      key: undefined,
      text: part.text.startsWith(sent.text) ? (this.task.start ?? '') + part.text.slice(sent.text.length) : part.text,
      warning: part.warning === sent.warning ? undefined : part.warning,
      poll: isSame(part.poll, sent.poll) ? undefined : part.poll,
      attachments: part.attachments.filter((a) => !sent.attachments.some(({ id }) => id === a.id)),
    });
    this.mapParts((part) => (part.id === sent.id ? [leftOf(part)].filter((left) => hasContent(left, this.task)) : part), {
      after,
      time: undefined,
    });
  }
}

const writings = new Registry<Writing>(10);

export function writingOf(task: Task) {
  const writing = writings.hold(task.name, () => new Writing(task));
  writing.task = task;
  return writing;
}

onViewerChange(() => {
  for (const writing of writings.values()) writing.dropFiles();
  writings.clear();
  listRedrafts();
});

addEventListener('storage', ({ key }) => {
  for (const writing of writings.values()) if (key?.endsWith(` ${writing.task.name}`)) writing.restore();
  listRedrafts();
});

// A draft remembers a narrower default, also if that is widened again before the next keystroke.
effect(() => {
  const { visibility } = postingDefaults.value;
  untracked(() => {
    for (const writing of writings.values()) {
      const { within } = writing.draft;
      if (within && narrowest(within, visibility) !== within) writing.keep(writing.draft);
    }
  });
});
