// Timelines, and the lists that make timelines of their own.

import { again, button, el, empty, field, form, say } from './dom.js';
import { call, get, part, post, put, viewer } from './api.js';
import { composer } from './composer.js';
import { feed } from './feed.js';
import { notices } from './notices.js';
import { suggestions, userItem } from './people.js';

// A view has a DOM node, the channels to subscribe to, a handler for their posts, and refresh, which
// brings it up to date.
function timeline(title, path, channel, nothing, { tabs, start, above, has = () => false } = {}) {
  const f = feed(path, nothing);
  const onPosted = (p) => { if (has(p)) f.add(p); }; // before the stream brings it
  const write = start !== undefined && viewer() && el('div', { class: 'card wide-only' }, composer({ start, done: onPosted }));
  return { onPosted, node: el('div', {}, el('h1', {}, title), tabs, above, write, f.node), channels: channel ? [channel] : [], onPost: f.add, refresh: f.refresh };
}

const tabs = (...links) => viewer() && el('nav', { class: 'tabs', 'aria-label': 'Timelines' }, links.map(([href, label]) => el('a', { href, 'aria-current': location.hash === href ? 'page' : undefined }, label)));
const mine = () => tabs(['#/home', 'Following'], ['#/public', 'Everybody'], ['#/mentions', 'Mentions']);

const isPublic = (p) => p.visibility === 'public';

export const home = () => timeline('Home', '/v1/timelines/home', 'home', el('div', {}, empty('Nothing here yet. Follow somebody, and you read here what they write.'), suggestions()), { tabs: mine(), above: notices(), start: '', has: () => true });
export const everybody = () => timeline('Public', '/v1/timelines/public', 'public', 'Nobody has posted yet. Be the first.', { tabs: mine(), start: '', has: isPublic });
export const mentions = () => timeline('Mentions', '/v1/timelines/mentions', '', 'Nobody has mentioned you yet.', { tabs: mine() });
const kept = () => tabs(['#/bookmarks', 'Bookmarks'], ['#/likes', 'Likes']);
export const bookmarks = () => timeline('Bookmarks', '/v1/bookmarks', '', 'Bookmark a post in its menu. Only you see them.', { tabs: kept() });
export const likes = () => timeline('Likes', '/v1/likes', '', 'You have liked nothing yet.', { tabs: kept() });
export const tagged = (tag) => timeline(`#${tag}`, `/v1/timelines/tags/${part(tag)}`, `tag:${tag}`, `No post has #${tag} yet. Write one.`, { start: `#${tag} `, has: (p) => isPublic(p) && p.tags?.includes(tag.toLowerCase()) });

export async function lists() {
  const { items } = await get('/v1/lists?limit=100');
  const title = el('input', { id: 'list-title', name: 'title', maxlength: 100, required: true });
  const make = form({ class: 'card', 'aria-label': 'New list' }, async () => {
    const made = await post('/v1/lists', { title: title.value });
    location.hash = `#/list/${part(made.id)}`;
  }, field('New list', title, 'A timeline of accounts that you choose. Only you know of it.'), el('button', { type: 'submit', class: 'main' }, 'Make it'));
  return el('div', {}, el('h1', {}, 'Lists'), items.length
    ? el('ul', { class: 'plain feed links' }, items.map((l) => el('li', {}, el('a', { href: `#/list/${part(l.id)}` }, l.title))))
    : '', make);
}

export async function list(id) {
  const path = `/v1/lists/${part(id)}`;
  const [l, members] = await Promise.all([get(path), get(`${path}/members?limit=100`)]);
  const name = el('input', { id: 'list-add', required: true, maxlength: 64, placeholder: '@name' });
  const title = el('input', { id: 'list-title', name: 'title', required: true, maxlength: 100, value: l.title });
  const above = el('details', { class: 'card', open: !members.items.length }, el('summary', {}, `${members.items.length} in this list`),
    el('ul', { class: 'plain' }, members.items.map((u) => el('li', { class: 'row beside item' }, userItem(u),
      button('Take out', async () => { await put(`${path}/members/${part(u.id)}`, false); again(); }, { class: 'quiet' })))),
    form({ 'aria-label': 'Add to the list' }, async () => {
      await put(`${path}/members/${part(`@${name.value.replace(/^@/, '')}`)}`);
      say('Added');
      again();
    }, field('Add somebody', name), el('button', { type: 'submit' }, 'Add')),
    form({ 'aria-label': 'Rename the list' }, async () => {
      await call('PATCH', path, { title: title.value });
      again();
    }, field('Title', title), el('button', { type: 'submit' }, 'Rename')),
    button('Delete the list', async () => {
      if (!confirm('Delete this list? The accounts in it stay as they are.')) return;
      await call('DELETE', path);
      location.replace('#/lists');
    }, { class: 'quiet danger' }));
  return timeline(l.title, `/v1/timelines/lists/${part(id)}`, '', 'No posts here yet. Add accounts to the list.', { above });
}
