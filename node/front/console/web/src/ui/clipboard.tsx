import { t } from '../core/i18n';
import { Button } from './button';
import { say } from './toast';

/** The clipboard API is missing on plain HTTP. */
function copyBySelection(text: string) {
  const focused = document.activeElement;
  const source = Object.assign(document.createElement('textarea'), { className: 'visually-hidden', readOnly: true, value: text });
  ([...document.querySelectorAll('dialog[open]')].at(-1) ?? document.body).append(source);
  source.select();
  const isCopied = document.execCommand('copy');
  source.remove();
  if (focused instanceof HTMLElement) focused.focus();
  if (!isCopied) throw new Error(t('Your browser does not allow copying. Select the text and copy it yourself.'));
}

export async function copy(text: string) {
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    copyBySelection(text);
  }
  say(t('Copied'));
}

/** A code or link that the reader must take away, with a button to copy it. */
export const Secret = ({ text, id }: { text: string; id?: string }) => (
  <div class="secret">
    <pre id={id} dir="ltr">
      {text}
    </pre>
    <Button onClick={() => copy(text)}>{t('Copy')}</Button>
  </div>
);
