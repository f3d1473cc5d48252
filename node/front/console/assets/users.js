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

// fullName adds the address of a remote account, whose name could be that of a member.
export const fullName = (user) => nameOf(user) + (user.origin ? ` (@${user.username})` : '');

export function face(user) {
  const hue = [...user.id].reduce((h, c) => (h * 31 + c.charCodeAt(0)) % 8, 0);
  const src = picture(user.avatar);
  return el('span', { class: `face hue${hue}`, 'aria-hidden': 'true' }, [...nameOf(user)][0]?.toUpperCase() ?? '?',
    src && el('img', { src, alt: '', loading: 'lazy', onerror: ({ target }) => target.remove() }));
}

export const shownName = (user) => emojify(nameOf(user), user.origin);
export const handle = (user) => user.username && el('span', { class: user.origin ? 'dim address' : 'dim', dir: 'ltr' }, `@${user.username}`);
export const byline = (user) => [el('strong', { dir: 'auto' }, shownName(user)), ' ', handle(user)];

// original links to a remote account or post on its own server.
export const original = ({ origin }, label = `View the original on ${origin && new URL(origin.url).host}`) => origin && el('a', { href: origin.url, target: '_blank', rel: 'noopener noreferrer nofollow' }, label);

// person links to an account.
export const person = (user) => el('a', { class: 'person', href: `#/user/${part(user.id)}` }, byline(user));
