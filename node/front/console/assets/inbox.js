// Notifications and channels.

import { again, ago, ask, button, el, empty, form, icon, input, many, takeOut } from './dom.js';
import { get, meet, part, post, put, viewer, whoIs } from './api.js';
import { counters } from './badges.js';
import { endless } from './feed.js';
import { notices } from './notices.js';
import { approval, friendship, people as accounts } from './people.js';
import { gist, rich } from './text.js';
import { face, fullName, handle, person, shownName } from './users.js';

// kinds has, for each kind of notification, its icon, its wording and its label in the settings.
export const kinds = {
  mention: ['reply', 'mentioned you', 'Mentions'],
  reply: ['reply', 'replied to your post', 'Replies'],
  direct: ['direct', 'sent you a direct message'], // a mention or reply whose post is direct
  like: ['like', 'liked your post', 'Likes'],
  repost: ['repost', 'reposted your post', 'Reposts'],
  quote: ['repost', 'quoted your post', 'Quotes'],
  poll: ['poll', 'A poll you voted in has ended', 'Poll results'],
  edit: ['write', 'edited a post you reposted', 'Edits of posts I reposted'],
  new_post: ['write', 'published a post', 'Posts of accounts I get notified about'],
  follow: ['user', 'followed you', 'New followers'],
  follow_request: ['user', 'requested to follow you', 'Follow requests'],
  friend_request: ['user', 'sent you a friend request', 'Friend requests'],
  friend_accept: ['user', 'accepted your friend request', 'New friends'],
  sign_up: ['user', 'signed up', 'Sign-ups, in apps'],
  report: ['shield', 'filed a report', 'Reports, in apps'],
  warning: ['shield', 'got a warning', 'Warnings from moderators, in apps'],
};
const kindOf = (n) => (n.post?.visibility === 'direct' && ['mention', 'reply'].includes(n.kind) ? 'direct' : n.kind);

// sentence says what happened, such as "Ada, Bo and 2 others followed you". It formats each actor with name, and the verb with link.
export function sentence(n, name = fullName, link = (text) => text) {
  const actors = n.actors ?? [], [, did] = kinds[kindOf(n)] ?? [];
  if (n.kind === 'poll') return [link(actors[0]?.id === viewer().id ? 'Your poll has ended' : did)];
  const all = [...actors.map(name), ...(n.count > actors.length ? [many(n.count - actors.length, 'other')] : [])];
  return [...(all.length ? all : ['Someone']).flatMap((who, i) => [i === 0 ? '' : i === all.length - 1 ? ' and ' : ', ', who]), ' ', link(did ?? n.kind.replaceAll('_', ' '))];
}

function item(n) {
  const people = n.actors ?? [], kind = kindOf(n);
  const href = kind === 'direct' ? `#/messages/post/${part(n.post.id)}` : n.post ? `#/post/${part(n.post.id)}` : `#/user/${part(people[0]?.id ?? '')}`;
  const name = (u) => el('a', { class: 'person', href: `#/user/${part(u.id)}`, title: `@${u.username}` }, el('strong', { dir: 'auto' }, shownName(u)), u.origin && [' ', handle(u)]);
  const node = el('li', { class: `item notice${n.read ? '' : ' unread'}`, 'data-id': n.id },
    el('span', { class: `sign ${kind}` }, icon(kinds[kind]?.[0] ?? 'bell')),
    el('div', { class: 'grow' }, el('div', { class: 'row faces' }, people.map(face), el('span', { class: 'grow' }), el('span', { class: 'dim' }, ago(n.created_at))),
      sentence(n, name, (text) => el('a', { href }, text)),
      n.post && el('p', { class: 'dim text short', dir: 'auto' }, gist(n.post))));
  if (n.kind === 'friend_request') offer(node.lastChild, people[0], 'asked', friendship);
  if (n.kind === 'follow_request') offer(node.lastChild, people[0], 'follow_asked', approval);
  return node;
}

// offer adds the buttons to accept or decline a request, if it is still pending.
async function offer(box, user, waits, buttons) {
  const { [waits]: asked } = await get(`/v1/users/${part(viewer().id)}/relations/${part(user.id)}`).catch(() => ({}));
  if (!asked) return;
  const answers = buttons(user, () => answers.remove());
  box.append(answers);
}

// filtered links to the notification policy and its requests, and says how many there are.
function filtered() {
  const link = el('a', { href: '#/notifications/requests' }, 'Filtered');
  get('/v1/notifications/requests').then(({ items, next }) => { if (items.length) link.append(` (${items.length}${next ? '+' : ''})`); }, () => {});
  return link;
}

