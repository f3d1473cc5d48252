// The domains that the viewer blocks.

import { again, button, el, empty, form, input, submit, values } from './dom.js';
import { get, part, put } from './api.js';

const path = '/v1/users/me/blocked-domains';

export const setBlocked = (domain, on) => put(`${path}/${part(domain.trim())}`, on);

export async function blockedDomains() {
  const { items } = await get(path);
  return el('div', {}, el('h1', {}, 'Blocked domains'),
    form({ class: 'card', id: 'block-domain', 'aria-label': 'Block domain' }, (f) => setBlocked(values(f).domain, true).then(again),
      input('Domain', 'domain', { autocapitalize: 'none' }, 'You see nothing from its accounts, and your follows there end in both directions.'), submit('Block domain')),
    items.length ? el('ul', { class: 'plain feed' }, items.map(({ domain }) => el('li', { class: 'item row' }, el('span', { class: 'grow text' }, domain), button('Unblock', () => setBlocked(domain, false).then(again)))))
      : empty('You have not blocked any domain.'));
}
