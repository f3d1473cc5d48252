// All DOM nodes are created here. Text is inserted as text nodes, never as markup.

import { autosave, draft } from './drafts.js';

const svgSpace = 'http://www.w3.org/2000/svg';

function fill(node, attributes, children) {
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (value === undefined || value === null || value === false) continue;
    if (name.startsWith('on')) node.addEventListener(name.slice(2), value);
    else if (name === 'value') node.value = value;
    else node.setAttribute(name, value === true ? '' : String(value));
  }
  node.append(...children.flat(Infinity).filter((c) => c !== null && c !== undefined && c !== false));
  return node;
}

export const el = (name, attributes, ...children) => fill(document.createElement(name), attributes, children);
export const svg = (name, attributes, ...children) => fill(document.createElementNS(svgSpace, name), attributes, children);

// The icons are drawn with strokes on a square of 24 units.
const drawings = {
  home: 'M4 11l8-7 8 7v9h-5.5v-6h-5v6H4z',
  search: 'M17.5 11a6.5 6.5 0 1 1-13 0 6.5 6.5 0 0 1 13 0M16 16l4.5 4.5',
  bell: 'M6 17v-6a6 6 0 0 1 12 0v6l1.5 1.5h-15zM10 21.5h4',
  hash: 'M9.5 4l-2 16M16.5 4l-2 16M4.5 9h16M3.5 15h16',
  list: 'M9 6h11M9 12h11M9 18h11M4 6h.5M4 12h.5M4 18h.5',
  user: 'M16 8a4 4 0 1 1-8 0 4 4 0 0 1 8 0M4 20.5c.8-4 4-6 8-6s7.2 2 8 6',
  settings: 'M4 7h8m4 0h4M4 17h4m4 0h8M16 7a2 2 0 1 1-4 0 2 2 0 0 1 4 0M12 17a2 2 0 1 1-4 0 2 2 0 0 1 4 0',
  cluster: 'M14 5.5a2 2 0 1 1-4 0 2 2 0 0 1 4 0M7 18a2 2 0 1 1-4 0 2 2 0 0 1 4 0M21 18a2 2 0 1 1-4 0 2 2 0 0 1 4 0M11 7.3L6 16.2M13 7.3l5 8.9M7 18h10',
  public: 'M20.5 12a8.5 8.5 0 1 1-17 0 8.5 8.5 0 0 1 17 0M3.5 12h17M12 3.5c4.5 4.5 4.5 12.5 0 17M12 3.5c-4.5 4.5-4.5 12.5 0 17',
  followers: 'M6 11h12v9H6zM8.5 11V8a3.5 3.5 0 0 1 7 0v3',
  direct: 'M3.5 6h17v12.5h-17zM4 6.5l8 6.5 8-6.5',
  reply: 'M4 5h16v11.5h-8.5L7 20.5v-4H4z',
  repost: 'M3.5 9.5L7 6l3.5 3.5M7 6v9.5a2 2 0 0 0 2 2h4M20.5 14.5L17 18l-3.5-3.5M17 18V8.5a2 2 0 0 0-2-2h-4',
  like: 'M12 20c-7-5-8.5-8.5-8.5-11A4.6 4.6 0 0 1 12 7a4.6 4.6 0 0 1 8.5 2c0 2.5-1.5 6-8.5 11z',
  more: 'M5 12h.01M12 12h.01M19 12h.01',
  write: 'M4.5 19.5l1-4.5L16 4.5l3.5 3.5L9 18.5zM13.5 7l3.5 3.5',
  menu: 'M4 7h16M4 12h16M4 17h16',
  back: 'M20 12H5M11 6l-6 6 6 6',
  light: 'M16 12a4 4 0 1 1-8 0 4 4 0 0 1 8 0M12 2.5v2M12 19.5v2M2.5 12h2M19.5 12h2M5.3 5.3l1.4 1.4M17.3 17.3l1.4 1.4M18.7 5.3l-1.4 1.4M6.7 17.3l-1.4 1.4',
  dark: 'M19.5 14.5A8 8 0 1 1 9.5 4.5a6.5 6.5 0 0 0 10 10z',
  bookmark: 'M6.5 4h11v16.5L12 16.5l-5.5 4z',
  shield: 'M12 3.5l7 2.5v6c0 4-3 7-7 8.5-4-1.5-7-4.5-7-8.5V6z',
  info: 'M20.5 12a8.5 8.5 0 1 1-17 0 8.5 8.5 0 0 1 17 0M12 11v5.5M12 7.5v.5',
  unlisted: 'M6 11h12v9H6zM8.5 11V7.5a3.5 3.5 0 0 1 6.8-1.2',
  poll: 'M6 20v-9M12 20V4M18 20v-6',
  media: 'M4 5h16v14H4zM4 16l5-5 4 4 2.5-2.5L20 17M15.5 9h.01',
  warning: 'M12 4l9 16H3zM12 10v4.5M12 17v.5',
  emoji: 'M20.5 12a8.5 8.5 0 1 1-17 0 8.5 8.5 0 0 1 17 0M9 9.5v.5M15 9.5v.5M8.5 14c1.5 3 5.5 3 7 0',
  clock: 'M20.5 12a8.5 8.5 0 1 1-17 0 8.5 8.5 0 0 1 17 0M12 7v5l3 2',
  language: 'M3 6h11M8.5 4v2M12 6c-1 4-4 7-8 9M6 9c1 2 3 4 5 5M12.5 20l4-9 4 9M14 17h5',
  quote: 'M10 12H4.5V6.5H10V13c0 3-1.5 4.5-4 5M19.5 12H14V6.5h5.5V13c0 3-1.5 4.5-4 5',
  close: 'M7 7l10 10M17 7L7 17',
  leave: 'M10 4H5v16h5M14 8l4 4-4 4M18 12H9',
};
export const icon = (name) => svg('svg', { class: `icon icon-${name}`, viewBox: '0 0 24 24', 'aria-hidden': 'true' }, svg('path', { d: drawings[name] }));

