// Autocompletion of @mentions, #hashtags and the recipients of a message.

import { el, say, takeOut, tool } from './dom.js';
import { Problem, findUser, get, learn, meet, whoIs } from './api.js';
import { place } from './menus.js';
import { byline, face } from './users.js';

const begun = /(?<![\p{L}\p{N}_/])([@#])([\p{L}\p{N}_]+(?:[\w.-]*@[\w.:-]*)?)$/u;
const pause = 150; // milliseconds after the last keystroke

// find returns the accounts or hashtags for a word, with the account of exactly that name first. An address
// gets only accounts that begin with it, so that Enter cannot replace it with one on another server.
async function find(sign, word) {
  const { items } = await get(`/v1/search?${new URLSearchParams({ q: word, type: sign === '#' ? 'tags' : 'users', limit: 6 })}`);
  const isExact = (i) => i.username === word.toLowerCase();
  return items.filter((i) => !word.includes('@') || i.username?.startsWith(word.toLowerCase())).sort((a, b) => isExact(b) - isExact(a));
}

// complete suggests completions for the word at the cursor or, with pick, accounts for the whole text, of
// which pick gets the accepted one. Arrows select, Enter and Tab accept, Escape dismisses.
export function complete(text, pick) {
  const list = el('ul', { class: 'offers', role: 'listbox', id: `${text.id}-offers`, 'aria-label': 'Suggestions', hidden: true });
  text.after(list);
  for (const [name, value] of Object.entries({ 'aria-autocomplete': 'list', 'aria-controls': list.id, autocomplete: 'off' })) text.setAttribute(name, value);
  let offers = [], at = 0, timer, turn = 0, isCurrent;

  const word = () => text.value.slice(0, text.selectionStart).match(pick ? /^(@?)([^@].*)$/ : begun);
  function show(found) {
    turn++; // an answer that is still on its way is outdated
    offers = found;
    isCurrent = true;
    list.hidden = !offers.length;
    if (pick) text.ariaExpanded = !list.hidden;
    list.replaceChildren(...offers.map((o, i) => el('li', { role: 'option', id: `${list.id}-${i}`, onpointerdown: (event) => { event.preventDefault(); take(o); } },
      o.tag ? `#${o.tag}` : [face(o), el('span', { class: 'person' }, byline(o))])));
    choose(0);
    list.style.width = `${text.parentElement.offsetWidth}px`;
    if (offers.length) place(list, text.parentElement);
  }
  function choose(i) {
    at = (i + offers.length) % (offers.length || 1);
    [...list.children].forEach((item, j) => { item.ariaSelected = String(j === at); });
    if (offers.length) text.setAttribute('aria-activedescendant', `${list.id}-${at}`);
    else text.removeAttribute('aria-activedescendant');
  }
  function take(offer) {
    const [whole] = word() ?? [''];
    if (pick) pick(offer);
    else text.setRangeText(offer.tag ? `#${offer.tag} ` : `@${offer.username} `, text.selectionStart - whole.length, text.selectionStart, 'end');
    text.dispatchEvent(new Event('input', { bubbles: true }));
    show([]);
  }
  text.addEventListener('input', () => {
    clearTimeout(timer);
    isCurrent = false;
    const mine = ++turn;
    const [, sign, start] = word() ?? [];
    if (!start) return show([]);
    timer = setTimeout(() => find(sign, start).catch(() => []).then((found) => { if (mine === turn) show(word() ? found : []); }), pause);
  });
  text.addEventListener('keydown', (event) => {
    if (!offers.length || event.ctrlKey || event.metaKey || event.isComposing) return;
    const accept = (isCurrent || !pick) && (() => take(offers[at])); // suggestions for an earlier word may name someone else
    const act = { ArrowDown: () => choose(at + 1), ArrowUp: () => choose(at - 1), Enter: accept, Tab: accept, Escape: () => show([]) }[event.key];
    if (!act) return;
    event.preventDefault();
    event.stopImmediatePropagation();
    act();
  });
  text.addEventListener('blur', () => show([]));
  show([]);
}

// recipients returns the field that chooses who gets a direct message, starting with some account IDs.
// It calls changed after each change.
export function recipients(id, ids, changed) {
  const chips = el('span'), text = el('input', { id, name: 'to', role: 'combobox', placeholder: '@name', autocapitalize: 'none', spellcheck: 'false' });
  const node = el('div', { class: 'field chips' }, el('label', { for: id }, 'To'), chips, text);
  const draw = () => chips.replaceChildren(...ids.map(whoIs).map((u) => el('span', { class: 'chip' }, face(u), el('span', { class: 'person' }, byline(u)),
    tool('close', `Remove @${u.username}`, () => { set(ids.filter((other) => other !== u.id)); text.focus(); }))));
  function set(now) {
    ids = [...new Set(now)];
    draw();
    changed();
  }
  function add(user) {
    learn(user);
    set([...ids, user.id]);
  }
  // addTyped adds the accounts whose usernames were typed in full. Any other name stays in the field.
  async function addTyped() {
    const typed = text.value;
    (await Promise.all(typed.split(/,|\s(?=@)/).map((name) => name.trim()).filter(Boolean).map((name) => findUser(`@${name.replace(/^@/, '')}`).catch((error) => {
      throw error.status >= 400 && error.status < 429 ? new Problem(0, { field: 'to', detail: `There is no account ${name}` }) : error;
    })))).forEach(add);
    if (text.value === typed) takeOut(text, typed);
  }
  complete(text, (user) => { text.value = ''; add(user); });
  text.addEventListener('blur', () => { if (text.value && document.hasFocus()) addTyped().catch(() => {}); }); // sending reports it
  text.addEventListener('keydown', ({ key }) => {
    if (key === 'Enter') addTyped().catch((error) => say(error.text, true));
    if (key === 'Backspace' && !text.value) set(ids.slice(0, -1));
  });
  meet(ids).then(draw);
  return {
    node, set, ids: () => ids,
    // confirmed returns the recipients, or throws if there are none or a name is unknown.
    async confirmed() {
      if (text.value) await addTyped();
      if (!ids.length) throw new Problem(0, { field: 'to', detail: 'Choose who gets this message' });
      return ids;
    },
  };
}
