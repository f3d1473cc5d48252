// The views for operators. They follow GET /v1/cluster/overview while the page is visible.
// Nothing here changes the cluster.

import { button, el, empty, field, guard, icon, many, morph } from './dom.js';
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

// views has the parts of each view, from top to bottom: a function draws anew with each
// overview, and an object is told of it. A part may have a query for what it needs besides.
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
  if (!operatorToken.get()) return askForToken();
  const [name, id] = view.split('/');
  const verdict = el('p', { id: 'verdict', role: 'status' });
  const lost = el('div', { id: 'lost-node', role: 'alert' });
  const body = el('div', { id: 'operator' });
  const node = el('div', {}, el('div', { class: 'row title' }, el('h1', { class: 'grow' }, 'Cluster'), verdict, button([icon('leave'), el('span', {}, 'Forget the token')], () => { operatorToken.set(''); dispatchEvent(new Event('hashchange')); }, { class: 'quiet forget', title: 'Forget the token' })),
    el('nav', { class: 'tabs', 'aria-label': 'Cluster' }, tabs.map(([to, label]) => el('a', { href: `#/cluster${to && '/'}${to}`, 'aria-current': to === name || (to === 'nodes' && id) ? 'page' : undefined }, label))), lost, body);
  return { node, channels: [], close: follow((views[name] ?? overview)(id && decodeURIComponent(id)), { body, verdict, lost }) };
}

function askForToken() {
  const input = el('input', { id: 'operator-token', type: 'password', required: true, autocomplete: 'off' });
  const wrong = el('p', { class: 'wrong', role: 'alert' });
  const send = el('button', { type: 'submit', class: 'main' }, 'Look into the cluster');
  const form = el('form', { class: 'card narrow', 'aria-label': 'Operator token' }, el('h1', {}, 'Cluster'),
    el('p', {}, 'For those who run it: the nodes, their load, what is wrong and what to do.'),
    field('Operator token', input, 'Printed by grapevine token. The tabs of this page share it, and it is gone when the last of them is closed.'), wrong, send);
  form.addEventListener('submit', guard(send, async () => {
    operatorToken.set(input.value.trim());
    try {
      await asOperator('/v1/cluster/overview');
      dispatchEvent(new Event('hashchange'));
    } catch (error) {
      operatorToken.set('');
      wrong.textContent = error.message;
    }
  }));
  return form;
}

// follow keeps the parts of a view up to date, and returns what ends that.
function follow(parts, { body, verdict, lost }) {
  const drawn = parts.map((part) => (typeof part === 'function' ? el('div', {}) : part.node));
  body.replaceChildren(...drawn);
  if (typeof parts[0] === 'function') drawn[0].append(empty('Asking all nodes…'));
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
      } catch (error) {
        if (closed) return;
        if (error.status === 401) operatorToken.set(''), dispatchEvent(new Event('hashchange'));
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
const within = (answer) => Promise.race([answer, new Promise((_, fail) => { setTimeout(() => fail(new Error('The node does not answer.')), patience); })]);

// miss says that nothing is known any more, and where else to look.
function miss(error, last, heard, { body, verdict, lost }) {
  setText(verdict, 'Not known: no answer', 'pill failing');
  body.classList.add('old');
  if (lost.childElementCount) return; // said already
  const others = (last?.nodes ?? []).filter((n) => n.health && !n.member.self && pageOf(n));
  lost.append(el('div', { class: 'card bad' }, el('p', {}, el('strong', {}, last ? `${called(last.nodes.find((n) => n.member.self))}, which serves this page, does not answer.` : 'This node does not answer.'),
    ` ${last ? `What is below was so at ${heard.toLocaleTimeString()}.` : error.message} The page goes on by itself when the node is back.`),
  others.length > 0 && el('p', {}, 'Look from another node: ', others.map((n, i) => [i > 0 && ', ', el('a', { href: pageOf(n) }, called(n))]))));
}

// setText does not set unchanged text again, because a screen reader would repeat it.
function setText(node, text, kind) {
  if (node.textContent !== text) node.textContent = text;
  node.className = kind;
}

function judge(verdict, o) {
  const n = o.problems.length;
  setText(verdict, n ? `Not well: ${many(n, 'problem')}` : 'All is well', n ? 'pill failing' : 'pill ok');
}
