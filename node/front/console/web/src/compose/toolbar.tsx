// The tools of a composer, which act on the post that last had the focus, and its Post button.

import { useRef } from 'preact/hooks';
import { t, tc } from '../core/i18n';
import { attempt, IconButton } from '../ui/button';
import { Icon } from '../ui/icon';
import type { Part, PollDraft } from './draft';
import { Counter, insert, type TextField } from './fields';
import { attach } from './uploads';
import type { Writing } from './writing';

// Phones convert photos to one of the first four formats when uploading.
const accepted = 'image/jpeg,image/png,image/gif,image/webp,image/avif,.heic,video/*,audio/*';

function verbOf({ task, draft }: Writing) {
  if (task.edit) return t('Save');
  if (draft.time !== undefined) return t('Schedule');
  if (task.to || task.isChat) return t('Send');
  if (draft.parts.length > 1) return t('Post all');
  return task.replyTo ? tc('verb', 'Reply') : tc('verb', 'Post');
}

interface Props {
  id: string;
  writing: Writing;
  part: Part;
  left: number;
  /** Returns the field that takes an emoji. */
  caret: () => TextField | null | undefined;
  /** Moves the focus to a field of a post, once that is there. */
  focus: (selector: string, partID?: string) => void;
}

export function Toolbar({ id, writing, part, left, caret, focus }: Props) {
  const { edit, isChat, to } = writing.task;
  const { time, parts } = writing.draft;
  const files = useRef<HTMLInputElement>(null);
  /** What was switched off, by post, so that a slip loses nothing. */
  const putAside = useRef(new Map<string, Pick<Part, 'warning' | 'poll'>>());

  function toggle<K extends 'warning' | 'poll'>(name: K, blank: Part[K], selector: string) {
    const aside = putAside.current.get(part.id);
    putAside.current.set(part.id, { ...aside, [name]: part[name] });
    writing.change(part.id, () => ({ [name]: part[name] === undefined ? (aside?.[name] ?? blank) : undefined }));
    focus(selector, part.id);
  }

  function toggleSchedule() {
    writing.set({ time: time === undefined ? '' : undefined });
    focus('[name=publish_at]');
  }

  async function addEmoji(anchor: Element) {
    const emoji = await (await import('./emoji-picker')).pickEmoji(anchor);
    const field = caret();
    if (emoji && field) insert(field, emoji);
  }

  const blankPoll: PollDraft = { options: ['', ''], minutes: 1440 };
  return (
    <div class="toolbar">
      <input
        ref={files}
        id={`${id}-files`}
        type="file"
        accept={accepted}
        multiple
        hidden
        onChange={({ currentTarget }) => {
          attach(writing, part.id, [...(currentTarget.files ?? [])]);
          currentTarget.value = '';
        }}
      />
      <IconButton icon="media" label={t('Add images, video or audio')} onClick={() => files.current?.click()} />
      {!isChat && (
        <IconButton
          icon="poll"
          label={t('Poll')}
          aria-pressed={Boolean(part.poll)}
          onClick={() => toggle('poll', blankPoll, '.poll-fields input')}
        />
      )}
      <IconButton
        icon="warning"
        label={t('Content warning')}
        aria-pressed={part.warning !== undefined}
        onClick={() => toggle('warning', '', '[name=content_warning]')}
      />
      <button
        type="button"
        class="tool"
        title={t('Emoji')}
        aria-label={t('Emoji')}
        aria-haspopup="dialog"
        onClick={({ currentTarget }) => attempt(() => addEmoji(currentTarget))}
      >
        <Icon name="emoji" />
      </button>
      {/* A scheduled post has no ID yet, so nothing can reply to it. */}
      {!edit && !isChat && (
        <IconButton
          icon="clock"
          label={t('Schedule')}
          aria-pressed={time !== undefined}
          disabled={parts.length > 1}
          onClick={toggleSchedule}
        />
      )}
      {!edit && !isChat && !to && (
        <IconButton
          icon="plus"
          label={t('Add a post to the thread')}
          disabled={time !== undefined}
          onClick={() => focus('textarea', writing.addPart(part))}
        />
      )}
      <div class="row">
        <Counter left={left} />
        <button type="submit" class="main" aria-disabled={writing.isSending.value || undefined}>
          {verbOf(writing)}
        </button>
      </div>
    </div>
  );
}
