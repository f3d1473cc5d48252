// The view behind /share, with which other sites and the phone's share sheet propose a post.

import { button, el } from './dom.js';
import { write } from './composer.js';

export function share() {
  const given = new URLSearchParams(location.hash.slice('#/share'.length));
  const start = ['title', 'text', 'url'].map((name) => given.get(name)).filter(Boolean).join('\n\n');
  const open = () => write('New post', { id: 'share', start, done: () => location.replace('#/home') });
  return { node: el('div', {}, el('h1', {}, 'Share'), el('p', { class: 'card text', dir: 'auto' }, start), button('New post', open, { class: 'main' })), shown: open };
}
