// A message for a few seconds. Screen readers announce it.

import { signal } from '@preact/signals';
import { messageOf } from '../core/http';

const toast = signal({ text: '', kind: 'hushed' });
let timer: ReturnType<typeof setTimeout> | undefined;

export function hush() {
  toast.value = { text: '', kind: 'hushed' };
}

function show(text: string, kind: string, milliseconds: number) {
  toast.value = { text, kind };
  clearTimeout(timer);
  timer = setTimeout(() => {
    toast.value = { text, kind: 'hushed' };
  }, milliseconds);
}

export const say = (text: string) => show(text, '', 3000);
export const sayError = (error: unknown) => show(messageOf(error), 'error', 8000);

export const Toast = () => (
  <div id="say" role="status" aria-live="polite" class={toast.value.kind} dir="auto">
    {toast.value.text}
  </div>
);
