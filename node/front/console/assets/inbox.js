// Notifications and channels.

import { again, ago, ask, button, el, empty, form, icon, input, takeOut } from './dom.js';
import { call, get, meet, part, post, put, viewer, whoIs } from './api.js';
import { face, gist, person, rich } from './posts.js';
import { endless } from './feed.js';
import { notices } from './notices.js';
import { approval, friendship, people as accounts } from './people.js';

const did = {
  mention: 'mentioned you', reply: 'answered you', like: 'liked your post', repost: 'reposted your post',
  follow: 'follows you', follow_request: 'asks to follow you', friend_request: 'asks to be friends', friend_accept: 'is now your friend',
};
const signs = { mention: 'reply', reply: 'reply', like: 'like', repost: 'repost' };

function item(n) {
  const people = n.actors ?? [];
  const rest = n.count > people.length ? ` and ${n.count - people.length} more` : '';
  const target = n.post ? `#/post/${part(n.post.id)}` : `#/user/${part(people[0]?.id ?? '')}`;
  const node = el('li', { class: `item notice${n.read ? '' : ' unread'}`, 'data-id': n.id },
    el('span', { class: `sign ${n.kind}` }, icon(signs[n.kind] ?? 'user')),
    el('div', { class: 'grow' }, el('div', { class: 'row faces' }, people.map(face), el('span', { class: 'grow' }), el('span', { class: 'dim' }, ago(n.created_at))),
      people.map((u, i) => [i ? ', ' : '', person(u)]), `${rest} `, el('a', { href: target }, did[n.kind] ?? n.kind),
      n.post?.text && el('p', { class: 'dim text short', dir: 'auto' }, gist(n.post))));
  if (n.kind === 'friend_request') offer(node.lastChild, people[0], 'asked', friendship);
  if (n.kind === 'follow_request') offer(node.lastChild, people[0], 'follow_asked', approval);
  return node;
}

// offer adds the answers to a request that still waits for one.
async function offer(box, user, waits, buttons) {
  const { [waits]: asked } = await get(`/v1/users/${part(viewer().id)}/relations/${part(user.id)}`).catch(() => ({}));
  if (!asked) return;
  const answers = buttons(user, () => answers.remove());
  box.append(answers);
}

export function notifications() {
  const path = '/v1/notifications';
  const list = el('ul', { class: 'plain feed' });
  let newest;
  // Looking at them reads them; what was new stays marked until the page is left.
  async function read(items) {
    if (!items.length || items[0].id === newest || document.hidden) return;
    newest = items[0].id;
    await post(`${path}/read`, { up_to: newest });
    dispatchEvent(new Event('unread'));
  }
  async function show(items, cursor) {
    list.append(...items.map(item));
    if (!cursor) await read(items);
  }
  const { foot, loaded } = endless(path, list, 'Nothing yet. You are told here when somebody follows, mentions, answers, likes or reposts you.', show);
  async function refresh() {
    await loaded;
    const { items } = await get(path);
    if (!items.length || items[0].id === newest) return;
    // Similar ones are combined, and then have the id of the newest: those here may be in others now.
    const before = new Set([...list.querySelectorAll('.unread')].map((n) => n.dataset.id));
    for (const n of [...list.children]) if (n.dataset.id >= items.at(-1).id) n.remove();
    list.prepend(...items.map((n) => item(before.has(n.id) ? { ...n, read: false } : n)));
    foot.querySelector('.empty')?.remove();
    await read(items);
  }
  return { node: el('div', {}, el('h1', {}, 'Notifications'), notices(), el('section', { id: 'notifications', 'aria-label': 'Notifications' }, list, foot)), channels: [], onNotification: refresh, refresh };
}

const message = (m) => el('div', { class: 'row message', 'data-id': m.id }, face(whoIs(m.author)), el('div', { class: 'grow' }, el('div', {}, person(whoIs(m.author)), ' ', el('span', { class: 'dim' }, ago(m.created_at))), el('p', { class: 'text', dir: 'auto' }, rich(m.message))));

// members shows who is in a private channel, and lets its owner decide that.
function members({ name, owner }) {
  const path = `/v1/channels/${part(name)}`;
  const isMine = owner === viewer().id;
  const set = async (user, is) => { await put(`${path}/members/${part(user)}`, is); again(); };
  return el('details', { class: 'card', id: 'members' }, el('summary', {}, 'Members'),
    accounts(`${path}/members`, '', (u) => isMine && u.id !== owner && button('Remove', () => set(u.id, false))),
    el('div', { class: 'row answers' }, isMine && button('Add somebody', () => ask('Add', ({ user }) => set(`@${user.replace('@', '')}`), input('Username', 'user', {}, 'They read earlier messages, too'))),
      button(isMine ? 'Delete the channel' : 'Leave', async () => {
        if (isMine && !confirm('Delete this channel with its messages?')) return;
        await put(isMine ? path : `${path}/members/me`, false);
        location.replace('#/channel/lobby');
      }, { class: 'quiet danger' })));
}

const found = () => ask('Make a private channel', async (it) => { location.hash = `#/channel/${(await post('/v1/channels', it)).name}`; }, input('Title', 'title', { maxlength: 64 }, 'Only its members read and write it'));

export async function channel(name) {
  const { items: joined } = await get('/v1/channels').catch(() => ({ items: [] }));
  const it = joined.find((c) => c.name === name);
  const tabs = el('nav', { class: 'tabs', 'aria-label': 'Channels' }, [{ name: 'lobby', title: 'lobby' }, ...joined].map((c) => el('a', { href: `#/channel/${c.name}`, 'aria-current': c.name === name && 'page' }, c.title)), button('+ Private', found, { class: 'quiet' }));
  const open = el('input', { id: 'channel-name', required: true, maxlength: 64, value: it ? '' : name, pattern: '[A-Za-z0-9._\\-]+', title: 'Letters, digits, point, - and _' });
  const go = el('form', { class: 'row', 'aria-label': 'Open a channel' }, el('label', { for: open.id, class: 'visually-hidden' }, 'Channel'), open, el('button', { type: 'submit' }, 'Open'));
  go.addEventListener('submit', (event) => { event.preventDefault(); location.hash = `#/channel/${part(open.value.toLowerCase())}`; });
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
  if (!list.childElementCount) list.append(empty('Nothing was said here in the last 7 days. Say hello.'));
  const text = el('input', { id: 'message', name: 'message', dir: 'auto', required: true, maxlength: 4096, autocomplete: 'off' });
  const say = form({ class: 'row', 'aria-label': 'Say something' }, async () => {
    const sent = text.value;
    const said = await post('/v1/notifications', { channel: name, message: sent });
    takeOut(text, sent);
    if (said?.id) await add(said);
  }, el('label', { for: text.id, class: 'visually-hidden' }, 'Message'), text, el('button', { type: 'submit', class: 'main' }, 'Say'));
  const node = el('div', {}, el('div', { class: 'row title' }, el('h1', { class: 'grow' }, it?.title ?? `Channel ${name}`), go), tabs, it && members(it), list, say);
  return { node, channels: [`channel:${name}`], onMessage: (m) => { if (m.channel === name) add(m); }, refresh: load, shown: () => { list.scrollTop = list.scrollHeight; } };
}

export const unread = async () => (viewer() ? (await call('GET', '/v1/notifications/unread')).count : 0);
