// The viewer's job queues.

import { again, ago, ask, button, dialog, el, empty, fixedTime as time, input, many, morph, number, say, secret, table } from './dom.js';
import { call, get, part } from './api.js';
import { endless } from './feed.js';

const states = [['waiting', 'Waiting'], ['leased', 'Running'], ['done', 'Done'], ['dead', 'Dead']];
const into = (queue, state) => `#/jobs/${part(queue)}/${state}`;
const isOwn = (queue) => queue.startsWith('grapevine.'); // built-in queues
const pausedPill = (q) => q?.paused && el('span', { class: 'pill degraded' }, 'Paused');

function overview(queues) {
  if (!queues.length) return empty('No queues yet. A queue is created when you add its first job. See the ', el('a', { href: '/docs' }, 'API reference'), '.');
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

const failures = (errors) => errors && el('details', { class: 'failures' }, el('summary', {}, many(errors.length, 'failed attempt')),
  el('ul', {}, errors.map((e) => el('li', {}, `Attempt ${e.attempt}, `, time(e.at), ': ', el('span', { dir: 'auto' }, e.error)))));

// gone is called when the job has left the list.
function row(job, state, gone) {
  const path = `/v1/jobs/${part(job.id)}`;
  const act = (label, method, end) => button(label, async () => { await call(method, path + end); item.remove(); gone(); });
  const when = { waiting: ['due ', job.run_at], leased: ['leased until ', job.leased_until], done: ['finished ', job.finished_at], dead: ['failed ', job.finished_at] }[state];
  const item = el('li', { class: 'item', 'data-id': job.id }, el('div', { class: 'grow' },
    el('div', { class: 'row' }, el('code', { class: 'grow' }, job.id), state !== 'leased' && act(state === 'waiting' ? 'Run now' : 'Retry', 'POST', '/retry'), act('Delete', 'DELETE', '')),
    el('div', { class: 'dim' }, `${job.attempts ? `Attempt ${job.attempts} of ${job.max_attempts}` : 'Not started'}, ${when[0]}`, time(when[1])),
    job.error && el('p', { class: 'wrong', dir: 'auto' }, job.error), failures(job.errors), code('Payload', job.payload), code('Result', job.result)));
  return item;
}

async function retryDead(name) {
  let retried = 0;
  for (let next = ''; next !== undefined;) {
    const reply = await call('POST', `/v1/queues/${part(name)}/retry?after=${part(next)}`);
    retried += reply.retried;
    next = reply.next;
  }
  say(`${many(retried, 'job')} will be retried`);
  again();
}

// title returns a queue's heading, with the actions on the whole queue.
async function title(name, state) {
  const q = (await get('/v1/queues')).items.find((other) => other.name === name);
  const toggle = async () => { await call('POST', `/v1/queues/${part(name)}/${q.paused ? 'resume' : 'pause'}`); again(); };
  return el('div', { class: 'row title' }, el('h1', { class: 'grow' }, name), pausedPill(q),
    state === 'dead' && q?.dead > 0 && button('Retry all', () => retryDead(name), { id: 'retry-dead' }),
    q && !isOwn(name) && button(q.paused ? 'Resume' : 'Pause', toggle, { id: 'pause' }));
}

const tabs = (name, current) => el('nav', { class: 'tabs', 'aria-label': 'Jobs' }, el('a', { href: '#/jobs' }, 'All queues'),
  (isOwn(name) ? states : [...states, ['tokens', 'Worker tokens']]).map(([to, label]) => el('a', { href: into(name, to), 'aria-current': to === current ? 'page' : undefined }, label)));

export async function tokens(name) {
  const path = `/v1/queues/${part(name)}/tokens`;
  const list = el('div');
  const load = async () => {
    const { items } = await get(path);
    list.replaceChildren(items.length ? el('ul', { class: 'plain' }, items.map((t) => el('li', { class: 'item' },
      el('div', { class: 'grow' }, el('div', { dir: 'auto' }, t.description ?? t.id), el('div', { class: 'dim' }, 'created ', time(t.created_at))),
      button('Revoke', async () => { await call('DELETE', `${path}/${part(t.id)}`); await load(); })))) : empty('No worker tokens.'));
  };
  const create = () => ask({ title: 'Create token' }, async (body) => {
    const made = await call('POST', path, body);
    await load();
    dialog('New worker token', el('p', {}, 'Copy this token now. It will not be shown again.'), secret(made.token, { id: 'worker-token' }));
  }, input('Description', 'description', { maxlength: 100 }));
  const [head] = await Promise.all([title(name), load()]);
  return { channels: [], node: el('div', {}, head, tabs(name, 'tokens'),
    el('div', { class: 'row' }, el('p', { class: 'grow dim' }, 'A worker token can only process jobs in this queue.'), button('Create token', create, { id: 'new-token' })), list) };
}

export async function queue(name, state) {
  const head = await title(name, state);
  const path = `/v1/queues/${part(name)}/jobs?state=${state}`;
  const list = el('ul', { class: 'plain feed' });
  const fill = () => !list.childElementCount && more('');
  const { foot, more } = endless(path, list, 'No jobs.', (items) => list.append(...items.map((job) => row(job, state, gone))));

  // A job that is due now reappears in the list until a worker leases it.
  function gone() {
    fill();
    setTimeout(() => refresh().catch(() => {}), 1000); // the page refreshes again by itself
  }

  // refresh removes the jobs that changed state, if the rest fit on one page.
  async function refresh() {
    const rows = [...list.children];
    const { items, next } = await get(path);
    const left = next ? [] : rows.filter((r) => r.parentNode && !items.some((job) => job.id === r.dataset.id));
    left.forEach((r) => r.remove());
    if (left.length) await fill();
  }

  return { channels: [], node: el('div', {}, head, tabs(name, state), list, foot), refresh };
}
