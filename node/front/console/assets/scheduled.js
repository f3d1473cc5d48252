// The viewer's scheduled posts. Each is a job in the queue grapevine.posts.

import { button, el, empty, fixedTime, icon, say } from './dom.js';
import { call, get, meet, part } from './api.js';
import { thumbnails } from './media.js';
import { audiences, namesOf } from './text.js';

// jobs returns all jobs in a state.
async function jobs(state, cursor) {
  const { items, next } = await get(`/v1/queues/grapevine.posts/jobs?state=${state}&limit=100${cursor ? `&cursor=${part(cursor)}` : ''}`);
  return next ? [...items, ...await jobs(state, next)] : items;
}

function item(job, reload) {
  const p = job.payload, path = `/v1/jobs/${part(job.id)}`, hasFailed = job.state === 'dead';
  const media = el('div');
  Promise.all((p.media ?? []).map((id) => get(`/v1/media/${part(id)}`))).then((all) => media.append(thumbnails(all) || ''), () => media.append(el('p', { class: 'dim' }, 'Attachments could not be loaded.')));
  return el('li', { class: 'item', 'data-id': job.id },
    el('div', { class: 'row' }, el('strong', { class: 'grow' }, hasFailed ? 'Could not be published' : fixedTime(job.run_at)), el('span', { class: 'pill' }, icon(p.visibility ?? 'public'), audiences[p.visibility ?? 'public'], p.local_only && ', local only')),
    p.visibility === 'direct' && p.to && el('p', { class: 'note' }, `To ${namesOf(p.to)}`),
    p.reply_to && el('a', { class: 'note', href: `#/post/${part(p.reply_to)}` }, icon('reply'), 'Reply to a post'),
    p.quote && el('a', { class: 'note', href: `#/post/${part(p.quote)}` }, icon('repost'), 'Quotes a post'),
    p.content_warning && el('p', { class: 'dim', dir: 'auto' }, `Content warning: ${p.content_warning}`),
    el('p', { class: 'text', dir: 'auto' }, p.text), media,
    p.poll && el('ul', {}, p.poll.options.map((o) => el('li', { dir: 'auto' }, o))),
    hasFailed && el('p', { class: 'wrong', dir: 'auto' }, job.error),
    el('div', { class: 'row answers' },
      button(hasFailed ? 'Try again' : 'Publish now', async () => {
        await call('POST', `${path}/retry`);
        say('Publishing…');
        setTimeout(() => reload().catch(() => {}), 1000); // the periodic refresh tries again
      }),
      button('Delete', async () => {
        if (!confirm('Delete this scheduled post?')) return;
        await call('DELETE', path);
        await reload();
      }, { class: 'quiet danger' })));
}

export async function scheduled() {
  const list = el('ul', { class: 'plain feed' }), foot = el('div', { class: 'foot' });
  let shown;
  async function refresh() {
    const [failed, waiting] = await Promise.all([jobs('dead'), jobs('waiting')]);
    const all = [...failed, ...waiting.sort((a, b) => Date.parse(a.run_at) - Date.parse(b.run_at))];
    await meet(all.flatMap((job) => job.payload.to));
    if (shown === JSON.stringify(all)) return;
    shown = JSON.stringify(all);
    list.replaceChildren(...all.map((job) => item(job, refresh)));
    foot.replaceChildren(all.length ? '' : empty('No scheduled posts. Choose “Schedule” when you write a post.'));
  }
  await refresh();
  return { node: el('div', {}, el('h1', {}, 'Scheduled posts'), list, foot), channels: [], refresh };
}