export const byID = (id) => document.getElementById(id);

const toast = byID('say');

// seatToast makes the toast a part of the topmost dialog, below its content, or else of the page. So
// neither covers the other, and screen readers, which ignore the page behind a dialog, still announce it.
function seatToast() {
  const seat = [...document.querySelectorAll('dialog[open]')].at(-1) ?? document.body;
  if (toast.parentNode !== seat) seat.append(toast);
}

// say shows a message for a few seconds. Screen readers announce it.
export function say(text, isError) {
  seatToast();
  toast.textContent = text;
  toast.className = isError ? 'error' : '';
  clearTimeout(say.timer);
  say.timer = setTimeout(() => { toast.className = 'hushed'; }, isError ? 8000 : 3000);
}

// guard returns an event handler that runs act, one call at a time, and shows its error.
export function guard(control, act) {
  return async (event) => {
    event?.preventDefault();
    if (control.ariaDisabled) return;
    control.ariaDisabled = 'true'; // disabled would remove the focus
    try {
      await act(event);
    } catch (error) {
      say(error.message, true);
    } finally {
      control.ariaDisabled = null;
    }
  };
}

export function button(label, act, attributes) {
  const b = el('button', { type: 'button', ...attributes }, label);
  b.addEventListener('click', guard(b, act));
  return b;
}

// tool returns a button that shows only an icon.
export const tool = (sign, label, act, attributes) => button(icon(sign), act, { class: 'tool', title: label, 'aria-label': label, ...attributes });

export function field(label, input, help) {
  const id = input.id || (input.id = `f-${label.toLowerCase().replaceAll(/\W+/g, '-')}`);
  const hint = help && el('small', { id: `${id}-help` }, help);
  if (hint) input.setAttribute('aria-describedby', hint.id);
  return el('div', { class: 'field' }, el('label', { for: id }, label), input, hint);
}

// input, area and choice return fields that are named after the request member they fill.
let inputs = 0;
export const input = (label, name, attributes, help) => field(label, el('input', { id: `input-${++inputs}`, name, required: true, dir: 'auto', ...attributes }), help);
export const area = (label, name, attributes, help) => field(label, el('textarea', { id: `input-${++inputs}`, name, dir: 'auto', ...attributes }), help);
export const options = (all, chosen) => Object.entries(all).map(([value, text]) => el('option', { value, selected: value === chosen }, text));
export const choice = (label, name, all, chosen) => field(label, el('select', { id: `input-${++inputs}`, name }, options(all, chosen)));
export const check = (label, attributes) => el('label', { class: 'check' }, el('input', { type: 'checkbox', ...attributes }), label);
export const submit = (label) => el('button', { type: 'submit', class: 'main' }, label);

