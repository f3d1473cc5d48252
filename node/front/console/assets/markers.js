// The read marker of the home timeline, which is shared with the account's other apps.

import { button, el, say } from './dom.js';
import { call, get } from './api.js';

const pause = 1000; // milliseconds on a post before it counts as read
const maxPages = 10; // loaded in search of the marker

// readMarker returns the parts of a view that draw a line in a feed where the reader left off, offer to
// jump there, and move the marker forward as newer posts come into view.
export function readMarker(f) {
  let left, saved, timer;
  const cards = () => [...f.list.children];
  const lastRead = () => cards().find((c) => c.dataset.id <= left);
  function drawLine() {
    const at = left && lastRead();
    f.list.querySelector('[data-read]')?.removeAttribute('data-read');
    if (at && at !== f.list.firstChild) at.dataset.read = '';
    node.hidden = !left || !f.list.firstChild || (Boolean(at) && cards().indexOf(at) < 4);
  }
  const node = el('p', { class: 'resume', hidden: true }, button('Jump to where you left off', async () => {
    for (let i = 0; i < maxPages && !lastRead() && await f.next(); i++);
    if (lastRead()) lastRead().scrollIntoView({ block: 'center' });
    else say('That post is too far back');
  }, { class: 'quiet' }));
  function save() {
    const id = cards().find((c) => c.getBoundingClientRect().bottom > 0)?.dataset.id;
    if (!f.list.isConnected || document.hidden || saved === undefined || !(id > saved)) return;
    saved = id;
    call('PUT', '/v1/markers/home', { last_read_id: id }).catch(() => {}); // the next post moves it again
  }
  function moved() {
    clearTimeout(timer);
    timer = setTimeout(save, pause);
  }
  const changed = () => { drawLine(); moved(); };
  new MutationObserver(changed).observe(f.list, { childList: true });
  get('/v1/markers').then(({ home }) => {
    left = saved = home?.last_read_id ?? '';
    changed();
  }, () => {}); // the timeline works without it
  return { node, onScroll: moved };
}
