// Conversations: direct messages, grouped by their participants.

import { ago, button, el, icon } from './dom.js';
import { get, part, post, viewer, whoIs } from './api.js';
import { counters } from './badges.js';
import { composer, writeMessage } from './composer.js';
import { endless } from './feed.js';
import { gallery } from './media.js';
import { meetAuthors } from './posts.js';
import { filteredBy, gist, namesOf, prose, readersOf, warning } from './text.js';
import { face, fullName } from './users.js';

const path = (id) => `/v1/conversations/${part(id)}`;

function item(c) {
  const last = c.last_post;
  return el('li', { class: `item notice${c.unread ? ' unread' : ''}`, 'data-id': c.id },
    el('span', { class: 'row faces' }, c.people.slice(0, 3).map(face)),
    el('a', { class: 'grow person', href: `#/messages/${part(c.id)}` }, el('span', { class: 'row beside' }, el('strong', { class: 'grow', dir: 'auto' }, c.people.map(fullName).join(', ')), el('span', { class: 'dim' }, ago(last.created_at))),
      el('span', { class: 'dim text short', dir: 'auto' }, last.author === viewer().id && 'You: ', gist(last))));
}

export function conversations() {
  const list = el('ul', { class: 'plain feed' });
  const { foot, loaded } = endless('/v1/conversations', list, 'No messages yet. Only its recipients can see a direct message.', (items) => list.append(...items.map(item)));
  async function refresh() {
    await loaded;
    const { items } = await get('/v1/conversations');
    const is = new Set(items.map((c) => c.id));
    for (const node of [...list.children]) if (is.has(node.dataset.id)) node.remove();
    list.prepend(...items.map(item));
    if (items.length) foot.querySelector('.empty')?.remove();
  }
  const start = button('New message', () => writeMessage(), { class: 'main' });
  return { node: el('div', {}, el('div', { class: 'row title' }, el('h1', { class: 'grow' }, 'Messages'), start), list, foot), channels: ['home'], onPost: refresh, onNotification: refresh, refresh };
}

function message(p) {
  const isMine = p.author === viewer().id, href = `#/post/${part(p.id)}`;
  const content = [p.text && prose({ class: 'text' }, { entities: [], ...p }), gallery(p.media), (p.poll || p.quote) && el('p', {}, el('a', { href }, p.poll ? 'View poll' : 'View quote'))];
  return el('div', { class: `said${isMine ? ' mine' : ''}`, 'data-id': p.id }, !isMine && face(whoIs(p.author)),
    el('div', {}, warning(p) || filteredBy(p, 'warn') ? el('details', {}, el('summary', { class: 'text', dir: 'auto' }, gist(p)), content) : content,
      el('span', { class: 'dim' }, !isMine && readersOf(p).length > 1 && `${namesOf([p.author])} · `, el('a', { class: 'dim', href }, ago(p.created_at)))));
}

// conversationOf opens the conversation that contains a direct message.
export async function conversationOf(id) {
  const [p, { items }] = await Promise.all([get(`/v1/posts/${part(id)}`), get('/v1/conversations?limit=100')]);
  const people = readersOf(p).sort().join();
  const found = items.find((c) => c.last_post.id === id || c.people.map((u) => u.id).sort().join() === people);
  location.replace(found ? `#/messages/${part(found.id)}` : `#/post/${part(id)}`);
  return el('p');
}

export async function conversation(id) {
  const list = el('div', { class: 'card messages', role: 'log', tabindex: '0', 'aria-label': 'Messages' });
  const earlier = el('div', { class: 'foot' });
  let newest;

  async function load(cursor) {
    const page = await get(`${path(id)}/posts?limit=50${cursor ? `&cursor=${part(cursor)}` : ''}`);
    await meetAuthors(page.items);
    const fresh = page.items.filter((p) => !list.querySelector(`[data-id="${CSS.escape(p.id)}"]`)).reverse();
    if (cursor) {
      const below = list.scrollHeight - list.scrollTop;
      earlier.after(...fresh.map(message));
      list.scrollTop = list.scrollHeight - below;
    } else {
      if (fresh.length) list.append(...fresh.map(message));
      if (fresh.length) list.scrollTop = list.scrollHeight;
      if (page.items[0] && page.items[0].id !== newest?.id && !document.hidden) await post(`${path(id)}/read`).then(counters.messages.refresh);
      newest = page.items[0] ?? newest;
    }
    if (cursor || !earlier.isConnected) {
      earlier.replaceChildren(page.next ? button('Load older messages', () => load(page.next), { class: 'quiet' }) : '');
      list.prepend(earlier);
    }
  }
  await load();
  if (!newest) return el('p', { class: 'empty' }, 'This conversation has no messages.');
  const refresh = () => load(), to = readersOf(newest).sort();
  return {
    node: el('div', { class: 'chat' }, el('div', { class: 'row beside title' }, el('a', { class: 'tool', href: '#/messages', 'aria-label': 'All messages' }, icon('back')), el('h1', { dir: 'auto' }, namesOf(to))),
      list, el('div', { class: 'card' }, composer({ id: 'message', to, chat: () => newest, done: refresh }))),
    channels: ['home'], onPost: refresh, onNotification: refresh, refresh, shown: () => { list.scrollTop = list.scrollHeight; },
  };
}
