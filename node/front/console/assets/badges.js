// The unread counts in the navigation.

import { el } from './dom.js';
import { get, viewer } from './api.js';

function counter(path, noun, applies = viewer) {
  const nodes = {}; // by place
  let asked = 0, answered = 0;
  const draw = (node) => {
    node.hidden = c.count === 0;
    node.textContent = c.count >= 100 ? '99+' : String(c.count);
    node.setAttribute('aria-label', `${c.count} ${noun}`);
    return node;
  };
  const c = {
    count: 0,
    // badge returns the element for one of the places that show the count.
    badge: (place) => draw(nodes[place] ??= el('span', { class: 'badge' })),
    async refresh() {
      const mine = ++asked;
      const { count } = applies() ? await get(path).catch(() => ({})) : { count: 0 }; // the next refresh retries
      if (count === undefined || mine < answered) return;
      [answered, c.count] = [mine, count];
      Object.values(nodes).forEach(draw);
      dispatchEvent(new Event('counted'));
    },
  };
  return c;
}

export const counters = {
  notifications: counter('/v1/notifications/unread', 'unread'),
  messages: counter('/v1/conversations/unread', 'unread'),
  moderation: counter('/v1/moderation/queue', 'open', () => ['admin', 'moderator'].includes(viewer()?.role)),
};

export const recount = () => Object.values(counters).forEach((c) => c.refresh());
