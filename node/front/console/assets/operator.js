// The views for operators. They follow GET /v1/cluster/overview while the page is visible.
// Nothing here changes the cluster.

import { age, button, el, empty, field, form, icon, many, morph } from './dom.js';
import { asOperator, operatorToken } from './api.js';
import { called } from './copies.js';
import { overview } from './overview.js';
import { nodes, oneNode, pageOf } from './nodes.js';
import { partitions } from './partitions.js';
import { panel } from './charts.js';
import { explorer } from './explain.js';
import { community } from './insights.js';

const pace = 2000, patience = 10000; // milliseconds
const tabs = [['', 'Overview'], ['nodes', 'Nodes'], ['partitions', 'Partitions'], ['traffic', 'Traffic'], ['community', 'Community'], ['explain', 'Explorer']];

// views has the parts of each view, from top to bottom: a function is redrawn with each
// overview, and an object's show is called with it. A part's query adds parameters to the request.
const views = {
  '': overview,
  nodes: () => [nodes],
  node: oneNode,
  partitions,
  traffic: () => [panel()],
  community,
  explain: () => [{ node: explorer() }],
};

export function operator(view = '') {
  if (!operatorToken.get()) return { node: askForToken() };
  const [name, id] = view.split('/');
  const verdict = el('p', { id: 'verdict', role: 'status' });
  const lost = el('div', { id: 'lost-node', role: 'alert' });
  const body = el('div', { id: 'operator' });
  const node = el('div', {}, el('div', { class: 'row title' }, el('h1', { class: 'grow' }, 'Cluster'), verdict, button([icon('leave'), el('span', {}, 'Forget token')], () => operatorToken.set(''), { class: 'quiet forget', title: 'Forget token' })),
    el('nav', { class: 'tabs', 'aria-label': 'Cluster' }, tabs.map(([to, label]) => el('a', { href: `/cluster${to && '/'}${to}`, 'aria-current': to === name || (to === 'nodes' && id) ? 'page' : undefined }, label))), lost, body);
  return { node, close: follow((views[name] ?? overview)(id && decodeURIComponent(id)), { body, verdict, lost }) };
}

function askForToken() {
  const input = el('input', { id: 'operator-token', type: 'password', required: true, autocomplete: 'off' });
  return form({ class: 'card narrow', 'aria-label': 'Operator token' }, async () => {
    await asOperator('/v1/cluster/overview', input.value.trim());
    operatorToken.set(input.value.trim());
  }, el('h1', {}, 'Cluster'), el('p', {}, 'The operator dashboard shows nodes, load, problems and how to fix them.'),
  field('Operator token', input, 'Run “grapevine token” to print it. Your browser forgets it when you log in or out, or close the last tab of this site.'),
  el('button', { type: 'submit', class: 'main' }, 'Open dashboard'));
}

// follow keeps the parts of a view up to date, and returns a function that stops it.
function follow(parts, { body, verdict, lost }) {
  const drawn = parts.map((part) => (typeof part === 'function' ? el('div', {}) : part.node));
  body.replaceChildren(...drawn);
  if (typeof parts[0] === 'function') drawn[0].append(empty('Loading…'));
  const query = parts.find((part) => part.query)?.query;
  let timer, last, heard, closed = false;
  const draw = (o) => parts.forEach((part, i) => (typeof part === 'function' ? morph(drawn[i], el('div', {}, part(o))) : part.show?.(o)));
  async function round() {
    clearTimeout(timer);
    if (!document.hidden) {
      try {
        const o = await within(asOperator(`/v1/cluster/overview${query?.() ?? ''}`));
        if (closed) return;
        [last, heard] = [o, new Date()];
        judge(verdict, o);
        body.classList.remove('old');
        lost.replaceChildren();
        draw(o);
        age(body);
      } catch (error) {
        if (closed) return;
        if (error.status === 401) operatorToken.set('');
        else miss(error, last, heard, { body, verdict, lost });
      }
    }
    if (!closed) timer = setTimeout(round, query ? 5 * pace : pace);
  }
  parts.forEach((part) => part.begin?.(round));
  round();
  return () => {
    closed = true;
    clearTimeout(timer);
    parts.forEach((part) => part.close?.());
  };
}

// within fails if an answer takes too long, as from a node that is cut off from here.
const within = (answer) => Promise.race([answer, new Promise((_, fail) => { setTimeout(() => fail(new Error('The request timed out.')), patience); })]);

// miss marks the data as stale, and links to other nodes.
function miss(error, last, heard, { body, verdict, lost }) {
  setText(verdict, 'Unknown: no response', 'pill failing');
  body.classList.add('old');
  if (lost.childElementCount) return; // said already
  const others = (last?.nodes ?? []).filter((n) => n.health && !n.member.self && pageOf(n));
  lost.append(el('div', { class: 'card bad' }, el('p', {}, el('strong', {}, last ? `${called(last.nodes.find((n) => n.member.self))}, which serves this page, is not responding.` : 'This node is not responding.'),
    ` ${last ? `The data below is from ${heard.toLocaleTimeString()}.` : error.message} This page will reconnect automatically.`),
  others.length > 0 && el('p', {}, 'Open another node: ', others.map((n, i) => [i > 0 && ', ', el('a', { href: pageOf(n) }, called(n))]))));
}

// setText does not set unchanged text again, because a screen reader would repeat it.
function setText(node, text, kind) {
  if (node.textContent !== text) node.textContent = text;
  node.className = kind;
}

function judge(verdict, o) {
  const n = o.problems.length;
  setText(verdict, n ? `Unhealthy: ${many(n, 'problem')}` : 'Healthy', n ? 'pill failing' : 'pill ok');
}
