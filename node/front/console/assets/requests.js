// The notification policy, and the requests of the accounts that it has filtered.

import { again, ago, button, choice, el, many, say } from './dom.js';
import { call, get, part, post } from './api.js';
import { endless } from './feed.js';
import { gist } from './text.js';
import { face, person } from './users.js';

const rules = {
  for_not_following: 'People I don’t follow',
  for_not_followers: 'People who have not followed me for three days',
  for_new_accounts: 'Accounts created in the last 30 days',
  for_private_mentions: 'Direct messages from strangers',
  for_limited_accounts: 'Accounts silenced by moderators',
};
const actions = { accept: 'Accept', filter: 'Filter', drop: 'Ignore' };

function policy(current) {
  const save = ({ target }) => call('PATCH', '/v1/notifications/policy', { [target.name]: target.value }).then(() => say('Changes saved'), (error) => say(error.message, true));
  return el('section', { class: 'card', id: 'policy', onchange: save }, el('h2', {}, 'Notifications from'),
    Object.entries(rules).map(([name, label]) => choice(label, name, actions, current[name])),
    el('p', { class: 'dim' }, 'Filtered notifications wait here until you accept their sender. Changes apply to later notifications.'));
}

function request({ id, from, count, last_post: last, updated_at: at }) {
  const path = `/v1/notifications/requests/${part(id)}`;
  return el('li', { class: 'item', 'data-id': id }, face(from),
    el('div', { class: 'grow' }, el('div', {}, person(from), ' ', el('span', { class: 'dim' }, `${many(count, 'post')} · `, ago(at))),
      el('p', { class: 'dim text short', dir: 'auto' }, el('a', { href: `#/post/${part(last.id)}` }, gist(last))),
      el('div', { class: 'row answers' }, button('Accept', () => post(`${path}/accept`).then(again), { class: 'main' }), button('Dismiss', () => call('DELETE', path).then(again)))));
}

export async function requests() {
  const current = await get('/v1/notifications/policy');
  const list = el('ul', { class: 'plain feed' });
  const { foot } = endless('/v1/notifications/requests', list, 'No requests.', (items) => list.append(...items.map(request)));
  return el('div', {}, el('h1', {}, 'Filtered notifications'), el('section', { id: 'requests', 'aria-label': 'Requests' }, list, foot), policy(current));
}
