// Timelines and lists.

import { again, button, check, choice, el, empty, field, form, many, say, tabs as tabBar } from './dom.js';
import { call, federation, findUser, get, part, post, put, viewer } from './api.js';
import { announcements } from './announcements.js';
import { inlineComposer } from './composer.js';
import { feed } from './feed.js';
import { readMarker } from './markers.js';
import { notices } from './notices.js';
import { suggestions, userItem } from './people.js';

// A view has a DOM node, the channels to subscribe to, a handler for their posts, and refresh, which
// brings it up to date.
function timeline(title, path, channel, nothing, { tabs, start, above, action, isOrdered, hasMarker, has = () => false } = {}) {
  const f = feed(path, nothing, { isOrdered });
  const marker = hasMarker && readMarker(f);
  const onPosted = (p) => { if (has(p)) f.add(p); }; // before the stream brings it
  const write = start !== undefined && viewer() && inlineComposer({ start, done: onPosted });
  return { onPosted, onScroll: marker?.onScroll, node: el('div', {}, el('div', { class: 'row title' }, el('h1', { class: 'grow', dir: 'auto' }, title), action), tabs, above, write, marker?.node, f.node), channels: channel ? [channel] : [], onPost: f.add, refresh: f.refresh };
}

const tabs = (...links) => viewer() && tabBar('Timelines', links);
const shared = () => (federation.get() ? [['#/public', 'Local'], ['#/public/all', 'Federated']] : [['#/public', 'Public']]);
const mine = () => tabs(['#/home', 'Following'], ...shared(), ['#/mentions', 'Mentions'], ['#/tags', 'Hashtags']);

const isPublic = (p) => p.visibility === 'public';

export const home = () => timeline('Home', '/v1/timelines/home', 'home', el('div', {}, empty('Nothing here yet. Follow people or hashtags to see their posts.'), suggestions()), { tabs: mine(), above: [notices(), announcements({ unread: true })], start: '', hasMarker: true, has: () => true });
export function everybody(isAll) {
  const isLocal = federation.get() && !isAll;
  return timeline(shared().at(isAll ? -1 : 0)[1], `/v1/timelines/public${isLocal ? '?origin=local' : ''}`, isLocal ? 'public:local' : 'public', 'No public posts yet.',
    { tabs: mine() ?? (federation.get() && tabBar('Timelines', shared())), start: '', has: isPublic });
}
export const mentions = () => timeline('Mentions', '/v1/timelines/mentions', '', 'No mentions yet.', { tabs: mine() });
const kept = () => tabs(['#/bookmarks', 'Bookmarks'], ['#/likes', 'Likes']);
export const bookmarks = () => timeline('Bookmarks', '/v1/bookmarks?sort=saved', '', 'No bookmarks yet. Choose “Bookmark” in the menu of a post. Only you can see your bookmarks.', { tabs: kept(), isOrdered: false });
export const likes = () => timeline('Likes', '/v1/likes?sort=saved', '', 'No likes yet.', { tabs: kept(), isOrdered: false });

const followed = async () => (await get('/v1/followed-tags')).items.map((t) => t.tag);

function followButton(tag, is) {
  const label = () => (is ? 'Unfollow hashtag' : 'Follow hashtag');
  const b = button(label(), async () => {
    await put(`/v1/followed-tags/${part(tag)}`, !is);
    is = !is;
    b.textContent = label();
  }, { class: 'follow-tag' });
  return b;
}

export async function tagged(tag) {
  const isSame = (other) => other.localeCompare(tag, 'en', { sensitivity: 'accent' }) === 0;
  const action = viewer() && followButton(tag, (await followed()).some(isSame));
  return timeline(`#${tag}`, `/v1/timelines/tags/${part(tag)}`, `tag:${tag}`, `No posts with #${tag} yet.`, { action, start: `#${tag} `, has: (p) => isPublic(p) && p.tags?.some(isSame) });
}

export async function followedTags() {
  const tags = await followed();
  return el('div', {}, el('h1', {}, 'Followed hashtags'), mine(), tags.length
    ? el('ul', { class: 'plain feed' }, tags.map((tag) => el('li', { class: 'item row' }, el('a', { class: 'grow text', href: `#/tag/${part(tag)}`, dir: 'auto' }, `#${tag}`), followButton(tag, true))))
    : empty('You do not follow any hashtags. Open a hashtag and choose “Follow hashtag” to see its posts in your home timeline.'));
}

export async function lists() {
  const { items } = await get('/v1/lists?limit=100');
  const title = el('input', { id: 'list-title', name: 'title', maxlength: 100, required: true });
  const make = form({ class: 'card', 'aria-label': 'New list' }, async () => {
    const made = await post('/v1/lists', { title: title.value });
    location.hash = `#/list/${part(made.id)}`;
  }, field('New list', title, 'A list is a timeline of accounts that you choose. Only you can see it.'), el('button', { type: 'submit', class: 'main' }, 'Create list'));
  return el('div', {}, el('h1', {}, 'Lists'), items.length
    ? el('ul', { class: 'plain feed links' }, items.map((l) => el('li', {}, el('a', { href: `#/list/${part(l.id)}` }, l.title))))
    : '', make);
}

const repliesPolicies = { all: 'Anyone', followed: 'Accounts that you follow', list: 'Members of the list', none: 'No one else' };

export async function list(id) {
  const path = `/v1/lists/${part(id)}`;
  const [l, members] = await Promise.all([get(path), get(`${path}/members?limit=100`)]);
  const name = el('input', { id: 'list-add', name: 'user', required: true, maxlength: 320, placeholder: '@name' });
  const title = el('input', { id: 'list-title', name: 'title', required: true, maxlength: 100, value: l.title });
  const above = el('details', { class: 'card', open: !members.items.length }, el('summary', {}, `Edit list (${many(members.items.length, 'member')})`),
    el('ul', { class: 'plain' }, members.items.map((u) => el('li', { class: 'row beside item' }, userItem(u),
      button('Remove', async () => { await put(`${path}/members/${part(u.id)}`, false); again(); }, { class: 'quiet' })))),
    form({ 'aria-label': 'Add to list' }, async () => {
      await put(`${path}/members/${(await findUser(`@${name.value.replace(/^@/, '')}`)).id}`);
      say('Added');
      again();
    }, field('Add a member', name), el('button', { type: 'submit' }, 'Add')),
    form({ 'aria-label': 'List settings' }, async ({ elements }) => {
      await call('PATCH', path, { title: title.value, replies_policy: elements.replies_policy.value, exclusive: elements.exclusive.checked });
      again();
    }, field('Title', title), choice('Show replies to', 'replies_policy', repliesPolicies, l.replies_policy),
    check('Hide the members’ posts from Home', { name: 'exclusive', checked: l.exclusive }), el('button', { type: 'submit' }, 'Save')),
    button('Delete list', async () => {
      if (!confirm('Delete this list? You will still follow the same accounts.')) return;
      await call('DELETE', path);
      location.replace('#/lists');
    }, { class: 'quiet danger' }));
  return timeline(l.title, `/v1/timelines/lists/${part(id)}`, '', 'No posts here yet. Add accounts to the list.', { above });
}
