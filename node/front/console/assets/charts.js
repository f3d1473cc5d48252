// Charts of the nodes' load history.

import uPlot from './uplot.js';
import { bytes, el, number } from './dom.js';
import { asOperator } from './api.js';
import { byName, called, isUp } from './copies.js';

const ms = (v) => `${number(v, v < 10 ? 2 : 0)} ms`;
export const plain = (v) => number(v, v < 10 ? 2 : 0);
const binary = Array.from({ length: 50 }, (_, i) => 2 ** i);

// figures has each metric's title, value format and grid steps.
const figures = {
  requests_per_s: ['Requests per second', plain],
  failed_per_s: ['Errors per second (5xx)', plain],
  p99_ms: ['Request latency, p99', ms],
  p50_ms: ['Request latency, median', ms],
  writes_per_s: ['Writes applied per second', plain],
  sync_p99_ms: ['Disk sync latency, p99', ms],
  waiting_changes: ['Fan-out and search backlog', plain],
  sent_bytes_per_s: ['Sent to other nodes per second', bytes, binary],
  cpu_cores: ['CPU cores in use', plain],
  memory_bytes: ['Memory', bytes, binary],
  disk_used_bytes: ['Disk used', bytes, binary],
  disk_free_bytes: ['Disk free', bytes, binary],
};
const spans = [['1h', 'Hour'], ['24h', 'Day'], ['7d', 'Week']];
const high = 150;

// colour resolves a variable for the current theme, which a canvas cannot do.
function colour(name) {
  const probe = document.body.appendChild(el('span', { hidden: true }));
  probe.style.color = `var(${name})`;
  const { color } = getComputedStyle(probe);
  probe.remove();
  return color;
}
const nodeColour = (index) => colour(`--c${index % 8}`);
const theme = () => colour('--ink');

const seconds = { '1h': 3600, '24h': 86400, '7d': 604800 };

// merge adds the steps of fresh to those that are known, and drops those that are too old.
function merge(known, fresh) {
  const first = Math.max(...fresh.nodes.map((n) => n.at.at(-1) ?? 0)) - seconds[fresh.span];
  return { ...fresh, nodes: fresh.nodes.map((n) => {
    const old = known.nodes.find((k) => k.node === n.node) ?? { at: [], figures: {} };
    const kept = old.at.map((_, i) => i).filter((i) => old.at[i] > first && !(old.at[i] >= n.at[0]));
    const join = (a, b) => [...kept.map((i) => a[i]), ...b];
    return { ...n, at: join(old.at, n.at), figures: Object.fromEntries(Object.keys(figures).map((name) => [name, join(old.figures[name] ?? [], n.figures[name] ?? [])])) };
  }) };
}

// series returns the times and, for each node, its values at them; null where there are none.
function series(history, name) {
  const all = history.nodes.flatMap((n) => n.at);
  const [from, to] = [Math.min(...all), Math.max(...all)];
  if (!history.step_s) return [history.nodes[0].at, ...history.nodes.map((n) => n.figures[name])]; // months differ in length
  const times = Array.from({ length: (to - from) / history.step_s + 1 }, (_, i) => from + i * history.step_s);
  return [times, ...history.nodes.map((n) => {
    const line = Array(times.length).fill(null);
    n.at.forEach((t, i) => { line[(t - from) / history.step_s] = n.figures[name]?.[i] ?? null; });
    return line;
  })];
}

// clock formats axis times in the reader's locale, with the precision of the grid.
function clock(_, ticks, axis, space, apart) {
  const form = apart >= 604800 ? { month: 'short', day: 'numeric' } : apart >= 86400 ? { weekday: 'short', day: 'numeric' } : { hour: '2-digit', minute: '2-digit', ...(apart < 60 && { second: '2-digit' }) };
  return ticks.map((t) => new Date(1000 * t).toLocaleString([], form));
}

function axes(format, round) {
  const lines = { stroke: () => colour('--dim'), grid: { stroke: () => colour('--line'), width: 1 }, ticks: { show: false }, font: '12px system-ui, sans-serif' };
  return [{ ...lines, space: 80, size: 30, values: clock }, { ...lines, size: 64, space: 32, values: (_, ticks) => ticks.map(format), ...(round && { incrs: round }) }];
}

