// Link previews. The server fetches the pages, so their sites do not see the reader's IP address.

import { el } from './dom.js';
import { get, part } from './api.js';

const asked = new Map(), known = new Map(); // by the address of the page
const maxAsked = 500;

const linkIn = (node) => node.querySelector('a[target][href^=http]')?.href;
const mayHaveCard = (post) => !post.media?.length && !post.quote;

// linkCard shows a preview. Its image is a copy on this server.
export const linkCard = (p) => el('a', { class: 'preview', href: p.url, target: '_blank', rel: 'noopener noreferrer nofollow' },
  p.image && el('img', { src: p.image.url, alt: '', width: p.image.width, height: p.image.height, loading: 'lazy' }),
  el('span', { class: 'dim', dir: 'auto' }, p.site), el('strong', { dir: 'auto' }, p.title), p.description && el('span', { class: 'dim short', dir: 'auto' }, p.description));

// preview returns the card of a post whose text is shown, if it has one.
export function preview(post, text) {
  const p = post.card ?? (mayHaveCard(post) && known.get(linkIn(text)));
  return p && linkCard(p);
}

function ask(href, post) {
  if (asked.has(href)) return asked.get(href);
  if (asked.size === maxAsked) [asked, known].forEach((all) => all.clear());
  const answer = get(`/v1/posts/${part(post)}/preview`).then((p) => { if (p.title) known.set(href, p); }, () => {}); // a post does without it
  asked.set(href, answer);
  return answer;
}

// looker returns a function that asks for the preview of a post when the post comes into view, and
// then has it shown. This is for posts that arrived before their card, or are older than cards.
export function looker(show) {
  const near = new IntersectionObserver((all) => all.filter((e) => e.isIntersecting).forEach(async ({ target }) => {
    near.unobserve(target);
    const href = linkIn(target.querySelector('.text'));
    await ask(href, target.dataset.post);
    if (known.has(href)) show(target);
  }), { rootMargin: '300px' });
  return (node) => {
    const text = node.querySelector('.text'), post = node.post.reposted ?? node.post;
    if (!post.card && mayHaveCard(post) && text && linkIn(text) && !known.has(linkIn(text))) near.observe(node);
  };
}
