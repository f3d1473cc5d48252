// The replication state of all partitions at a glance.

import { el, many, number } from './dom.js';

export const called = (n) => n.member.name || n.member.short;
// byName sorts nodes for tables. Others refer to nodes by their place in an overview.
export const byName = (nodes) => nodes.toSorted((a, b) => called(a).localeCompare(called(b), undefined, { numeric: true }));
export const isUp = (n) => Boolean(n.health);

// lacking returns for each partition the replicas that are not caught up, as indexes of nodes.
function lacking(o) {
  const lack = o.owners.map(() => []);
  for (const { partition, nodes } of o.lacking ?? []) lack[partition] = nodes;
  return lack;
}

// copies has a square for each partition, in the order of the ring. Only problems
// stand out.
export function copies(o) {
  const lack = lacking(o), names = (list) => list.map((i) => called(o.nodes[i])).join(', ');
  const coming = new Set(o.nodes.flatMap((n) => (n.health?.transfers ?? []).map((t) => t.partition)));
  const kinds = o.owners.map((owners, p) => (owners.length && lack[p].length === owners.length ? 'none' : lack[p].length ? 'few' : 'whole'));
  const count = (kind) => kinds.filter((k) => k === kind).length;
  const few = count('few'), none = count('none');
  const each = Math.min(...o.owners.map((owners) => owners.length));
  const sum = few + none === 0 ? `All ${number(kinds.length)} partitions have ${many(each, 'up-to-date replica')}.`
    : [none && `${many(none, 'partition')} without an up-to-date replica on any reachable node`, few && many(few, 'under-replicated partition')].filter(Boolean).join('; ');
  return el('section', { class: 'card', id: 'copies', 'aria-label': 'Replication' }, el('h2', {}, 'Replication'), el('p', { class: none ? 'wrong' : '' }, sum),
    el('div', { class: 'cells', role: 'img', 'aria-label': `One square per partition. ${sum}` }, kinds.map((kind, p) =>
      el('span', { class: `${kind}${coming.has(p) ? ' coming' : ''}`, title: `Partition ${p}: ${names(o.owners[p])}${lack[p].length ? `. Not up to date on ${names(lack[p])}` : ''}${coming.has(p) ? '. Transfer in progress' : ''}` }))),
    few + none + coming.size > 0 && el('p', { class: 'row now' }, [['whole', 'fully replicated'], ['few', 'under-replicated'], ['none', 'unavailable'], ['coming', 'transfer in progress']].map(([kind, label]) => el('span', { class: 'key' }, el('span', { class: `cell ${kind}`, 'aria-hidden': 'true' }), label))));
}