export function notifications() {
  const path = '/v1/notifications';
  const list = el('ul', { class: 'plain feed' });
  let newest;
  // Viewing marks them as read. New ones stay highlighted until the reader leaves the page.
  async function read(items) {
    if (!items.length || items[0].id === newest || document.hidden) return;
    newest = items[0].id;
    await post(`${path}/read`, { up_to: newest });
    counters.notifications.refresh();
  }
  async function show(items, cursor) {
    list.append(...items.map(item));
    if (!cursor) await read(items);
  }
  const { foot, loaded } = endless(path, list, 'No notifications yet. Follows, mentions, replies, likes and reposts will appear here.', show);
  async function refresh() {
    await loaded;
    const { items } = await get(path);
    if (!items.length || items[0].id === newest) return;
    // A group has the id of its newest notification, so those shown may have moved into other groups.
    const before = new Set([...list.querySelectorAll('.unread')].map((n) => n.dataset.id));
    for (const n of [...list.children]) if (n.dataset.id >= items.at(-1).id) n.remove();
    list.prepend(...items.map((n) => item(before.has(n.id) ? { ...n, read: false } : n)));
    foot.querySelector('.empty')?.remove();
    await read(items);
  }
  return { node: el('div', {}, el('div', { class: 'row title' }, el('h1', { class: 'grow' }, 'Notifications'), filtered()), notices(), el('section', { id: 'notifications', 'aria-label': 'Notifications' }, list, foot)), channels: [], onNotification: refresh, refresh };
}

const message = (m) => el('div', { class: 'row message', 'data-id': m.id }, face(whoIs(m.author)), el('div', { class: 'grow' }, el('div', {}, person(whoIs(m.author)), ' ', el('span', { class: 'dim' }, ago(m.created_at))), el('p', { class: 'text', dir: 'auto' }, rich(m.message))));

// members shows who is in a private channel, and lets its owner change that.
function members({ name, owner }) {
  const path = `/v1/channels/${part(name)}`;
  const isMine = owner === viewer().id;
  const set = async (user, is) => { await put(`${path}/members/${part(user)}`, is); again(); };
  return el('details', { class: 'card', id: 'members' }, el('summary', {}, 'Members'),
    accounts(`${path}/members`, '', (u) => isMine && u.id !== owner && button('Remove', () => set(u.id, false))),
    el('div', { class: 'row answers' }, isMine && button('Add member', () => ask({ title: 'Add member' }, ({ user }) => set(`@${user.replace('@', '')}`), input('Username', 'user', {}, 'New members can read earlier messages.'))),
      button(isMine ? 'Delete channel' : 'Leave channel', async () => {
        if (isMine && !confirm('Delete this channel and all its messages?')) return;
        await put(isMine ? path : `${path}/members/me`, false);
        location.replace('#/channel/lobby');
      }, { class: 'quiet danger' })));
}

const found = () => ask({ title: 'New private channel', verb: 'Create channel' }, async (it) => { location.hash = `#/channel/${(await post('/v1/channels', it)).name}`; }, input('Title', 'title', { maxlength: 64 }, 'Only members can read and post in a private channel.'));

export async function channel(name) {
  const { items: joined } = await get('/v1/channels').catch(() => ({ items: [] }));
  const it = joined.find((c) => c.name === name);
  const tabs = el('nav', { class: 'tabs', 'aria-label': 'Channels' }, [{ name: 'lobby', title: 'lobby' }, ...joined].map((c) => el('a', { href: `#/channel/${c.name}`, 'aria-current': c.name === name && 'page' }, c.title)), button('New private channel', found, { class: 'quiet' }));
  const open = el('input', { id: 'channel-name', name: 'channel', required: true, maxlength: 64, value: it ? '' : name, pattern: '[A-Za-z0-9._\\-]+', title: 'Letters, numbers, dots, hyphens and underscores' });
  const go = form({ class: 'row', 'aria-label': 'Open a channel' }, () => { location.hash = `#/channel/${part(open.value.toLowerCase())}`; },
    el('label', { for: open.id, class: 'visually-hidden' }, 'Channel'), open, el('button', { type: 'submit' }, 'Open'));
  const list = el('div', { class: 'card messages', role: 'log', 'aria-label': `Messages in ${it?.title ?? name}`, tabindex: '0' });
  async function add(...messages) {
    await meet(messages.map((m) => m.author));
    const fresh = messages.filter((m) => !list.querySelector(`[data-id="${CSS.escape(m.id)}"]`));
    if (fresh.length) list.querySelector('.empty')?.remove();
    list.append(...fresh.map(message));
    list.scrollTop = list.scrollHeight;
  }
  const load = async () => add(...(await get(`/v1/channels/${part(name)}?limit=50`)).items.reverse());
  await load();
  if (!list.childElementCount) list.append(empty('No messages in the last 7 days.'));
  const text = el('input', { id: 'message', name: 'message', dir: 'auto', required: true, maxlength: 4096, placeholder: 'Message', autocomplete: 'off' });
  const say = form({ class: 'row', 'aria-label': 'Write a message' }, async () => {
    const sent = text.value;
    const said = await post('/v1/notifications', { channel: name, message: sent });
    takeOut(text, sent);
    if (said?.id) await add(said);
  }, el('label', { for: text.id, class: 'visually-hidden' }, 'Message'), text, el('button', { type: 'submit', class: 'main' }, 'Send'));
  const node = el('div', {}, el('div', { class: 'row title' }, el('h1', { class: 'grow' }, it?.title ?? `Channel ${name}`), go), tabs, it && members(it), list, say);
  return { node, channels: [`channel:${name}`], onMessage: (m) => { if (m.channel === name) add(m); }, refresh: load, shown: () => { list.scrollTop = list.scrollHeight; } };
}
