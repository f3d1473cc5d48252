// Each partition's replicas, inconsistent and incomplete ones first.

import { button, bytes, el, number, table } from './dom.js';
import { called } from './copies.js';

export function partitions() {
  let digest = false, all = false, again, summed;
  const view = (o) => {
    if (o.nodes.some((n) => n.held?.some((p) => p.digest))) summed = o; // stays until the next comparison
    return list(summed ?? o, all);
  };
  view.begin = (round) => { again = round; };
  view.query = () => {
    const wish = `?partitions=true${digest ? '&digest=true' : ''}`;
    digest = false;
    return wish;
  };
  const more = button('Show all partitions', () => {
    all = !all;
    more.textContent = all ? 'Show only problems' : 'Show all partitions';
    return again();
  }, { id: 'all' });
  const sumUp = button('Compare all rows', () => { digest = true; return again(); }, { id: 'sum-up' });
  return [view, { node: el('div', { class: 'row' }, more, sumUp) }];
}

function list(o, all) {
  const held = o.nodes.map((n) => new Map((n.held ?? []).map((p) => [p.id, p])));
  const rows = o.owners.map((owners, id) => {
    const copies = owners.map((n) => held[n].get(id)).filter(Boolean);
    const summed = copies.some((c) => c.digest), of = summed ? 'digest' : 'vector';
    const most = (figure) => Math.max(0, ...copies.map((c) => c[figure]));
    return { id, owners, summed, same: new Set(copies.map((c) => c[of])).size < 2, whole: copies.filter((c) => c.caught_up).length, digest: (copies[0]?.[of] ?? '–').slice(0, 12), rows: most('rows'), bytes: most('bytes'), log: most('log') };
  });
  const apart = rows.filter((r) => !r.same).length, behind = rows.filter((r) => r.whole < r.owners.length).length, summed = rows.some((r) => r.summed);
  const rank = (r) => (r.same ? 0 : -2) - (r.whole < r.owners.length ? 1 : 0);
  const shown = rows.filter((r) => all || rank(r) < 0).sort((a, b) => rank(a) - rank(b) || a.id - b.id);
  return el('section', { class: 'card' }, el('h2', {}, `${apart ? `${apart} of ${rows.length} partitions differ between reachable replicas` : 'All reachable replicas are in sync'}${summed ? ` (all rows compared at ${new Date(o.at).toLocaleTimeString()})` : ''}`),
    el('p', { class: 'dim' }, `${behind ? `${behind} partitions are under-replicated. ` : ''}${number(rows.reduce((n, r) => n + r.rows, 0))} rows, ${bytes(rows.reduce((n, r) => n + r.bytes, 0))}, in ${rows.length} partitions. Replicas are compared by version vector, and may differ briefly during writes. “Compare all rows” makes every node read all of its data.`),
    shown.length > 0 && table('Partitions', ['Partition', 'Replicas', 'State', 'Caught up', 'Digest', 'Rows', 'Bytes', 'Log'], shown.map((r) => [String(r.id), r.owners.map((n) => called(o.nodes[n])).join(', '),
      el('span', { class: r.same ? 'ok' : 'wrong' }, r.same ? 'in sync' : 'out of sync'), `${r.whole} of ${r.owners.length}`, r.digest, number(r.rows), bytes(r.bytes), number(r.log)])));
}
