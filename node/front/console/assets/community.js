// The community's name, description, rules and contact.

import { again, area, check, editor, el } from './dom.js';
import { call, federation, get, isApart, meet, viewer, whoIs } from './api.js';
import { announcements } from './announcements.js';
import { rich } from './text.js';
import { person } from './users.js';

export let community = { name: 'Grapevine', description: '', rules: [], contact: '', settings: {} };

// isShutOut reports whether the reader is a visitor of a members-only community.
export const isShutOut = () => community.settings.members_only && !viewer();

// loadCommunity reads the community, and announces it if it is new or has changed.
export async function loadCommunity() {
  const now = await Promise.all([get('/v1/community'), get('/v1/moderation/settings')]).then(([c, settings]) => ({ ...c, settings }), () => community); // the page works without it
  const isNew = JSON.stringify(now) !== JSON.stringify(community);
  community = now;
  if (isNew) dispatchEvent(new Event('community'));
  const mode = now.settings.federation?.replace('off', '') ?? '';
  if (isNew && mode !== federation.get()) {
    federation.set(mode);
    again();
  }
  return community;
}

// serverDetails is whether the reader has asked to see the node's name and the cluster dashboard.
export const serverDetails = {
  areShown: () => !isApart && localStorage.getItem('server-details') === 'on',
  show(is) {
    if (is) localStorage.setItem('server-details', 'on');
    else localStorage.removeItem('server-details');
    dispatchEvent(new Event('details'));
  },
};

export const hero = (c) => el('section', { class: 'hero' }, c.picture && el('img', { class: 'cover-picture', src: c.picture.url, alt: c.picture.description ?? '' }),
  el('h1', { dir: 'auto' }, c.name), el('p', { class: 'text', dir: 'auto' }, c.description ? rich(c.description) : 'Share posts, follow people and join the conversation.'));

export const rules = (c) => c.rules.length > 0 && el('section', { class: 'card', id: 'community-rules' }, el('h2', {}, 'Rules'),
  el('ol', { class: 'rules' }, c.rules.map((rule) => el('li', { dir: 'auto' }, rule))));

// documents returns links to those of the terms and the privacy policy that exist. They open in
// another tab, so that a half-filled form stays as it is.
export const documents = (c) => [[c.has_terms, '/terms-of-service', 'Terms of service'], [c.has_privacy_policy, '/privacy-policy', 'Privacy policy']]
  .filter(([exists]) => exists).map(([, href, label]) => el('a', { href, target: '_blank' }, label));

// agreement is the line above the sign-up button.
export const agreement = (c) => documents(c).length > 0 && el('p', { class: 'row dim' }, 'Please read before you sign up:', documents(c));

// documentEditors returns the forms in which an admin writes the documents.
export const documentEditors = () => Promise.all(Object.entries({ terms: 'Terms of service', 'privacy-policy': 'Privacy policy' }).map(async ([id, label]) => {
  const path = `/v1/community/${id}`;
  return editor({ class: 'card', id, 'aria-label': label }, (f) => call('PUT', path, { text: f.elements.text.value }).then(loadCommunity),
    area(label, 'text', { value: (await get(path)).text }, 'Plain text that anyone can read. Leave it empty to have none.'));
}));

// summary is the community's card in the sidebar.
export const summary = (c) => el('section', { class: 'card summary' }, c.picture && el('img', { class: 'banner', src: c.picture.preview_url, alt: '' }),
  el('h2', { dir: 'auto' }, c.name), el('p', { class: 'dim short', dir: 'auto' }, c.description.split(/\n\s*\n/)[0]), el('a', { href: '#/about' }, c.rules.length ? 'About and rules' : 'About'));

export async function about() {
  const c = await loadCommunity();
  await meet([c.contact_user]);
  const contact = /^[^\s@]+@[^\s@]+$/.test(c.contact) ? el('a', { href: `mailto:${c.contact}` }, c.contact) : rich(c.contact);
  return el('div', {}, hero(c), announcements(), rules(c), documents(c).length > 0 && el('p', { class: 'card row' }, documents(c)),
    (c.contact || c.contact_user) && el('section', { class: 'card' }, el('h2', {}, 'Contact'), c.contact_user && el('p', {}, person(whoIs(c.contact_user))), el('p', { class: 'text' }, contact)),
    el('section', { class: 'card' }, el('h2', {}, 'Apps'), el('p', {}, 'You can use Mastodon apps with this community. When an app asks for a server, enter ', el('code', {}, location.host), '.'),
      el('p', {}, 'Developers can read the ', el('a', { href: '/docs' }, 'API reference'), '.')),
    !isApart && el('details', { class: 'card', id: 'server' }, el('summary', {}, 'Server details'),
      check('Show the node name and cluster link in the navigation', { id: 'server-details', checked: serverDetails.areShown(), onchange: ({ target }) => serverDetails.show(target.checked) }),
      el('p', {}, 'Operators can open the ', el('a', { href: '#/cluster' }, 'cluster dashboard'), '.')));
}
