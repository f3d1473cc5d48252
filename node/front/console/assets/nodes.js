// The table of nodes, and each node's page.

import { bytes, el, empty, many, number, table } from './dom.js';
import { byName, called, isUp } from './copies.js';
import { happened } from './events.js';
import { panel } from './charts.js';

const isLocal = (host) => /^(localhost|127\.|\[?::1)/.test(host);

// pageOf returns the URL of a node's own console, or '' if it cannot be reached from here.
export function pageOf(n) {
  const address = n.settings?.admin || n.member.http;
  if (!address) return '';
  const url = new URL(address.includes('://') ? address : `http://${address}`);
  return isLocal(url.hostname) && !isLocal(location.hostname) ? '' : `${url.origin}/#/cluster`;
}

export const linkTo = (n) => el('a', { href: `/cluster/node/${encodeURIComponent(n.member.id)}`, title: n.member.id }, called(n));
export const two = (figure, note) => [figure, el('small', {}, note)];
const mean = (seconds, count) => (count ? `${number((1000 * seconds) / count, 2)} ms` : '–');
const percent = (share) => `${number(100 * share)} %`;

// estimated returns three cells: a node's request rate, its response time, and the use of
// its busiest resource.
function estimated(e, inFlight) {
  if (!e) return Array(3).fill('–');
  const names = { cpu: 'CPU', requests: 'request limit', disk: 'disk' };
  const all = Object.entries(names).map(([key, name]) => `${percent(1 - e.head_room[key])} of ${name}`).join(', ');
  return [two(`${number(e.requests_per_s, 1)} /s`, `${number(inFlight)} in flight`), two(`${number(e.response_ms, 1)} ms`, `queue ${number(e.queue_ms, 1)} ms`),
    el('span', { title: all }, two(percent(1 - e.head_room.least), `of ${names[e.head_room.limit]}`))];
}

const placeOf = (m) => (m.edge ? 'edge node' : m.ring_state || 'not in the ring');

export function nodes(o) {
  const rows = byName(o.nodes).map((n) => {
    const name = two(linkTo(n), n.member.self ? 'serves this page' : n.member.http || 'no HTTP address');
    const place = two(placeOf(n.member), n.member.zone || 'no zone');
    if (!isUp(n)) return [name, el('span', { class: 'pill failing' }, 'unreachable'), place, ...Array(9).fill('–')];
    const { load: l, health: h } = n;
    return [name, el('span', { class: `pill ${h.status}` }, h.status), place, two(number(h.partitions.caught_up), `of ${number(h.partitions.owned)}`), ...estimated(h.load, l.requests.in_flight),
      two(number(l.waiting.fanout_changes + l.waiting.search_changes), 'changes'), two(bytes(l.disk.used_bytes), `${bytes(l.disk.free_bytes)} free`), mean(l.disk.sync_s, l.disk.syncs),
      bytes(l.process.memory_bytes), two(`${number(h.stability.log_entries)} writes`, many(h.stability.marks, 'tombstone')), h.version];
  });
  return [el('section', { class: 'card' }, el('h2', {}, 'Nodes'), table('Nodes', ['Node', 'Health', 'Ring', 'Caught up', 'Requests', 'Latency', 'Load', 'Backlog', 'Disk', 'Mean sync', 'Memory', 'Log', 'Version'], rows)),
    el('section', { class: 'card' }, el('h2', {}, 'Round-trip times and clock offsets'), matrix(o)), hot(o)];
}

function matrix(o) {
  const to = (n, other) => {
    if (n === other) return '·';
    const link = n.links?.links.find((l) => l.to === other.member.id);
    if (!link) return '–';
    if (!link.answers) return el('span', { class: 'wrong', title: link.error ?? '' }, 'unreachable');
    return `${number(link.rtt_ms, 2)} ms${Math.abs(link.clock_offset_ms) > 50 ? `, clock ${number(link.clock_offset_ms)} ms` : ''}`;
  };
  const all = byName(o.nodes);
  return table('Round-trip times between nodes', ['From \\ to', ...all.map(called)], all.map((n) => [called(n), ...all.map((other) => to(n, other))]));
}

function hot(o) {
  const rows = o.nodes.filter(isUp).flatMap((n) => n.load.hot.keys.slice(0, 5).map((k) => [called(n), k.kind, el('code', {}, k.owner), number(k.partition), number(k.writes)]));
  return el('section', { class: 'card' }, el('h2', {}, 'Hot keys in the last minute'), rows.length ? table('Hot keys', ['Node', 'Kind', 'Owner', 'Partition', 'Writes'], rows) : el('p', { class: 'dim' }, 'No writes.'));
}

// oneNode shows one node's details, charts and events.
export const oneNode = (id) => [(o) => facts(o, id), panel(['requests_per_s', 'failed_per_s', 'p99_ms', 'cpu_cores', 'memory_bytes', 'disk_used_bytes'], id), happened(id)];

function uptime(seconds) {
  const [days, hours, minutes] = [seconds / 86400, (seconds / 3600) % 24, (seconds / 60) % 60].map(Math.floor);
  return days ? `${many(days, 'day')}, ${hours} h` : hours ? `${hours} h ${minutes} min` : `${minutes} min`;
}

function facts(o, id) {
  const n = o.nodes.find((x) => x.member.id === id);
  if (!n) return empty('No node has this ID. It may have left the cluster.');
  const { member: m, health: h, load: l } = n, page = pageOf(n);
  const rows = [
    ['Address', m.http || 'unknown', m.self ? 'serves this page' : page && el('a', { href: page }, 'Open its console')],
    ['Peer address', `${m.p2p || 'unknown'}, gossip ${m.gossip || 'unknown'}`],
    ['Ring', [placeOf(m), m.zone && `zone ${m.zone}`, !m.edge && `weight ${m.weight}`].filter(Boolean).join(', ')],
    h && ['Version', h.version], h && ['Uptime', uptime(h.uptime_s)],
    h && ['Partitions', `${number(h.partitions.caught_up)} of ${number(h.partitions.owned)} caught up`],
    l && ['Disk', `${bytes(l.disk.used_bytes)} used, ${bytes(l.disk.free_bytes)} free`],
    ['ID', el('code', {}, m.id)],
  ].filter(Boolean);
  return el('section', { class: 'card', id: 'facts' }, el('div', { class: 'row' }, el('h2', { class: 'grow' }, called(n)), el('span', { class: `pill ${h?.status ?? 'failing'}` }, h?.status ?? 'unreachable')),
    !h && el('p', { class: 'wrong' }, n.error), h?.problems.length > 0 && el('ul', {}, h.problems.map((p) => el('li', { class: 'wrong' }, p.what))),
    el('dl', { class: 'facts' }, rows.map(([what, value, more]) => el('div', {}, el('dt', {}, what), el('dd', {}, value, more && [' · ', more])))));
}
