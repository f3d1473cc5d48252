// The viewer's queues of jobs, and what became of them.

import { again, ago, button, el, empty, many, morph, number, say, table } from './dom.js';
import { call, get, part } from './api.js';
import { endless } from './feed.js';

const states = [['waiting', 'Waiting'], ['leased', 'With a worker'], ['done', 'Done'], ['dead', 'Failed for good']];
const into = (queue, state) => `#/jobs/${part(queue)}/${state}`;
const pausedPill = (q) => q?.paused && el('span', { class: 'pill degraded' }, 'Paused');

function overview(queues) {
  if (!queues.length) return empty('No queues yet. A program of yours makes one when it adds a job; ', el('a', { href: '/docs' }, 'the API'), ' says how.');
  return table('Your queues', ['Queue', ...states.map(([, label]) => label), 'Oldest'], queues.map((q) => [
    el('span', {}, el('a', { href: into(q.name, 'waiting') }, q.name), ' ', pausedPill(q)),
    ...states.map(([state]) => (q[state] ? el('a', { href: into(q.name, state) }, number(q[state])) : '0')),
    q.oldest_seconds ? ago(Date.now() - q.oldest_seconds * 1000) : '–',
  ]));
}

export async function queues() {
  const load = async () => overview((await get('/v1/queues')).items);
  const body = el('div', { id: 'queues' }, await load());
  return {
    channels: [], node: el('div', {}, el('h1', {}, 'Jobs'), body),
    refresh: async () => morph(body, el('div', { id: 'queues' }, await load())),
  };
}

const code = (label, value) => value !== undefined && el('details', {}, el('summary', {}, label), el('pre', {}, JSON.stringify(value, null, 2)));

const time = (at) => el('time', { datetime: at, 'data-fixed': '' }, new Date(at).toLocaleString());
const failures = (errors) => errors && el('details', { class: 'failures' }, el('summary', {}, many(errors.length, 'failed attempt')),
  el('ul', {}, errors.map((e) => el('li', {}, `Attempt ${e.attempt}, `, time(e.at), ': ', el('span', { dir: 'auto' }, e.error)))));

// gone is called when the job has left the list.
function row(job, state, gone) {
  const path = `/v1/jobs/${part(job.id)}`;
  const act = (label, method, end) => button(label, async () => { await call(method, path + end); item.remove(); gone(); });
  const when = { waiting: ['due ', job.run_at], leased: ['leased until ', job.leased_until], done: ['done ', job.finished_at], dead: ['given up ', job.finished_at] }[state];
  const item = el('li', { class: 'item', 'data-id': job.id }, el('div', { class: 'grow' },
    el('div', { class: 'row' }, el('code', { class: 'grow' }, job.id), state !== 'leased' && act(state === 'waiting' ? 'Do it now' : 'Do it again', 'POST', '/retry'), act('Delete', 'DELETE', '')),
    el('div', { class: 'dim' }, `attempt ${job.attempts} of ${job.max_attempts}, ${when[0]}`, time(when[1])),
    job.queue === 'grapevine.posts' && el('p', { dir: 'auto' }, job.payload.text),
    job.error && el('p', { class: 'wrong', dir: 'auto' }, job.error), failures(job.errors), code('Payload', job.payload), code('Result', job.result)));
  return item;
}

async function retryDead(name) {
  let retried = 0;
  for (let next = ''; next !== undefined;) {
    const reply = await call('POST', `/v1/queues/${part(name)}/retry?cursor=${part(next)}`);
    retried += reply.retried;
    next = reply.next;
  }
  say(`${many(retried, 'job')} will be done again`);
  again();
}

// title names a queue, with what can be done to all of it. The cluster's own queues cannot be paused.
async function title(name, state) {
  const q = (await get('/v1/queues')).items.find((other) => other.name === name);
  const toggle = async () => { await call('POST', `/v1/queues/${part(name)}/${q.paused ? 'resume' : 'pause'}`); again(); };
  return el('div', { class: 'row title' }, el('h1', { class: 'grow' }, name), pausedPill(q),
    state === 'dead' && q?.dead > 0 && button('Do all again', () => retryDead(name), { id: 'retry-dead' }),
    q && !name.startsWith('grapevine.') && button(q.paused ? 'Resume' : 'Pause', toggle, { id: 'pause' }));
}

export async function queue(name, state) {
  const head = await title(name, state);
  const path = `/v1/queues/${part(name)}/jobs?state=${state}`;
  const list = el('ul', { class: 'plain feed' });
  const fill = () => !list.childElementCount && more('');
  const { foot, more } = endless(path, list, 'There are none.', (items) => list.append(...items.map((job) => row(job, state, gone))));

  // A job that was made due comes back with the list, until a worker has taken it.
  function gone() {
    fill();
    setTimeout(() => refresh().catch(() => {}), 1000); // the page refreshes again by itself
  }

  // refresh takes out the jobs that have moved on, if one page has all that are left.
  async function refresh() {
    const rows = [...list.children];
    const { items, next } = await get(path);
    const left = next ? [] : rows.filter((r) => r.parentNode && !items.some((job) => job.id === r.dataset.id));
    left.forEach((r) => r.remove());
    if (left.length) await fill();
  }

  const tabs = el('nav', { class: 'tabs', 'aria-label': 'Jobs' }, el('a', { href: '#/jobs' }, 'All queues'), states.map(([to, label]) => el('a', { href: into(name, to), 'aria-current': to === state ? 'page' : undefined }, label)));
  return { channels: [], node: el('div', {}, head, tabs, list, foot), refresh };
}
