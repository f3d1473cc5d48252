// What the moderators' pages are made of.

import { again, button, el, form, input, say, submit, values } from './dom.js';
import { meet, put } from './api.js';
import { endless } from './feed.js';

export const base = '/v1/moderation';

export function listed(path, nothing, draw) {
  const list = el('ul', { class: 'plain feed' });
  const { foot } = endless(`${base}/${path}`, list, nothing, async (items, _, { shards }) => {
    if (shards?.answered < shards?.asked) say('Some servers did not respond, so this list may be incomplete', true);
    await meet(items.flatMap((item) => [item.reporter, item.assignee]));
    list.append(...items.map((item) => el('li', { class: 'item' }, draw(item))));
  });
  return el('section', {}, list, foot);
}

export const removable = (path, label, what, more) => el('div', { class: 'row' }, el('div', { class: 'grow text' }, what), more, button(label, async () => { await put(`${base}/${path}`, false); again(); }));
export const card = (id, act, label, ...fields) => form({ class: 'card', id, 'aria-label': label }, async (f) => { await act(values(f)); again(); }, fields, submit(label));
export const count = (label, name, value, min, max, help) => input(label, name, { type: 'number', value, min, max }, help);