// values returns a form's non-empty values.
export const values = (f) => Object.fromEntries([...new FormData(f)].filter(([, v]) => v !== '').map(([name, v]) => [name, f.elements[name].type === 'number' ? Number(v) : v]));

// again redraws the current view. Forms keep their input.
export const again = () => dispatchEvent(new Event('again'));

// form returns a form that calls act on submit. An error appears at the field that it names, or else
// above the button. Input is saved under the name in the draft attribute (by default that of the view
// and the form; false for none) until act succeeds.
export function form({ draft: name, ...attributes }, act, ...children) {
  const general = el('p', { class: 'wrong', role: 'alert' });
  const f = el('form', attributes, children);
  const send = f.querySelector('[type=submit]');
  (send.parentElement === f ? send : send.parentElement).before(general);
  f.draft = name === false ? undefined : draft(name ?? `${location.hash} ${attributes['aria-label']}`);
  if (f.draft) autosave(f, f.draft);
  const clear = () => {
    general.textContent = '';
    f.querySelectorAll('[aria-invalid]').forEach((control) => { control.ariaInvalid = null; control.parentElement.querySelector('.wrong')?.remove(); });
  };
  f.addEventListener('input', ({ target }) => { if (target.ariaInvalid) clear(); });
  f.addEventListener('submit', guard(send, async () => {
    clear();
    const sent = f.draft?.get();
    f.draft?.set(); // now, because act may redraw the form
    try {
      await act(f);
    } catch (error) {
      f.draft?.set({ ...sent, ...f.draft.get() });
      const control = error.field && f.elements[error.field];
      if (!control?.parentElement?.matches('.field')) return void (general.textContent = error.message);
      const folded = control.closest('details');
      if (folded) folded.open = true;
      control.ariaInvalid = 'true';
      control.after(el('p', { class: 'wrong', role: 'alert' }, error.text));
      control.focus();
    }
  }));
  return f;
}

// editor returns a form for stored values, which says when it has unsaved changes.
export function editor(attributes, act, ...children) {
  const unsaved = el('span', { class: 'dim unsaved' }, 'Unsaved changes ', button('Discard', () => { f.draft.set(); again(); }, { class: 'quiet' }));
  const f = form(attributes, async () => {
    await act(f);
    mark();
    say('Changes saved');
  }, children, el('div', { class: 'row' }, submit('Save changes'), unsaved));
  const mark = () => { unsaved.hidden = !Object.keys(f.draft.get()).length; };
  f.addEventListener('input', mark);
  mark();
  return f;
}

// takeOut removes the text that was sent from its control, and keeps what was typed since.
export function takeOut(control, sent, start = '') {
  if (control.value.startsWith(sent)) control.value = start + control.value.slice(sent.length);
  control.dispatchEvent(new Event('input', { bubbles: true }));
}

// dialog shows content above the page until it is closed, and returns the element. A click outside
// closes it, unless it holds a password or a secret, which could not be restored.
export function dialog(title, ...content) {
  const d = el('dialog', { 'aria-label': title }, el('div', {},
    el('div', { class: 'row' }, el('h2', { class: 'grow' }, title), tool('close', 'Close', () => d.close())), content));
  let pressed; // a selection that is dragged out of the dialog also ends in a click on it
  d.addEventListener('close', () => { d.remove(); seatToast(); });
  d.addEventListener('pointerdown', ({ target }) => { pressed = target; });
  d.addEventListener('click', ({ target }) => { if (target === d && pressed === d && !d.querySelector('.secret, [type=password]')) d.close(); });
  document.body.append(d);
  d.showModal();
  toast.className = 'hushed'; // it is about something else
  seatToast();
  return d;
}

// ask shows a form in a dialog, and calls act with its values. about keeps the drafts of different subjects apart.
export function ask({ title, verb = title, about = location.hash }, act, ...fields) {
  const d = dialog(title, form({ 'aria-label': title, draft: `${title} ${JSON.stringify(about)}` }, async (f) => { await act(values(f)); d.close(); }, fields, submit(verb)));
  d.querySelector('input, textarea')?.focus();
}

