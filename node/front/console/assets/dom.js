// All DOM nodes of the dashboard are created here. Text is inserted as text nodes, never as markup.

import { drawingOf } from '../web/src/ui/icon';
import { sayError } from '../web/src/ui/toast';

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

export const icon = (name) => svg('svg', { class: `icon icon-${name}`, viewBox: '0 0 24 24', 'aria-hidden': 'true' }, svg('path', { d: drawingOf(name) }));

// guard returns an event handler that runs act, one call at a time, and shows its error.
export function guard(control, act) {
  return async (event) => {
    event?.preventDefault();
    if (control.ariaDisabled) return;
    control.ariaDisabled = 'true'; // disabled would remove the focus
    try {
      await act(event);
    } catch (error) {
      sayError(error);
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

export function field(label, input, help) {
  const id = input.id || (input.id = `f-${label.toLowerCase().replaceAll(/\W+/g, '-')}`);
  const hint = help && el('small', { id: `${id}-help` }, help);
  if (hint) input.setAttribute('aria-describedby', hint.id);
  return el('div', { class: 'field' }, el('label', { for: id }, label), input, hint);
}

// form returns a form that calls act on submit, and shows its error above the button.
export function form(attributes, act, ...children) {
  const wrong = el('p', { class: 'wrong', role: 'alert' });
  const f = el('form', attributes, children);
  const send = f.querySelector('[type=submit]');
  (send.parentElement === f ? send : send.parentElement).before(wrong);
  f.addEventListener('submit', guard(send, async () => {
    wrong.textContent = '';
    await act().catch((error) => { wrong.textContent = error.message; });
  }));
  return f;
}

export const empty = (text, ...more) => el('p', { class: 'empty' }, text, ...more);

const steps = [[60, 's', 1], [3600, 'min', 60], [86400, 'h', 3600], [Infinity, 'd', 86400]];

function since(date) {
  const seconds = Math.max(0, (Date.now() - date) / 1000);
  const [, unit, size] = steps.find(([limit]) => seconds < limit);
  return seconds < 5 ? 'now' : `${Math.floor(seconds / size)} ${unit}`;
}

export function ago(time) {
  const date = new Date(time);
  return el('time', { dir: 'ltr', datetime: date.toISOString(), title: date.toLocaleString() }, since(date));
}

// age updates the relative times in a node.
export function age(node) {
  for (const t of node.querySelectorAll('time')) t.textContent = since(new Date(t.dateTime));
}

const stateAttributes = ['open', 'style']; // set after drawing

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
