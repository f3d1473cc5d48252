// A post's thread, likes, reposts and edit history.

import { ago, button, el, empty, icon } from './dom.js';
import { get, part, viewer } from './api.js';
import { arrange, meetAuthors, perform } from './posts.js';
import { prose } from './text.js';
import { people } from './people.js';

const deepest = 3; // levels of replies that are indented

export async function thread(id) {
  const path = `/v1/posts/${part(id)}/thread`;
  const above = el('div', { class: 'feed' }), focus = el('div', { class: 'feed' }), answers = el('div', { class: 'feed' });
  const foot = el('div', { class: 'foot' });
  let pages = 1;

  async function load() {
    const t = await get(`${path}?author_first=true&limit=50`);
    let next = t.next;
    const items = [...(t.items ?? [])];
    for (let i = 1; i < pages && next; i++) {
      const page = await get(`${path}?author_first=true&limit=50&cursor=${part(next)}`);
      items.push(...page.items);
      next = page.next;
    }
    await meetAuthors([...(t.ancestors ?? []), t.post, ...items]);
    const depth = new Map([[(t.post.reposted ?? t.post).id, 0]]);
    items.forEach((p) => depth.set(p.id, (depth.get(p.reply_to) ?? 0) + 1));
    arrange(above, t.ancestors ?? [], () => ({ depth: 0 }));
    arrange(focus, [t.post], () => ({ isFocus: true }));
    arrange(answers, items, (p) => ({ depth: Math.min(depth.get(p.id) - 1, deepest) }));
    foot.replaceChildren(next ? button('Load more', () => { pages++; return load(); }, { class: 'quiet' }) : items.length ? '' : empty('No replies yet.'));
    return t.post.reposted ?? t.post;
  }
  const chosen = await load();
  const reply = button(viewer() ? 'Write a reply' : 'Log in to reply', () => perform('reply', focus.firstChild), { class: 'card answer', id: 'answer' });
  async function refresh() {
    try {
      await load();
    } catch (error) {
      if (error.status !== 404) throw error;
      focus.replaceChildren(empty('This post is no longer available.'));
      reply.remove();
    }
  }
  const isOfIt = (p) => p.reply_to && document.querySelector(`#main [data-post="${CSS.escape(p.reply_to)}"]`);
  const take = (p) => { if (isOfIt(p)) refresh(); };
  return {
    node: el('div', { class: above.childElementCount ? 'thread' : '' }, el('div', { class: 'row title' }, history.length > 1 && button(icon('back'), () => history.back(), { class: 'quiet', 'aria-label': 'Back' }), el('h1', {}, 'Thread')), above, focus, reply, answers, foot),
    channels: [chosen.visibility === 'public' ? 'public' : 'home'],
    focus: above.childElementCount ? focus : undefined,
    onPost: take, onPosted: take, refresh,
  };
}

const who = (title, what) => (id) => el('div', {}, el('h1', {}, title), people(`/v1/posts/${part(id)}/${what}`, `No ${what} yet.`));
export const likes = who('Liked by', 'likes');
export const reposts = who('Reposted by', 'reposts');

export async function versions(id) {
  const [{ items }, { origin }] = await Promise.all([get(`/v1/posts/${part(id)}/history?limit=100`), get(`/v1/posts/${part(id)}`)]);
  return el('div', {}, el('h1', {}, 'Edit history'), el('ol', { class: 'plain feed' },
    items.map((v) => el('li', { class: 'item' }, el('span', { class: 'dim' }, ago(v.at)), prose({ class: 'text' }, { ...v, origin })))));
}
