// Autocompletion of @mentions and #hashtags.

import { el } from './dom.js';
import { get } from './api.js';
import { place } from './menus.js';
import { face, nameOf } from './users.js';

const begun = /(?<![\p{L}\p{N}_/])([@#])([\p{L}\p{N}_]+)$/u;
const pause = 150; // milliseconds after the last keystroke

async function find(sign, word) {
  const { items } = await get(`/v1/search?${new URLSearchParams({ q: word, type: sign === '@' ? 'users' : 'tags', limit: 6 })}`);
  return items.map((i) => (sign === '@' ? { word: `@${i.username}`, shown: [face(i), el('span', {}, el('strong', { dir: 'auto' }, nameOf(i)), el('span', { class: 'dim' }, ` @${i.username}`))] }
    : { word: `#${i.tag}`, shown: [`#${i.tag}`] }));
}

// complete suggests completions for the word at the cursor. Arrows select, Enter and Tab accept,
// Escape dismisses.
export function complete(text) {
  const list = el('ul', { class: 'offers', role: 'listbox', id: `${text.id}-offers`, 'aria-label': 'Suggestions', hidden: true });
  text.after(list);
  for (const [name, value] of Object.entries({ 'aria-autocomplete': 'list', 'aria-controls': list.id, autocomplete: 'off' })) text.setAttribute(name, value);
  let offers = [], at = 0, timer, turn = 0;

  const word = () => text.value.slice(0, text.selectionStart).match(begun);
  function show(found) {
    offers = found;
    at = 0;
    list.hidden = !offers.length;
    list.replaceChildren(...offers.map((o, i) => el('li', { role: 'option', id: `${list.id}-${i}`, onpointerdown: (event) => { event.preventDefault(); take(o); } }, o.shown)));
    choose(0);
    list.style.width = `${text.offsetWidth}px`;
    if (offers.length) place(list, text);
  }
  function choose(i) {
    at = (i + offers.length) % (offers.length || 1);
    [...list.children].forEach((item, j) => { item.ariaSelected = String(j === at); });
    if (offers.length) text.setAttribute('aria-activedescendant', `${list.id}-${at}`);
    else text.removeAttribute('aria-activedescendant');
  }
  function take(offer) {
    const [whole] = word() ?? [''];
    text.setRangeText(`${offer.word} `, text.selectionStart - whole.length, text.selectionStart, 'end');
    show([]);
    text.dispatchEvent(new Event('input', { bubbles: true }));
  }
  text.addEventListener('input', () => {
    clearTimeout(timer);
    const mine = ++turn;
    const [, sign, start] = word() ?? [];
    if (!start) return show([]);
    timer = setTimeout(() => find(sign, start).then((found) => { if (mine === turn && word()) show(found); }, () => show([])), pause);
  });
  text.addEventListener('keydown', (event) => {
    if (!offers.length || event.ctrlKey || event.metaKey || event.isComposing) return;
    const act = { ArrowDown: () => choose(at + 1), ArrowUp: () => choose(at - 1), Enter: () => take(offers[at]), Tab: () => take(offers[at]), Escape: () => show([]) }[event.key];
    if (!act) return;
    event.preventDefault();
    event.stopPropagation();
    act();
  });
  text.addEventListener('blur', () => show([]));
}