// chart returns one chart, which is drawn by set.
export function chart(name, [title, format, round] = figures[name]) {
  const place = el('div', { class: 'plot', role: 'img', tabindex: '0', 'aria-label': `${title}: no data yet` });
  const now = el('p', { class: 'row now' });
  const node = el('figure', { class: 'card chart' }, el('figcaption', {}, el('strong', {}, title)), place, now);
  let plot, nodes = [], drawn = '';
  const tell = () => {
    const at = plot.cursor.idx ?? plot.data[0].length - 1;
    now.replaceChildren(el('span', { class: 'dim' }, plot.cursor.idx == null ? 'now' : new Date(1000 * plot.data[0][at]).toLocaleString([], { weekday: 'short', hour: '2-digit', minute: '2-digit' })),
      ...nodes.map(({ index, label, isUp: up }, i) => el('span', {}, el('span', { class: `swatch c${index % 8}`, 'aria-hidden': 'true' }), `${label} `, el('strong', {}, plot.data[i + 1][at] == null || (plot.cursor.idx == null && !up) ? '–' : format(plot.data[i + 1][at])))));
  };
  const fit = new ResizeObserver(() => plot?.setSize({ width: place.clientWidth, height: high }));
  place.addEventListener('keydown', (event) => {
    const step = { ArrowLeft: -1, ArrowRight: 1 }[event.key];
    if (!step || !plot) return;
    event.preventDefault();
    const at = Math.min(plot.data[0].length - 1, Math.max(0, (plot.cursor.idx ?? plot.data[0].length) + step));
    plot.setCursor({ left: plot.valToPos(plot.data[0][at], 'x'), top: high / 3 });
  });
  place.addEventListener('blur', () => plot?.setCursor({ left: -10, top: -10 }));
  return {
    node,
    set(history, shown) {
      nodes = shown;
      const data = series(history, name);
      const form = `${theme()} ${shown.map((n) => n.label)}`;
      if (form !== drawn) {
        plot?.destroy();
        plot = new uPlot({
          width: place.clientWidth || 300, height: high, padding: [8, 38, 0, 0], legend: { show: false }, axes: axes(format, round),
          scales: { y: { range: (_, low, top) => [0, top > 0 ? top * 1.1 : 1] } },
          cursor: { sync: { key: 'load' }, drag: { x: false, y: false }, y: false },
          series: [{}, ...shown.map(({ index, label }) => ({ label, stroke: nodeColour(index), width: 1.5, points: { show: false } }))],
          hooks: { setCursor: [() => tell()] },
        }, data, place);
        drawn = form;
        fit.observe(place);
      } else {
        plot.setData(data);
      }
      tell();
      place.ariaLabel = `${title}: ${shown.map(({ label }, i) => `${label} ${data[i + 1].at(-1) == null ? 'no data' : format(data[i + 1].at(-1))}`).join(', ')}. Use the arrow keys to move through time.`;
    },
    close() {
      fit.disconnect();
      plot?.destroy();
    },
  };
}

// panel returns charts of some figures, of one node or of all nodes. Its show is called with each
// overview, for the names and the colours of the nodes.
export function panel(names = Object.keys(figures), only = undefined) {
  const all = names.map((name) => chart(name));
  const choices = el('div', { class: 'row spans', role: 'group', 'aria-label': 'Time range' }, spans.map(([span, label]) => el('button', { type: 'button', onclick: () => choose(span) }, label)));
  const note = el('p', { class: 'dim' }, 'Loading…');
  const grid = el('div', { class: 'charts', hidden: true }, all.map((c) => c.node));
  const node = el('section', { 'aria-label': 'Load' }, el('div', { class: 'row' }, choices, note), grid);
  let span = sessionStorage.getItem('span') ?? '1h', history, overview, timer, turn = 0;
  const draw = () => {
    if (!history || !overview) return;
    const shown = byName(overview.nodes).map((n) => ({ id: n.member.id, label: called(n), index: overview.nodes.indexOf(n), isUp: isUp(n) })).filter((n) => !only || n.id === only);
    const of = shown.map((n) => history.nodes.find((h) => h.node === n.id) ?? { node: n.id, at: [], figures: {} });
    const some = of.some((n) => n.at.length);
    grid.hidden = !some;
    note.textContent = some ? '' : 'Collecting data. Charts appear within 30 seconds.';
    if (some) all.forEach((c) => c.set({ ...history, nodes: of }, shown));
  };
  async function round() {
    const mine = ++turn;
    clearTimeout(timer);
    let wait = 10000;
    try {
      const known = history?.span === span && Math.max(...history.nodes.map((n) => n.at.at(-1) ?? 0));
      const after = known ? `&after=${new Date(1000 * (known - 2 * history.step_s)).toISOString()}` : '';
      const fresh = document.hidden && history ? undefined : await asOperator(`/v1/cluster/history?span=${span}${after}`);
      if (mine !== turn) return;
      if (fresh) history = known ? merge(history, fresh) : fresh;
      draw();
    } catch (error) {
      if (mine !== turn) return;
      if (!history) note.textContent = error.message;
      wait = 2000;
    }
    timer = setTimeout(round, wait);
  }
  function choose(wanted) {
    span = wanted;
    sessionStorage.setItem('span', span);
    [...choices.children].forEach((b, i) => { b.ariaPressed = String(spans[i][0] === span); });
    round();
  }
  choose(span);
  return {
    node,
    show(o) {
      overview = o;
      draw();
    },
    close() {
      turn++;
      clearTimeout(timer);
      all.forEach((c) => c.close());
    },
  };
}
