// Moving followers to this account, or away from it.

import { again, ask, button, el, form, input, submit, values } from './dom.js';
import { call, get, meet, part, post, viewer, whoIs } from './api.js';
import { person } from './users.js';

export async function moving() {
  const path = `/v1/users/${part(viewer().id)}`, { aliases = [], moved_to: to } = await get(path);
  const setAliases = (all) => call('PUT', `${path}/aliases`, { aliases: all }).then(again);
  await meet([to]);
  const address = (label, name) => input(label, name, { placeholder: '@ada@example.org', autocapitalize: 'none', dir: 'ltr' });
  return el('div', {}, el('h1', {}, 'Move account'),
    el('section', { class: 'card' }, el('h2', {}, 'Move here from another account'),
      el('p', {}, 'Add your old account as an alias. Then start the move on its server, and your followers follow you here. To bring your posts and follows, ', el('a', { href: '#/settings' }, 'import its files'), '.'),
      el('ul', { class: 'plain' }, aliases.map((uri) => el('li', { class: 'row beside setting' }, el('span', { class: 'grow text' }, uri), button('Remove', () => setAliases(aliases.filter((other) => other !== uri)))))),
      form({ id: 'alias', 'aria-label': 'Add alias' }, (f) => setAliases([...aliases, values(f).aliases]), address('Your old account', 'aliases'), submit('Add alias'))),
    el('section', { class: 'card', id: 'move' }, el('h2', {}, 'Move to another account'),
      to ? [el('p', {}, 'You have moved to ', person(whoIs(to)), '. This account takes no new followers.'), button('Cancel the move', () => call('DELETE', `${path}/move`).then(again))]
        : [el('p', {}, 'First add this account as an alias of the new one. Your followers then follow that instead, and cannot be moved back. Your posts stay here.'),
          button('Move followers', () => ask({ title: 'Move followers' }, (f) => post(`${path}/move`, f).then(again),
            address('Your new account', 'to'), input('Your password here', 'password', { type: 'password', autocomplete: 'current-password' })))]));
}
