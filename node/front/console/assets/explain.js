// The key explorer shows each replica's version of a user, post or relationship.

import { el, empty, field, form, table } from './dom.js';
import { asOperator, part } from './api.js';

export function explorer() {
  const input = el('input', { id: 'explain-id', name: 'id', required: true, maxlength: 128, spellcheck: 'false' });
  const send = el('button', { type: 'submit', class: 'main' }, 'Explain');
  const out = el('div', { id: 'explained', 'aria-live': 'polite' }, empty('Enter a user, a post or a relationship to see which replicas have it, which writes won, and why it may not be visible yet.'));
  return el('div', {}, form({ class: 'card', 'aria-label': 'Explain' }, async () => {
    out.replaceChildren(await asOperator(`/v1/cluster/explain/${part(input.value.trim())}`).then(explanation, (error) => el('p', { class: 'wrong', role: 'alert' }, error.message)));
  }, field('User, post or relationship', input, '@name, an ID, FOLLOWER:FOLLOWEE or POST:READER'), send), out);
}

const short = (ids) => ids.map((id) => id.slice(-8)).join(', ') || '–';

function explanation(e) {
  return el('div', {}, el('section', { class: 'card' }, el('h2', {}, `${e.id}: ${e.kind}`), el('ul', {}, e.verdict.map((v) => el('li', {}, v)))),
    e.places.map((p) => el('section', { class: 'card' }, el('h2', {}, `Partition ${p.partition}, slot ${p.slot}`),
      table(`Replicas of partition ${p.partition}`, ['Node', 'Role', 'Reachable', 'Caught up', 'Writes seen'], p.holders.map((h) => [short([h.node]), p.leader === h.node ? `${h.role}, leader` : h.role, h.answers ? 'yes' : h.error ?? 'no', h.caught_up ? 'yes' : 'no', String(h.writes)])))),
    e.rows.map((r) => el('section', { class: 'card' }, el('h2', {}, r.name), el('p', { class: 'dim' }, `${r.key} · ${r.exists ? 'exists' : 'does not exist'} · ${r.agreed ? 'replicas agree' : 'replicas differ'}`),
      table(`Writes to ${r.name}`, ['Write', 'Version', 'Time', 'Outcome', 'Reason', 'Present on', 'Missing on'], r.writes.map((w) => [w.what, el('code', {}, w.dot), new Date(w.time).toLocaleString(), w.outcome, w.why, short(w.has), short(w.lacks)])))));
}
