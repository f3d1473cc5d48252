// The fields of one post in a composer.

import { useRef } from 'preact/hooks';
import { isRightToLeft, t, tc } from '../core/i18n';
import { directionOf, meaningOf } from '../core/input';
import { isTouch } from '../core/preferences';
import { viewer } from '../core/session';
import { IconButton } from '../ui/button';
import { isComposing } from '../ui/composing';
import { confirmAction } from '../ui/dialog';
import { Check } from '../ui/form';
import { Icon } from '../ui/icon';
import { Avatar } from '../ui/user';
import { useCompletion } from './completion';
import { hasContent, type Part } from './draft';
import { useField } from './fields';
import { PollFields } from './poll-fields';
import { Tray } from './tray';
import { attach } from './uploads';
import type { Writing } from './writing';

interface Props {
  /** That of the text area. */
  id: string;
  writing: Writing;
  part: Part;
  index: number;
}

function Warning({ text, onInput }: { text: string; onInput: (text: string) => void }) {
  const [named, error] = useField('content_warning');
  return (
    <div class="field composer-warning">
      <Icon name="warning" />
      <input
        {...named}
        dir="auto"
        autocomplete="off"
        data-emoji
        aria-label={t('Content warning')}
        placeholder={t('Content warning')}
        value={text}
        onInput={({ currentTarget }) => onInput(currentTarget.value)}
      />
      {error}
    </div>
  );
}

function Text({ id, writing, part, index }: Props) {
  const { to, isChat, replyTo, edit } = writing.task;
  const [named, error] = useField('text');
  const completion = useCompletion(id);
  const message = to || isChat ? tc('noun', 'Message') : undefined;
  const first = { label: message ?? t('Post text'), placeholder: message ?? (replyTo ? t('Write your reply') : t("What's new?")) };
  const later = { label: t('Text of post {number}', { number: index + 1 }), placeholder: t('Continue the thread') };
  const { label, placeholder } = index === 0 ? first : later;

  function onKeyDown(event: KeyboardEvent & { currentTarget: HTMLTextAreaElement }) {
    // A phone has no Shift key, and its Enter is the only way to a new line.
    const sends = isChat && event.key === 'Enter' && !event.shiftKey && !isComposing(event) && !isTouch();
    if (completion.onKeyDown(event) || !sends) return;
    event.preventDefault();
    event.stopPropagation();
    event.currentTarget.form?.requestSubmit();
  }

  return (
    <div class="field composer-text">
      <textarea
        {...named}
        {...completion.attributes}
        id={id}
        dir={directionOf(part.text, isRightToLeft(writing.language))}
        rows={1}
        data-emoji
        aria-label={label}
        placeholder={placeholder}
        required={part.attachments.length === 0 || Boolean(edit?.text) /* an edit cannot remove the text */}
        value={part.text}
        onInput={({ currentTarget }) => {
          writing.change(part.id, () => ({ text: currentTarget.value }));
          completion.onInput(currentTarget);
        }}
        onKeyDown={onKeyDown}
      />
      {completion.list}
      {error}
    </div>
  );
}

export function PartFields({ onEnter, onRemoved, ...props }: Props & { onEnter: () => void; onRemoved: () => void }) {
  const { writing, part, index } = props;
  const { edit, isChat } = writing.task;
  const ref = useRef<HTMLDivElement>(null);
  const change = (to: Partial<Part>) => writing.change(part.id, () => to);

  function takeFiles(event: Event, data: DataTransfer | null) {
    if (!data?.files.length) return;
    const meant = meaningOf(
      data.getData('text/plain'),
      data.types,
      [...data.files].map((file) => file.name),
    );
    if (meant === 'text' && event.type === 'paste') return;
    if (meant === 'files' || event.type === 'drop') event.preventDefault();
    attach(writing, part.id, data.files);
  }

  async function remove() {
    const question = { title: t('Remove this post from the thread?'), verb: t('Remove') };
    if (hasContent(part, writing.task) && !(await confirmAction(question, t('This cannot be undone.')))) return;
    writing.removePart(part.id);
    onRemoved();
  }

  return (
    // biome-ignore lint/a11y/noStaticElementInteractions: the toolbar has a button for what dropping does
    <div
      ref={ref}
      class="composer-part"
      data-part={part.id}
      onFocusIn={onEnter}
      onPaste={(event) => takeFiles(event, event.clipboardData)}
      onDragOver={(event) => event.dataTransfer?.types.includes('Files') && event.preventDefault()}
      onDrop={(event) => takeFiles(event, event.dataTransfer)}
    >
      {!isChat && viewer.value && <Avatar user={viewer.value} />}
      <div class="grow">
        {part.warning !== undefined && <Warning text={part.warning} onInput={(warning) => change({ warning })} />}
        <Text {...props} />
        {part.attachments.length > 0 && (
          <Tray writing={writing} attachments={part.attachments} onRemoved={() => ref.current?.querySelector('textarea')?.focus()} />
        )}
        {(part.attachments.length > 0 || part.sensitive || edit?.sensitive) && (
          <Check
            name="sensitive"
            label={t('Mark as sensitive')}
            checked={writing.isSensitive(part)}
            onInput={({ currentTarget }) => change({ sensitive: currentTarget.checked })}
          />
        )}
        {part.poll && <PollFields poll={part.poll} isPublished={Boolean(edit?.poll)} onChange={(poll) => change({ poll })} />}
      </div>
      {writing.draft.parts.length > 1 && (
        <IconButton icon="close" label={t('Remove post {number}', { number: index + 1 })} onClick={remove} />
      )}
    </div>
  );
}
