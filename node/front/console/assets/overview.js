// The cluster overview: problems, load and nodes.

import { bytes, commands, el, many, number, table } from './dom.js';
import { byName, called, copies, isUp } from './copies.js';
import { happened } from './events.js';
import { linkTo } from './nodes.js';
import { panel } from './charts.js';

export const overview = () => [now, panel(['requests_per_s', 'failed_per_s', 'p99_ms']), details, happened()];

const now = (o) => [problemList(o), tiles(o), machines(o)];
const details = (o) => [adviceList(o), copies(o), transfers(o), restarts(o)];

const tile = (label, value, note) => el('div', { class: 'tile' }, el('span', { class: 'dim' }, label), el('strong', {}, value), note && el('span', { class: 'dim' }, note));
const answering = (o) => o.nodes.filter(isUp);
const time = (ms) => (ms > 0 ? `${number(ms, 1)} ms` : '–'); // without requests there is none
const sum = (list, of) => list.reduce((total, x) => total + (of(x) || 0), 0);

function tiles(o) {
  const up = answering(o), measured = up.filter((n) => n.rates);
  const slowest = measured.toSorted((a, b) => b.rates.p99_ms - a.rates.p99_ms)[0];
  const fullest = up.toSorted((a, b) => a.load.disk.free_bytes - b.load.disk.free_bytes)[0];
  const rate = (of, digits) => (slowest ? number(sum(measured, of), digits) : '…');
  return el('div', { class: 'tiles' },
    tile('Nodes', `${up.length} of ${o.nodes.length}`, 'responding'),
    tile('Requests', rate((n) => n.rates.requests_per_s, 1), 'per second'),
    tile('Errors', rate((n) => n.rates.failed_per_s, 2), 'per second'),
    tile('p99 latency', slowest ? time(slowest.rates.p99_ms) : '…', slowest?.rates.p99_ms > 0 && up.length > 1 && `on ${called(slowest)}, the slowest node`),
    tile('Disk', bytes(sum(up, (n) => n.load.disk.used_bytes)), fullest && `${bytes(fullest.load.disk.free_bytes)} free${up.length > 1 ? ` on ${called(fullest)}` : ''}`),
    tile('Backlog', number(sum(up, (n) => n.load.waiting.fanout_changes + n.load.waiting.search_changes)), 'changes to fan out and index'));
}

const findingCard = (p, tone) => el('article', { class: `card ${tone}` },
  el('h2', {}, el('span', { class: `pill ${p.severity}` }, p.severity), ` ${p.what}`),
  p.cause && el('p', {}, el('strong', {}, 'Last error: '), el('code', {}, p.cause)),
  p.follows && el('ul', {}, p.follows.map((f) => el('li', {}, `Effect: ${f}`))),
  el('p', {}, el('strong', {}, 'How to fix: '), commands(p.do)));

function adviceList(o) {
  return o.advice && el('section', { 'aria-label': 'Advice', id: 'advice' }, o.advice.map((p) => findingCard(p, '')));
}

function problemList(o) {
  if (o.well) return el('p', { class: 'card good' }, 'All nodes are up and report no problems.');
  return el('section', { 'aria-label': 'Problems', id: 'problems' }, o.problems.map((p) => findingCard(p, 'bad')));
}

// machines lists the nodes with what differs between them.
function machines(o) {
  const rows = byName(o.nodes).map((n) => {
    const place = o.ring.members.find((m) => m.id === n.member.id);
    const name = el('span', { class: 'row beside' }, el('span', { class: `swatch c${o.nodes.indexOf(n) % 8}`, 'aria-hidden': 'true' }), linkTo(n));
    const owns = n.member.edge ? 'edge node' : place ? `${number(place.owned)} of ${number(o.ring.partitions)}` : '–';
    if (!isUp(n)) return [name, el('span', { class: 'pill failing' }, 'unreachable'), owns, '–', '–', '–', '–'];
    const { disk } = n.load, { rates } = n;
    return [name, el('span', { class: `pill ${n.health.status}` }, n.health.status), owns,
      rates ? number(rates.requests_per_s, 1) : '…', rates ? number(rates.failed_per_s, 2) : '…', rates ? time(rates.p99_ms) : '…',
      el('span', { class: 'row beside' }, el('meter', { min: 0, max: 1, high: 0.85, low: 0.85, optimum: 0, value: disk.used_bytes / (disk.used_bytes + disk.free_bytes || 1), 'aria-label': `Disk of ${called(n)}` }), bytes(disk.used_bytes))];
  });
  return el('section', { class: 'card', id: 'machines' }, el('h2', {}, 'Nodes'), table('Nodes', ['Node', 'Health', 'Partitions', 'Requests/s', 'Errors/s', 'p99 latency', 'Disk'], rows));
}

function restarts(o) {
  return el('section', { class: 'card', id: 'restarts' }, el('h2', {}, o.safe_to_restart_next ? 'Safe to restart the next node' : 'Not safe to restart a node'),
    o.why_not.length > 0 && el('ul', {}, o.why_not.map((why) => el('li', {}, why))),
    o.notes.map((n) => el('p', { class: 'dim' }, n)));
}

function transfers(o) {
  const rows = answering(o).flatMap((n) => {
    const c = n.health.partitions;
    return [c.coming > 0 && [called(n), 'Taking over partitions', el('progress', { value: c.coming_caught_up, max: c.coming, 'aria-label': `${c.coming_caught_up} of ${c.coming}` }), `${c.coming_caught_up} of ${c.coming} partitions`],
      ...n.health.transfers.map((t) => [called(n), `Copying partition ${t.partition} from ${called(o.nodes.find((m) => m.member.id === t.from) ?? { member: { short: t.from.slice(-8) } })}`, '', `${number(t.rows)} rows, ${bytes(t.bytes)}`]),
      n.health.kept.hints > 0 && [called(n), 'Holding hinted writes for offline replicas', '', `${many(n.health.kept.hints, 'partition')}, ${bytes(n.health.kept.hint_bytes)}`],
      n.health.kept.moved > 0 && [called(n), 'Keeping data of moved partitions', '', `${many(n.health.kept.moved, 'partition')}, ${bytes(n.health.kept.moved_bytes)}`]].filter(Boolean);
  });
  if (!rows.length && !o.under_way.length) return el('p', { class: 'dim' }, 'No transfers in progress.');
  return el('section', { class: 'card' }, el('h2', {}, 'Transfers'),
    o.under_way.length > 0 && el('ul', {}, o.under_way.map((text) => el('li', {}, text))),
    rows.length > 0 && table('Transfers', ['Node', 'Activity', 'Progress', 'Size'], rows));
}
