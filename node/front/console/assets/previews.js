// Link previews. The server fetches the pages, so their sites do not see the reader's IP address.

import { el } from './dom.js';
import { get, part } from './api.js';

const asked = new Map(), known = new Map(); // by the address of the page
const maxAsked = 500;

const linkIn = (node) => node.querySelector('a[target]')?.href;

// preview returns what is known of the page behind the first link in a text.
export function preview(text) {
  const href = linkIn(text), p = known.get(href);
  return p && el('a', { class: 'preview', href, target: '_blank', rel: 'noopener noreferrer nofollow' },
    el('span', { class: 'dim', dir: 'auto' }, p.site), el('strong', { dir: 'auto' }, p.title), p.description && el('span', { class: 'dim short', dir: 'auto' }, p.description));
}

function ask(href, post) {
  if (asked.has(href)) return asked.get(href);
  if (asked.size === maxAsked) [asked, known].forEach((all) => all.clear());
  const answer = get(`/v1/posts/${part(post)}/preview`).then((p) => { if (p.title) known.set(href, p); }, () => {}); // a post does without it
  asked.set(href, answer);
  return answer;
}

// looker returns a function that asks for the preview of a post when the post comes into view, and
// then has it shown.
export function looker(show) {
  const near = new IntersectionObserver((all) => all.filter((e) => e.isIntersecting).forEach(async ({ target }) => {
    near.unobserve(target);
    const href = linkIn(target.querySelector('.text'));
    await ask(href, target.dataset.post);
    if (known.has(href)) show(target);
  }), { rootMargin: '300px' });
  return (node) => {
    const text = node.querySelector('.text');
    if (text && linkIn(text) && !known.has(linkIn(text))) near.observe(node);
  };
}
