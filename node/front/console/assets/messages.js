// Conversations: direct messages, grouped by their participants.

import { again, ago, button, el, form, icon, takeOut } from './dom.js';
import { get, newKey, part, post, viewer, whoIs } from './api.js';
import { counters } from './badges.js';
import { write } from './composer.js';
import { endless } from './feed.js';
import { gallery } from './media.js';
import { meetAuthors } from './posts.js';
import { filteredBy, gist, readersOf, rich, warning } from './text.js';
import { face, nameOf } from './users.js';

const path = (id) => `/v1/conversations/${part(id)}`;
const others = (c) => c.people.map(nameOf).join(', ');

function item(c) {
  const last = c.last_post;
  return el('li', { class: `item notice${c.unread ? ' unread' : ''}`, 'data-id': c.id },
    el('span', { class: 'row faces' }, c.people.slice(0, 3).map(face)),
    el('a', { class: 'grow person', href: `#/messages/${part(c.id)}` }, el('span', { class: 'row beside' }, el('strong', { class: 'grow', dir: 'auto' }, others(c)), el('span', { class: 'dim' }, ago(last.created_at))),
      el('span', { class: 'dim text short', dir: 'auto' }, last.author === viewer().id && 'You: ', gist(last))));
}

export function conversations() {
  const list = el('ul', { class: 'plain feed' });
  const { foot, loaded } = endless('/v1/conversations', list, 'No messages yet. Only the people you mention can see a direct message.', (items) => list.append(...items.map(item)));
  async function refresh() {
    await loaded;
    const { items } = await get('/v1/conversations');
    const is = new Set(items.map((c) => c.id));
    for (const node of [...list.children]) if (is.has(node.dataset.id)) node.remove();
    list.prepend(...items.map(item));
    if (items.length) foot.querySelector('.empty')?.remove();
  }
  const start = button('New message', () => write('New message', { id: 'new', start: '@', audience: 'direct', done: again }));
  return { node: el('div', {}, el('div', { class: 'row title' }, el('h1', { class: 'grow' }, 'Messages'), start), list, foot), channels: ['home'], onPost: refresh, onNotification: refresh, refresh };
}

const message = (p, ofMany) => el('div', { class: `said${p.author === viewer().id ? ' mine' : ''}`, 'data-id': p.id },
  p.author !== viewer().id && face(whoIs(p.author)),
  el('div', {}, warning(p) || filteredBy(p, 'warn') ? el('p', { class: 'text', dir: 'auto' }, el('a', { href: `#/post/${part(p.id)}` }, gist(p))) : [p.text && el('p', { class: 'text', dir: 'auto' }, rich(p.text, p.entities ?? [])), gallery(p.media)],
    el('span', { class: 'dim' }, ofMany && p.author !== viewer().id && `${nameOf(whoIs(p.author))} · `, el('a', { class: 'dim', href: `#/post/${part(p.id)}` }, ago(p.created_at)))));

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
  const it = (await get('/v1/conversations?limit=100')).items.find((c) => c.id === id);
  let newest, key = newKey();

  async function load(cursor) {
    const page = await get(`${path(id)}/posts?limit=50${cursor ? `&cursor=${part(cursor)}` : ''}`);
    await meetAuthors(page.items);
    const draw = (p) => message(p, it?.people.length > 1);
    const fresh = page.items.filter((p) => !list.querySelector(`[data-id="${CSS.escape(p.id)}"]`)).reverse();
    if (cursor) {
      const below = list.scrollHeight - list.scrollTop;
      earlier.after(...fresh.map(draw));
      list.scrollTop = list.scrollHeight - below;
    } else {
      if (fresh.length) list.append(...fresh.map(draw));
      if (fresh.length) list.scrollTop = list.scrollHeight;
      if (page.items[0] && page.items[0].id !== newest?.id && !document.hidden) await post(`${path(id)}/read`).then(counters.messages.refresh);
      newest = page.items[0];
    }
    if (cursor || !earlier.isConnected) {
      earlier.replaceChildren(page.next ? button('Load older messages', () => load(page.next), { class: 'quiet' }) : '');
      list.prepend(earlier);
    }
  }
  await load();
  const text = el('textarea', { id: 'message', name: 'text', dir: 'auto', rows: 1, required: true, maxlength: 5000, 'aria-label': 'Message', placeholder: 'Message', oninput: () => { key = newKey(); } });
  const say = form({ class: 'row say', 'aria-label': 'Write a message' }, async () => {
    const sent = text.value;
    await post('/v1/posts', { text: sent, reply_to: newest.id, visibility: 'direct', to: readersOf(newest) }, key);
    takeOut(text, sent);
    await load();
  }, text, el('button', { type: 'submit', class: 'main' }, 'Send'));
  text.addEventListener('keydown', (event) => {
    if (event.key !== 'Enter' || event.shiftKey || event.isComposing) return;
    event.preventDefault();
    say.requestSubmit();
  });
  const refresh = () => load();
  return {
    node: el('div', {}, el('div', { class: 'row title' }, el('a', { class: 'button quiet', href: '#/messages', 'aria-label': 'All messages' }, icon('back')), el('h1', { dir: 'auto' }, it ? others(it) : 'Conversation')), list, say),
    channels: ['home'], onPost: refresh, onNotification: refresh, refresh, shown: () => { list.scrollTop = list.scrollHeight; },
  };
}
