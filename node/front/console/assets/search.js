// Search and trends.

import { button, el, empty, form, icon, many } from './dom.js';
import { canResolve, federation, get, part, resolve, viewer } from './api.js';
import { feed } from './feed.js';
import { people, suggestions, userItem } from './people.js';
import { card, meetAuthors } from './posts.js';
import { linkCard } from './previews.js';

const kinds = { posts: 'Posts', users: 'People', tags: 'Hashtags' };

export const tags = (items) => el('ul', { class: 'plain trends' }, items.map((t) => el('li', {}, el('a', { href: `#/tag/${part(t.tag)}`, dir: 'auto' }, `#${t.tag}`), ' ', el('span', { class: 'dim', dir: 'ltr' }, many(t.posts, 'post')))));

export function trends() {
  const box = el('section', { class: 'card' }, el('h2', {}, 'Trending hashtags'));
  get('/v1/trends/tags?limit=8').then(
    ({ items }) => box.append(items.length ? tags(items) : el('p', { class: 'dim' }, 'Nothing is trending right now.')),
    () => box.append(el('p', { class: 'dim' }, 'Could not load trends.')),
  );
  return box;
}

function trendingLinks() {
  const box = el('section', { class: 'card', id: 'links', hidden: true }, el('h2', {}, 'Trending links'));
  get('/v1/trends/links?limit=5').then(({ items }) => {
    box.hidden = !items.length;
    box.append(...items.flatMap((l) => [linkCard(l.card), el('a', { href: `#/search?${new URLSearchParams({ q: l.card.url, type: 'link' })}` }, many(l.posts, 'post'))]));
  }, () => {}); // the page does without them
  return box;
}

// explore is what the page shows before a search.
function explore() {
  const f = feed('/v1/trends/posts?limit=20', 'No posts are trending right now.', { isOrdered: false });
  return { node: el('div', {}, trends(), trendingLinks(), viewer() ? suggestions() : '', el('h2', {}, 'Trending posts'), f.node), refresh: f.refresh };
}

function found(q, type) {
  if (type === 'link') return feed(`/v1/timelines/link?url=${part(q)}`, 'No posts have this link.');
  const path = `/v1/search?${new URLSearchParams({ q, type })}`;
  if (type === 'posts') {
    const f = feed(path, 'No posts found. Try fewer or different words.', { isOrdered: false });
    return { node: f.node, refresh: f.refresh };
  }
  if (type === 'users') return { node: people(path, 'No people found.') };
  const box = el('section', { class: 'card' });
  get(path).then(({ items }) => box.append(items.length ? tags(items) : empty('No hashtags found.')), (error) => box.append(empty(error.message)));
  return { node: box };
}

// lookUp shows the account or post at an address or a URL. The ordinary results appear only if that fails.
function lookUp(q, results) {
  const box = el('div', { class: 'feed', id: 'resolved', role: 'status' });
  async function ask() {
    results.hidden = true;
    box.replaceChildren(empty('Asking the other server…'));
    try {
      const { user, post } = await resolve(q);
      if (post) await meetAuthors([post]);
      box.replaceChildren(post ? card(post) : el('div', { class: 'item' }, userItem(user)));
    } catch (error) {
      const why = { 404: 'No account or post was found at this address.', 503: 'The other server is not answering.' }[error.status];
      box.replaceChildren(empty(`${why ?? error.text} `, button('Try again', ask, { class: 'quiet' })));
      results.hidden = false;
    }
  }
  ask();
  return box;
}

export function search(query) {
  const words = new URLSearchParams(query);
  const q = words.get('q') ?? words.get('uri') ?? '', type = words.get('type') ?? 'posts'; // other servers send uri
  const input = el('input', { id: 'q', type: 'search', name: 'q', value: q, maxlength: 500, required: true, placeholder: 'Posts, people, tags', enterkeyhint: 'search' });
  const box = form({ role: 'search', class: 'row search', 'aria-label': 'Search' }, () => { location.hash = `#/search?${new URLSearchParams({ q: input.value, type })}`; },
    el('label', { class: 'visually-hidden', for: 'q' }, 'Search terms'), input, el('button', { type: 'submit', class: 'main', title: 'Search' }, icon('search'), el('span', { class: 'visually-hidden' }, 'Search')));
  const result = q ? found(q, type) : explore();
  const tabs = q && type !== 'link' && el('nav', { class: 'tabs', 'aria-label': 'Result type' }, Object.entries(kinds).map(([k, label]) => el('a', { href: `#/search?${new URLSearchParams({ q, type: k })}`, 'aria-current': k === type ? 'page' : undefined }, label)));
  const results = el('div', {}, tabs, el('div', { id: 'found' }, result.node));
  const remote = tabs && canResolve(q.trim()) ? lookUp(q.trim(), results)
    : !q && federation.get() && viewer() && el('p', { class: 'card dim' }, 'To find someone on another server, enter an address such as @ada@example.org, or the URL of a profile or post.');
  return { node: el('div', {}, el('h1', {}, 'Search'), box, remote, results), channels: [], refresh: result.refresh };
}
