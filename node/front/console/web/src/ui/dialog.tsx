// Modal dialogs. Escape, Back and a click outside close the topmost.

import { signal } from '@preact/signals';
import type { ComponentChildren } from 'preact';
import { useLayoutEffect, useRef } from 'preact/hooks';
import { t } from '../core/i18n';
import { closeOnBack } from '../core/router';
import { IconButton } from './button';
import { Form, Submit, type Values } from './form';
import { hush, Toast } from './toast';

interface Opened {
  key: number;
  title: string;
  content: (close: () => void) => ComponentChildren;
  class?: string;
  close: () => void;
}

const opened = signal<Opened[]>([]);
let count = 0;

/** Shows content above the page, and returns the function that closes it. An element with autofocus gets the focus. */
export function openDialog(title: string, content: Opened['content'], options: { class?: string; onClose?: () => void } = {}) {
  const key = ++count;
  function close() {
    if (!opened.peek().some((d) => d.key === key)) return;
    opened.value = opened.peek().filter((d) => d.key !== key);
    release();
    options.onClose?.();
  }
  const release = closeOnBack(close);
  hush(); // it is about something else
  opened.value = [...opened.peek(), { key, title, content, class: options.class, close }];
  return close;
}

export function closeDialogs() {
  for (const { close } of opened.peek()) close();
}

function Dialog({ dialog: { title, content, close, class: name }, isTop }: { dialog: Opened; isTop: boolean }) {
  const ref = useRef<HTMLDialogElement>(null);
  const pressed = useRef<unknown>(null); // a selection that is dragged out of the dialog also ends in a click on it
  useLayoutEffect(() => {
    const element = ref.current;
    element?.showModal();
    return () => element?.close(); // which gives the focus back
  }, []);
  // A password or a secret could not be restored after a stray click.
  const isOutside = (target: unknown) =>
    target === ref.current && pressed.current === target && !ref.current?.querySelector('.secret, [type=password]');
  return (
    // biome-ignore lint/a11y/useKeyWithClickEvents: Escape does the same
    <dialog
      ref={ref}
      class={name}
      aria-label={title}
      onClose={close}
      onPointerDown={({ target }) => {
        pressed.current = target;
      }}
      onClick={({ target }) => isOutside(target) && close()}
    >
      <div>
        <div class="row dialog-title">
          <h2 class="grow" dir="auto">
            {title}
          </h2>
          <IconButton icon="close" label={t('Close')} onClick={close} />
        </div>
        {content(close)}
      </div>
      {isTop && <Toast />}
    </dialog>
  );
}

/** With dialogs, the toast is a part of the topmost, since screen readers ignore the page behind one. */
export const PageToast = () => (opened.value.length === 0 ? <Toast /> : null);

export const Dialogs = () => (
  <>
    {opened.value.map((dialog, i, all) => (
      <Dialog key={dialog.key} dialog={dialog} isTop={i === all.length - 1} />
    ))}
  </>
);

interface Question {
  title: string;
  /** The label of the button; by default, the title. */
  verb?: string;
  /** Keeps apart the drafts about different subjects; by default, the view's path. */
  about?: unknown;
  isDangerous?: boolean;
}

/** Shows fields in a dialog, and closes it when act has succeeded with their values. */
export function ask(
  question: Question,
  act: (values: Values, form: HTMLFormElement) => unknown,
  fields?: ComponentChildren,
  onClose?: () => void,
) {
  const { title, verb = title, about = location.pathname, isDangerous } = question;
  const focusFirst = (box: HTMLElement | null) => queueMicrotask(() => box?.querySelector<HTMLElement>('input, textarea, select')?.focus());
  const close = openDialog(
    title,
    () => (
      <Form
        label={title}
        draft={`${title} ${JSON.stringify(about)}`}
        onSubmit={(values, form) => Promise.resolve(act(values, form)).then(close)}
      >
        <div ref={focusFirst}>{fields}</div>
        <div class="row end">
          <button type="button" class="quiet" onClick={close}>
            {t('Cancel')}
          </button>
          <Submit class={isDangerous ? 'main danger' : 'main'}>{verb}</Submit>
        </div>
      </Form>
    ),
    { onClose },
  );
}

/** Asks before something that cannot be undone, and resolves to whether the reader agreed. */
export function confirmAction(question: Question, text: ComponentChildren) {
  return new Promise<boolean>((resolve) => {
    let isAgreed = false;
    const agree = () => {
      isAgreed = true;
    };
    ask({ isDangerous: true, ...question }, agree, <p>{text}</p>, () => resolve(isAgreed));
  });
}