// copy puts text on the clipboard. The clipboard API is missing on plain HTTP.
export async function copy(text) {
  try {
    await navigator.clipboard.writeText(text);
  } catch {
    const focused = document.activeElement, source = el('textarea', { class: 'visually-hidden', readonly: true, value: text });
    (document.querySelector('dialog[open]') ?? document.body).append(source);
    source.select();
    const isCopied = document.execCommand('copy');
    source.remove();
    focused.focus();
    if (!isCopied) throw new Error('Your browser does not allow copying. Select the text and copy it yourself.');
  }
  say('Copied');
}

export const copyButton = (text, label = 'Copy') => button(label, () => copy(text));

// secret shows a code or link that the reader must take away, with a button to copy it.
export const secret = (text, attributes) => el('div', { class: 'secret' }, el('pre', { tabindex: 0, ...attributes }, text), copyButton(text));

// tabs returns a bar of [href, label] links. current is the href of the selected one.
export const tabs = (label, links, current = location.hash) => el('nav', { class: 'tabs', 'aria-label': label }, links.map(([href, text]) => el('a', { href, 'aria-current': href === current && 'page' }, text)));

export const empty = (text, ...more) => el('p', { class: 'empty' }, text, ...more);

const steps = [[60, 's', 1], [3600, 'min', 60], [86400, 'h', 3600], [Infinity, 'd', 86400]];

function since(date) {
  const seconds = Math.max(0, (Date.now() - date) / 1000);
  const [, unit, size] = steps.find(([limit]) => seconds < limit);
  return seconds < 5 ? 'now' : `${Math.floor(seconds / size)} ${unit}`;
}

export const dateTime = (at) => new Date(at).toLocaleString([], { dateStyle: 'medium', timeStyle: 'short' });
export const fixedTime = (at) => el('time', { datetime: at, 'data-fixed': '' }, dateTime(at));

export function ago(time) {
  const date = new Date(time);
  return el('time', { dir: 'ltr', datetime: date.toISOString(), title: date.toLocaleString() }, since(date));
}

// age updates all relative times on the page.
export function age() {
  for (const t of document.querySelectorAll('time:not([data-fixed])')) t.textContent = since(new Date(t.dateTime));
}

const stateAttributes = ['open', 'style', 'data-read']; // set after drawing

// morph changes the node old to match fresh. It does not touch equal parts, which
// preserves focus, selection, scrolling and open details. The listeners of old remain.
export function morph(old, fresh) {
  if (old.nodeName !== fresh.nodeName) return old.replaceWith(fresh);
  if (old.nodeType === Node.TEXT_NODE) return old.data === fresh.data || (old.data = fresh.data);
  for (const { name } of [...old.attributes]) if (!stateAttributes.includes(name) && !fresh.hasAttribute(name)) old.removeAttribute(name);
  for (const { name, value } of fresh.attributes) if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  const was = [...old.childNodes];
  const is = [...fresh.childNodes];
  is.forEach((node, i) => (was[i] ? morph(was[i], node) : old.append(node)));
  return was.slice(is.length).forEach((node) => node.remove());
}

export function bytes(n) {
  if (!(n > 0)) return '0 B';
  const unit = Math.min(4, Math.floor(Math.log2(n) / 10));
  return `${(n / 1024 ** unit).toFixed(unit && n / 1024 ** unit < 10 ? 1 : 0)} ${['B', 'KiB', 'MiB', 'GiB', 'TiB'][unit]}`;
}

export const number = (n, digits = 0) => Number(n ?? 0).toLocaleString('en', { maximumFractionDigits: digits });
export const many = (n, one, more = `${one}s`) => `${number(n)} ${n === 1 ? one : more}`;

// commands formats text between backquotes as code.
export const commands = (text) => text.split('`').map((piece, i) => (i % 2 ? el('code', {}, piece) : piece));

export function table(caption, heads, rows) {
  return el('div', { class: 'scroll', tabindex: '0', role: 'region', 'aria-label': caption },
    el('table', {}, el('caption', { class: 'visually-hidden' }, caption),
      el('thead', {}, el('tr', {}, heads.map((h) => el('th', { scope: 'col' }, h)))),
      el('tbody', {}, rows.map((row) => el('tr', {}, row.map((c, i) => el(i ? 'td' : 'th', i ? {} : { scope: 'row' }, c)))))));
}
