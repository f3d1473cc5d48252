// What the fields of a composer share.

import { createContext } from 'preact';
import { useContext } from 'preact/hooks';
import { number, t } from '../core/i18n';
import { classes } from '../ui/classes';

export type TextField = HTMLInputElement | HTMLTextAreaElement;

/** Why sending failed, and the name of the field that shows it, if one does. */
export interface Wrong {
  text: string;
  field?: string;
}

export const WrongContext = createContext<Wrong | undefined>(undefined);

/** Returns the attributes that name a field and mark it as invalid, and its error. Without a name it is the error of no field. */
export function useField(name?: string) {
  const wrong = useContext(WrongContext);
  const isWrong = wrong !== undefined && wrong.field === name;
  const error = isWrong && (
    <p class="wrong" role="alert" dir="auto">
      {wrong.text}
    </p>
  );
  return [{ name, 'aria-invalid': isWrong || undefined }, error] as const;
}

/** Replaces the selection of a field, or the text from a position to the caret, as typing would. */
export function insert(field: TextField, text: string, from = field.selectionStart ?? 0) {
  const to = field.selectionEnd ?? from;
  // A shortcode that touches a word stays text.
  const gap = (neighbour = '') => (/^:\w+:$/.test(text) && /\S/.test(neighbour) ? ' ' : '');
  field.setRangeText(gap(field.value[from - 1]) + text + gap(field.value[to] ?? '.'), from, to, 'end');
  field.focus();
  field.dispatchEvent(new Event('input', { bubbles: true }));
}

export function focusAtEnd(field: TextField | null | undefined) {
  field?.focus();
  field?.setSelectionRange(field.value.length, field.value.length);
}

export const Counter = ({ left }: { left: number }) => (
  <span class={classes('count', left < 0 && 'danger')} title={t('Characters left')}>
    {number(left, { useGrouping: false })}
  </span>
);
