// The viewer's queues of jobs, and what became of them.

import { ago, button, el, empty, morph, number, table } from './dom.js';
import { call, get, part } from './api.js';
import { endless } from './feed.js';

const states = [['waiting', 'Waiting'], ['leased', 'With a worker'], ['done', 'Done'], ['dead', 'Failed for good']];
const into = (queue, state) => `#/jobs/${part(queue)}/${state}`;

function overview(queues) {
  if (!queues.length) return empty('No queues yet. A program of yours makes one when it adds a job; ', el('a', { href: '/docs' }, 'the API'), ' says how.');
  return table('Your queues', ['Queue', ...states.map(([, label]) => label), 'Oldest'], queues.map((q) => [
    el('a', { href: into(q.name, 'waiting') }, q.name),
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

// gone is called when the job has left the list.
function row(job, state, gone) {
  const path = `/v1/jobs/${part(job.id)}`;
  const act = (label, method, end) => button(label, async () => { await call(method, path + end); item.remove(); gone(); });
  const when = { waiting: ['due ', job.run_at], leased: ['leased until ', job.leased_until], done: ['done ', job.finished_at], dead: ['given up ', job.finished_at] }[state];
  const item = el('li', { class: 'item', 'data-id': job.id }, el('div', { class: 'grow' },
    el('div', { class: 'row' }, el('code', { class: 'grow' }, job.id), state !== 'leased' && act(state === 'waiting' ? 'Do it now' : 'Do it again', 'POST', '/retry'), act('Delete', 'DELETE', '')),
    el('div', { class: 'dim' }, `attempt ${job.attempts} of ${job.max_attempts}, ${when[0]}`, el('time', { datetime: when[1], 'data-fixed': '' }, new Date(when[1]).toLocaleString())),
    job.queue === 'grapevine.posts' && el('p', { dir: 'auto' }, job.payload.text),
    job.error && el('p', { class: 'wrong', dir: 'auto' }, job.error), code('Payload', job.payload), code('Result', job.result)));
  return item;
}

export function queue(name, state) {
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
  return { channels: [], node: el('div', {}, el('h1', {}, name), tabs, list, foot), refresh };
}
