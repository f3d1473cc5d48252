// The viewer's queues of jobs, and what became of them.

import { again, ago, ask, button, dialog, el, empty, input, many, morph, number, say, table } from './dom.js';
import { call, get, part } from './api.js';
import { endless } from './feed.js';

const states = [['waiting', 'Waiting'], ['leased', 'With a worker'], ['done', 'Done'], ['dead', 'Failed for good']];
const into = (queue, state) => `#/jobs/${part(queue)}/${state}`;
const isOwn = (queue) => queue.startsWith('grapevine.'); // the cluster works on these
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
    const reply = await call('POST', `/v1/queues/${part(name)}/retry?after=${part(next)}`);
    retried += reply.retried;
    next = reply.next;
  }
  say(`${many(retried, 'job')} will be done again`);
  again();
}

// title names a queue, with what can be done to all of it.
async function title(name, state) {
  const q = (await get('/v1/queues')).items.find((other) => other.name === name);
  const toggle = async () => { await call('POST', `/v1/queues/${part(name)}/${q.paused ? 'resume' : 'pause'}`); again(); };
  return el('div', { class: 'row title' }, el('h1', { class: 'grow' }, name), pausedPill(q),
    state === 'dead' && q?.dead > 0 && button('Do all again', () => retryDead(name), { id: 'retry-dead' }),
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
      button('Revoke', async () => { await call('DELETE', `${path}/${part(t.id)}`); await load(); })))) : empty('There are none.'));
  };
  const create = () => ask('Create a token', async (body) => {
    const made = await call('POST', path, body);
    await load();
    dialog('The new token', el('p', {}, 'Copy it now: it is not shown again.'), el('pre', { id: 'worker-token', tabindex: 0 }, made.token));
  }, input('Who gets it', 'description', { maxlength: 100 }));
  const [head] = await Promise.all([title(name), load()]);
  return { channels: [], node: el('div', {}, head, tabs(name, 'tokens'),
    el('div', { class: 'row' }, el('p', { class: 'grow dim' }, 'A worker token can work on this queue, and do nothing else.'), button('Create a token', create, { id: 'new-token' })), list) };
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

  return { channels: [], node: el('div', {}, head, tabs(name, state), list, foot), refresh };
}
