// The form that writes and edits posts, threads and messages.

import './compose.css';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { messageOf, Problem } from '../core/http';
import { t, tc } from '../core/i18n';
import type { Post } from '../core/types';
import { loadPostingDefaults } from '../store/posting';
import { classes } from '../ui/classes';
import { isComposing } from '../ui/composing';
import { sayError } from '../ui/toast';
import type { Task } from './draft';
import { focusAtEnd, type TextField, useField, type Wrong, WrongContext } from './fields';
import { charactersLeft } from './limits';
import { PartFields } from './part';
import { confirmRecipients, Recipients } from './recipients';
import { remindOfAltText } from './reminder';
import { send } from './send';
import { Hint, Schedule, SettingsRow } from './settings';
import { Toolbar } from './toolbar';
import { useVisibleArea } from './viewport';
import { writingOf } from './writing';

export interface ComposerProps {
  /** The IDs of its fields begin with it. */
  id: string;
  task: Task;
  /** It is one line until it is used. */
  startsCompact?: boolean;
  takesFocus?: boolean;
  /** Gets the first post, unless that is scheduled, held for review or waiting for a connection. */
  onSent?: (post: Post | undefined) => void;
  onDiscarded?: () => void;
}

/** How long sending waits for the account's current defaults, in milliseconds. */
const defaultsWait = 2000;

function labelOf({ isChat, edit, replyTo, to }: Task) {
  if (isChat) return t('Write a message');
  if (edit) return t('Edit post');
  return replyTo ? tc('noun', 'Reply') : to ? t('New message') : t('New post');
}

const GeneralError = () => <>{useField()[1]}</>;

export function Composer({ id, task, startsCompact, takesFocus, onSent, onDiscarded }: ComposerProps) {
  const writing = writingOf(task);
  const { parts, time } = writing.draft;
  const form = useVisibleArea<HTMLFormElement>();
  const [wrong, setWrong] = useState<Wrong>();
  const [isUsed, setUsed] = useState(!startsCompact);
  const [current, setCurrent] = useState<{ part?: string; toFocus?: string }>({});
  const caret = useRef<TextField | null>(null);
  const loadingDefaults = useRef<Promise<void> | undefined>(undefined);

  const part = parts.find((each) => each.id === current.part) ?? parts[0];
  const left = charactersLeft(part);
  const isOpen = isUsed || writing.isBegun;
  const asksForRecipients = () => writing.visibility === 'direct' && !task.edit && !task.isChat;
  const inPart = (partID: string, selector: string) => `[data-part="${partID}"] ${selector}`;
  const find = (selector: string) => form.current?.querySelector<TextField>(selector);
  const focus = (selector: string, partID?: string) =>
    setCurrent({ part: partID ?? part.id, toFocus: partID ? inPart(partID, selector) : selector });

  useLayoutEffect(() => {
    const field = current.toFocus ? find(current.toFocus) : undefined;
    if (field instanceof HTMLTextAreaElement) focusAtEnd(field);
    else field?.focus();
  }, [current]);

  useLayoutEffect(() => {
    if (wrong?.field) find('[aria-invalid]')?.focus();
  }, [wrong]);

  useLayoutEffect(() => {
    const selector = asksForRecipients() && writing.draft.to.length === 0 ? '[name=to]' : 'textarea';
    if (takesFocus) queueMicrotask(() => focusAtEnd(find(selector))); // a dialog opens after its content is there
  }, []);

  useEffect(() => {
    loadingDefaults.current = loadPostingDefaults();
  }, []);

  function show(error: unknown) {
    if (!form.current?.isConnected) return sayError(error);
    const isAtField = error instanceof Problem && error.field && find(`.field > [name="${CSS.escape(error.field)}"]`);
    setWrong(isAtField ? { text: error.message, field: error.field } : { text: messageOf(error) });
  }

  async function submit() {
    if (writing.isSending.peek()) return;
    // The posts before one that is too long would be published without it.
    const tooLong = writing.draft.parts.slice(1).find((each) => charactersLeft(each) < 0);
    if (tooLong) return focus('textarea', tooLong.id);
    writing.isSending.value = true;
    setWrong(undefined);
    setUsed(true);
    try {
      await Promise.race([loadingDefaults.current, new Promise((resolve) => setTimeout(resolve, defaultsWait))]);
      if (asksForRecipients()) await confirmRecipients(writing);
      if (!(await remindOfAltText(writing))) return;
      const post = await send(writing);
      if (form.current?.isConnected) onSent?.(post);
    } catch (error) {
      show(error);
    } finally {
      writing.isSending.value = false;
    }
  }

  function onFocusIn({ target, relatedTarget }: FocusEvent) {
    setUsed(true);
    const isText = target instanceof HTMLTextAreaElement || target instanceof HTMLInputElement;
    if (isText && target.matches('[data-emoji]')) caret.current = target;
    // An app may have changed them.
    if (!(relatedTarget instanceof Node && form.current?.contains(relatedTarget))) loadingDefaults.current = loadPostingDefaults();
  }

  function onKeyDown(event: KeyboardEvent) {
    if (event.key !== 'Enter' || isComposing(event)) return;
    const sends = event.ctrlKey || event.metaKey;
    if (sends || event.target instanceof HTMLInputElement) event.preventDefault(); // Enter in a one-line field would publish
    if (sends) form.current?.requestSubmit();
  }

  return (
    <form
      ref={form}
      class={classes('composer', !isOpen && 'compact', task.isChat && 'for-chat')}
      aria-label={labelOf(task)}
      onFocusIn={onFocusIn}
      onKeyDown={onKeyDown}
      onInput={({ target }) => target instanceof Element && target.ariaInvalid && setWrong(undefined)}
      onSubmit={(event) => {
        event.preventDefault();
        void submit();
      }}
    >
      <WrongContext.Provider value={wrong}>
        {isOpen && asksForRecipients() && <Recipients id={`${id}-to`} writing={writing} />}
        {parts.map((each, i) => (
          // What the server refuses is always the first post that is left.
          <WrongContext.Provider key={each.id} value={i === 0 ? wrong : undefined}>
            <PartFields
              id={task.isChat ? id : `${id}-text${i > 0 ? `-${i + 1}` : ''}`}
              writing={writing}
              part={each}
              index={i}
              onEnter={() => each.id !== part.id && setCurrent({ part: each.id })}
              onRemoved={() => focus('textarea', (parts[i - 1] ?? parts[i + 1])?.id)}
            />
          </WrongContext.Provider>
        ))}
        {time !== undefined && <Schedule id={id} writing={writing} />}
        {isOpen && (
          <div class="composer-foot">
            <Hint writing={writing} left={left} />
            <GeneralError />
            {!task.isChat && <SettingsRow id={id} writing={writing} onDiscarded={onDiscarded ?? (() => focus('textarea'))} />}
            <Toolbar
              {...{ id, writing, part, left, focus }}
              caret={() => (caret.current?.isConnected ? caret.current : find(inPart(part.id, 'textarea')))}
            />
          </div>
        )}
      </WrongContext.Provider>
    </form>
  );
}
