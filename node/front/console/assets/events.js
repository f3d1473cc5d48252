// The cluster's event log.

import { ago, el } from './dom.js';
import { asOperator } from './api.js';
import { called } from './copies.js';

const alarming = ['down', 'split', 'problem'], pleasing = ['up', 'healed', 'solved', 'joined', 'started'];
const together = 60000; // milliseconds: the same, seen by several nodes

// gathered merges several nodes' reports of one event.
function gathered(events) {
  const out = [];
  for (const e of events) {
    const same = e.about !== e.node && out.find((g) => g.what === e.what && Date.parse(g.at) - Date.parse(e.at) < together);
    if (same) same.by.push(e.node);
    else out.push({ ...e, by: [e.node] });
  }
  return out;
}

// happened returns a list of the latest events that all nodes saw, or of all that one saw.
export function happened(only) {
  const list = el('ol', { class: 'plain events' });
  const node = el('section', { class: 'card', id: 'events' }, el('h2', {}, only ? 'Events on this node' : 'Recent events'), list);
  let events, overview, timer, closed = false;
  const names = (ids) => [...new Set(ids)].map((id) => called(overview.nodes.find((n) => n.member.id === id) ?? { member: { short: id.slice(-8) } })).join(', ');
  const text = (e) => (only || e.about !== e.node ? e.what : e.what.includes('this node') ? e.what.replace('this node', names([e.node])) : `${names([e.node])}: ${e.what}`);
  const draw = () => {
    if (!events || !overview) return;
    const shown = gathered(only ? events.filter((e) => e.node === only) : events).slice(0, only ? 200 : 12);
    list.replaceChildren(...(shown.length ? shown.map((e) => el('li', {}, ago(e.at), el('span', { class: `mark ${alarming.includes(e.kind) ? 'bad' : pleasing.includes(e.kind) ? 'good' : ''}`, 'aria-hidden': 'true' }),
      el('span', {}, text(e), !only && e.about !== e.node && el('span', { class: 'dim' }, ` (reported by ${names(e.by)})`)))) : [el('li', { class: 'dim' }, 'No events yet.')]));
  };
  async function round() {
    if (!document.hidden || !events) {
      const answer = await asOperator('/v1/cluster/events').catch(() => undefined); // the page says when its node does not answer
      if (closed) return;
      events = answer?.items ?? events;
      draw();
    }
    timer = setTimeout(round, 5000);
  }
  round();
  return {
    node,
    show(o) {
      const isFirst = !overview;
      overview = o;
      if (isFirst) draw();
    },
    close() {
      closed = true;
      clearTimeout(timer);
    },
  };
}
