// Paged lists with infinite scrolling and live updates.

import { button, el, empty, many } from './dom.js';
import { get, part } from './api.js';
import { acting, actions, card, change, meetAuthors } from './posts.js';

const withCursor = (url, cursor) => (cursor ? `${url}${url.includes('?') ? '&' : '?'}cursor=${part(cursor)}` : url);

// endless returns a list that loads further pages when its end comes near. show(items, cursor) adds the
// items of a page to the list.
export function endless(path, list, nothing, show) {
  const foot = el('div', { class: 'foot' }, empty('Loading…'));
  const near = new IntersectionObserver((seen) => { if (seen.at(-1).isIntersecting) foot.querySelector('button')?.click(); }, { rootMargin: '900px' });
  let following, loading; // the next page's cursor, and its request
  // next loads the next page, and returns whether there was one.
  const next = async () => Boolean(following) && (await (loading ??= more(following).finally(() => { loading = undefined; })), true);
  async function more(cursor) {
    try {
      const page = await get(withCursor(path, cursor));
      await show(page.items, cursor, page);
      following = page.next;
      if (page.next) foot.replaceChildren(button('Load more', next, { class: 'quiet' }));
      else foot.replaceChildren(list.childElementCount ? '' : nothing instanceof Node ? nothing : empty(nothing));
      near.unobserve(foot); // observing again checks the position again
      near.observe(foot);
    } catch (error) {
      near.unobserve(foot);
      foot.replaceChildren(empty(`${error.message} `, button('Try again', () => more(cursor), { class: 'quiet' })));
    }
  }
  return { foot, more, next, loaded: more('') };
}

const maxShown = 1000; // posts that a page keeps
const top = 80; // pixels: a reader who has scrolled less sees new posts at once

// feed returns a list of posts. Its add takes live posts; refresh brings what changed on the pages in
// view, and what is new.
export function feed(path, nothing, { isOrdered = true } = {}) {
  const list = el('div', { class: 'feed' });
  const marker = el('button', { type: 'button', class: 'main', hidden: true, onclick: () => { reveal(); scrollTo({ top: 0 }); } }, 'New posts');
  const waiting = new Map(); // new posts that the reader has not asked for yet
  let pages = []; // {cursor, ids}
  let isBehind = false; // there is more than a page of new posts
  const cardOf = (id) => list.querySelector(`:scope > [data-id="${CSS.escape(id)}"]`);
  const fresh = (posts) => posts.filter((p) => !waiting.has(p.id) && !cardOf(p.id));

  async function show(items, cursor) {
    const posts = items.map((item) => item.post ?? item);
    await meetAuthors(posts);
    pages.push({ cursor, ids: posts.map((p) => p.id) });
    list.append(...fresh(posts).map((p) => card(p)));
  }
  const { foot, more, next, loaded } = endless(path, list, nothing, show);

  function reveal() {
    const cards = [...waiting.values()].sort((a, b) => (a.id < b.id ? 1 : -1)).map((p) => card(p));
    cards.forEach((c) => c.classList.add('fresh'));
    waiting.clear();
    marker.hidden = true;
    if (isBehind) {
      isBehind = false;
      pages = [];
      list.replaceChildren();
      return more('');
    }
    if (cards.length) foot.querySelector('.empty')?.remove();
    list.prepend(...cards);
    while (list.childElementCount > maxShown) list.lastChild.remove();
  }

  async function add(...posts) {
    await meetAuthors(fresh(posts));
    fresh(posts).forEach((p) => waiting.set(p.id, p));
    if (waiting.size && list.isConnected && scrollY < top) return reveal();
    marker.textContent = isBehind ? 'New posts' : many(waiting.size, 'new post');
    marker.hidden = !waiting.size;
  }

  const isInView = ({ ids }) => ids.some((id) => {
    const box = cardOf(id)?.getBoundingClientRect();
    return box && box.bottom > 0 && box.top < innerHeight;
  });

  async function refresh() {
    await loaded;
    for (const page of pages.filter((p, i) => i === 0 || isInView(p))) {
      const before = actions;
      const read = await get(withCursor(path, page.cursor)), now = read.items.map((item) => item.post ?? item);
      await meetAuthors(now);
      if (acting || before !== actions) return; // the reader acted meanwhile, so this page may be stale
      const is = new Set(now.map((p) => p.id));
      if (isOrdered) {
        if (page === pages[0] && list.firstChild && now.length && fresh(now).length === now.length) isBehind = true;
        page.ids.filter((id) => !is.has(id) && id >= (now.at(-1)?.id ?? '')).forEach((id) => cardOf(id)?.remove());
        if (page === pages[0]) await add(...now.filter((p) => p.id > (page.ids[0] ?? '')));
      } else if (!page.cursor && !read.next) {
        page.ids.filter((id) => !is.has(id)).forEach((id) => cardOf(id)?.remove());
      }
      now.filter((p) => cardOf(p.id)).map((p) => p.reposted ?? p).forEach((p) => change(p.id, () => p));
      page.ids = now.map((p) => p.id);
    }
    if (!list.firstChild && !foot.textContent) { // the last one was deleted
      pages = [];
      await more('');
    }
  }
  return { node: el('section', { 'aria-label': 'Posts' }, el('div', { class: 'marker' }, marker), list, foot), list, next, add, refresh };
}
