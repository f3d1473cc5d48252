// Keyboard shortcuts.

import { byID, dialog, el } from './dom.js';
import { viewer } from './api.js';
import { write } from './composer.js';
import { perform } from './posts.js';

const places = { h: ['Home', 'home'], p: ['Public', 'public'], n: ['Notifications', 'notifications'], m: ['Mentions', 'mentions'], s: ['Settings', 'settings'], u: ['Your profile', 'me'] };

const posts = () => [...document.querySelectorAll('#main .post, #main li.item')].filter((n) => n.checkVisibility());
const chosen = () => document.activeElement.closest?.('.post, li.item');

function step(by) {
  const all = posts();
  const at = all.indexOf(chosen());
  const next = at >= 0 ? all[at + by] : all.find((n) => n.getBoundingClientRect().top >= 0);
  if (!next) return;
  next.tabIndex = -1;
  next.focus({ preventScroll: true });
  next.scrollIntoView({ block: 'nearest', behavior: matchMedia('(prefers-reduced-motion: reduce)').matches ? 'auto' : 'smooth' });
}

const onPost = (name) => () => chosen()?.post && perform(name, chosen());

function seek() {
  if (byID('q')) return byID('q').focus();
  addEventListener('shown', () => byID('q')?.focus(), { once: true });
  location.hash = '#/search';
}

const keys = {
  j: ['Next post', () => step(1)], k: ['Previous post', () => step(-1)],
  o: ['Open post', () => { const to = chosen()?.querySelector('.when, a[href*="/post/"], a'); if (to) location.hash = to.hash; }],
  r: ['Reply', onPost('reply')], l: ['Like', onPost('like')], b: ['Repost', onPost('repost')],
  c: ['New post', () => viewer() && write('New post', { id: 'new' })],
  '.': ['Show new posts', () => document.querySelector('.marker button:not([hidden])')?.click()],
  '/': ['Search', seek],
  '?': ['Show this help', help],
};

const isOff = () => localStorage.getItem('shortcuts') === 'off';

export function help() {
  const on = el('input', { id: 'shortcuts', type: 'checkbox', checked: !isOff(), onchange: () => (on.checked ? localStorage.removeItem('shortcuts') : localStorage.setItem('shortcuts', 'off')) });
  const rows = [...Object.entries(keys).map(([k, [what]]) => [k, what]), ...Object.entries(places).map(([k, [what]]) => [`g ${k}`, what]), ['Ctrl Enter', 'Send post']];
  dialog('Keyboard shortcuts', el('dl', { class: 'keys' }, rows.map(([k, what]) => el('div', {}, el('dt', {}, k.split(' ').map((each) => [el('kbd', {}, each), ' '])), el('dd', {}, what)))),
    el('div', { class: 'row setting' }, el('label', { class: 'grow', for: on.id }, 'Enable single-key shortcuts'), on));
}

let isGoing = false; // after g, until the next key

export function press(event) {
  if (event.ctrlKey || event.metaKey || event.altKey || event.defaultPrevented || event.isComposing) return;
  if (event.target.closest?.('input, textarea, select, dialog, [contenteditable]') || (isOff() && event.key !== '?')) return;
  const went = isGoing && places[event.key];
  isGoing = !isGoing && event.key === 'g';
  const act = went ? () => { location.hash = `#/${went[1]}`; } : keys[event.key]?.[1];
  if (!act) return;
  event.preventDefault();
  act();
}
