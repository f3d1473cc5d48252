// The admins' announcements: as members see them, and the page on which admins manage them.

import { again, ago, area, ask, button, check, dateTime, el, empty, form, input, submit, values } from './dom.js';
import { call, get, part, post, put, viewer } from './api.js';
import { emojify } from './emoji.js';
import { rich } from './text.js';

const path = '/v1/announcements', managed = '/v1/moderation/announcements';
const offered = ['👍', '❤️', '🎉'], maxReactions = 8;

const words = (a) => el('p', { class: 'text', dir: 'auto' }, rich(a.text, a.entities ?? []));

const counted = (r) => [...emojify(/^\w+$/.test(r.emoji) ? `:${r.emoji}:` : r.emoji), r.count ? ` ${r.count}` : ''];

function period(a) {
  const when = (at) => (a.all_day ? new Date(at).toLocaleDateString([], { dateStyle: 'medium' }) : dateTime(at));
  return a.starts_at && el('p', { class: 'dim' }, [a.starts_at, a.ends_at].filter(Boolean).map(when).join(' – '));
}

function card(a, load) {
  const used = a.reactions ?? [];
  const unused = used.length < maxReactions ? offered.filter((emoji) => !used.some((r) => r.emoji === emoji)).map((emoji) => ({ emoji })) : [];
  const change = async (what, on) => { await put(`${path}/${part(a.id)}/${what}`, on); await load(); };
  return el('section', { class: 'card announcement', 'data-id': a.id }, el('h2', {}, 'Announcement ', el('span', { class: 'dim' }, ago(a.published_at))), period(a), words(a),
    el('div', { class: 'row answers' },
      [...used, ...unused].map((r) => button(counted(r), () => change(`reactions/${part(r.emoji)}`, !r.mine), { class: r.mine ? 'main' : 'quiet', 'aria-pressed': String(Boolean(r.mine)) })),
      button('Dismiss', () => change('dismissed'), { hidden: a.dismissed })));
}

// announcements returns a box that loads the current announcements, or only the unread ones.
export function announcements({ unread } = {}) {
  const box = el('div');
  const load = async () => box.replaceChildren(...(await get(path)).items.filter((a) => !unread || !a.dismissed).map((a) => card(a, load)));
  if (viewer()) load().catch(() => {}); // the page works without them
  return box;
}

// local returns a time as the value of a datetime-local input.
const local = (at) => at && new Date(new Date(at) - new Date(at).getTimezoneOffset() * 6e4).toISOString().slice(0, 16);
const time = (label, name, at, help) => input(label, name, { type: 'datetime-local', value: local(at), required: false }, help);

const fields = (a = {}) => [area('Text', 'text', { value: a.text, maxlength: 5000, required: true }),
  time('Publish at', 'publish_at', new Date(a.published_at) > Date.now() && a.published_at || undefined, 'Leave it empty to publish now.'),
  time('Event starts', 'starts_at', a.starts_at), time('Event ends', 'ends_at', a.ends_at, 'Members no longer see the announcement after this.'),
  check('All-day event', { name: 'all_day', checked: a.all_day })];

const body = ({ text, all_day: allDay, ...times }) => ({ text, all_day: Boolean(allDay), ...Object.fromEntries(Object.entries(times).map(([name, at]) => [name, new Date(at)])) });

function state(a) {
  if (new Date(a.published_at) > Date.now()) return `Scheduled for ${dateTime(a.published_at)}`;
  return new Date(a.ends_at) <= Date.now() ? 'Ended' : 'Published';
}

const item = (a) => el('li', { class: 'item', 'data-id': a.id }, el('span', { class: 'pill' }, state(a)), ' ', (a.reactions ?? []).flatMap((r) => [...counted(r), ' ']), period(a), words(a),
  el('div', { class: 'row answers' },
    button('Edit', () => ask({ title: 'Edit announcement', verb: 'Save', about: a.id }, async (it) => { await call('PUT', `${managed}/${part(a.id)}`, body(it)); again(); }, ...fields(a))),
    button('Remove', async () => {
      if (!confirm('Remove this announcement and its reactions?')) return;
      await put(`${managed}/${part(a.id)}`, false);
      again();
    }, { class: 'quiet danger' })));

export async function manageAnnouncements() {
  const { items } = await get(managed);
  return [form({ class: 'card', id: 'announce', 'aria-label': 'New announcement' }, async (f) => { await post(managed, body(values(f))); f.reset(); again(); }, fields(), submit('Publish')),
    items.length ? el('ul', { class: 'plain feed' }, items.map(item)) : empty('No announcements.')];
}
