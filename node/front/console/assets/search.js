// Search, and what there is to discover.

import { el, empty, icon, many } from './dom.js';
import { get, part, viewer } from './api.js';
import { feed } from './feed.js';
import { people, suggestions } from './people.js';

const kinds = { posts: 'Posts', users: 'People', tags: 'Hashtags' };

export const tags = (items) => el('ul', { class: 'plain trends' }, items.map((t) => el('li', {}, el('a', { href: `#/tag/${part(t.tag)}`, dir: 'auto' }, `#${t.tag}`), ' ', el('span', { class: 'dim', dir: 'ltr' }, many(t.posts, 'post')))));

export function trends() {
  const box = el('section', { class: 'card' }, el('h2', {}, 'Trends'));
  get('/v1/trends/tags?limit=8').then(
    ({ items }) => box.append(items.length ? tags(items) : el('p', { class: 'dim' }, 'No hashtag trends yet. Write #something.')),
    () => box.append(el('p', { class: 'dim' }, 'Trends cannot be read now.')),
  );
  return box;
}

function found(q, type) {
  const path = `/v1/search?${new URLSearchParams({ q, type })}`;
  if (type === 'posts') {
    const f = feed(path, 'No post has these words. Try fewer, or another form of them.', { isOrdered: false });
    return { node: f.node, refresh: f.refresh };
  }
  if (type === 'users') return { node: people(path, 'Nobody has such a name.') };
  const box = el('section', { class: 'card' });
  get(path).then(({ items }) => box.append(items.length ? tags(items) : empty('No hashtag begins so.')), (error) => box.append(empty(error.message)));
  return { node: box };
}

export function search(query) {
  const words = new URLSearchParams(query);
  const q = words.get('q') ?? '', type = words.get('type') ?? 'posts';
  const input = el('input', { id: 'q', type: 'search', value: q, maxlength: 500, required: true, placeholder: 'Words, names or hashtags', enterkeyhint: 'search' });
  const box = el('form', { role: 'search', class: 'row search' }, el('label', { class: 'visually-hidden', for: 'q' }, 'Search for'), input, el('button', { type: 'submit', class: 'main', title: 'Search' }, icon('search'), el('span', { class: 'visually-hidden' }, 'Search')));
  box.addEventListener('submit', (event) => {
    event.preventDefault();
    location.hash = `#/search?${new URLSearchParams({ q: input.value, type })}`;
  });
  const result = q ? found(q, type) : { node: el('div', {}, trends(), viewer() ? suggestions() : '') };
  const tabs = q && el('nav', { class: 'tabs', 'aria-label': 'Kind' }, Object.entries(kinds).map(([k, label]) => el('a', { href: `#/search?${new URLSearchParams({ q, type: k })}`, 'aria-current': k === type ? 'page' : undefined }, label)));
  return { node: el('div', {}, el('h1', {}, 'Search'), box, tabs, el('div', { id: 'found' }, result.node)), channels: [], refresh: result.refresh };
}
