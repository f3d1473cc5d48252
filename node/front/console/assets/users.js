// How an account is shown: name, handle and avatar.

import { el } from './dom.js';
import { part } from './api.js';
import { emojify } from './emoji.js';

export const pictures = {
  areShown: () => localStorage.getItem('pictures') === 'all',
  show: (all) => (all ? localStorage.setItem('pictures', 'all') : localStorage.removeItem('pictures')),
};

// picture returns an image's URL if it may be loaded. Images on other sites reveal the reader's IP
// address, so they need consent.
export const picture = (address) => (/^\/(?![/\\])/.test(address) || (pictures.areShown() && address?.startsWith('https://')) ? address : undefined);

export const roles = { member: 'Member', moderator: 'Moderator', admin: 'Admin' };
export const standings = { silenced: 'Silenced', suspended: 'Suspended', pending: 'Awaiting approval' };

export const nameOf = (user) => user.display_name || user.username;

export function face(user) {
  const hue = [...user.id].reduce((h, c) => (h * 31 + c.charCodeAt(0)) % 8, 0);
  const src = picture(user.avatar);
  return el('span', { class: `face hue${hue}`, 'aria-hidden': 'true' }, [...nameOf(user)][0]?.toUpperCase() ?? '?',
    src && el('img', { src, alt: '', loading: 'lazy', onerror: ({ target }) => target.remove() }));
}

export const byline = (user) => [el('strong', { dir: 'auto' }, emojify(nameOf(user))), ' ', user.username && el('span', { class: 'dim', dir: 'ltr' }, `@${user.username}`)];

// person links to an account.
export const person = (user) => el('a', { class: 'person', href: `#/user/${part(user.id)}` }, byline(user));
