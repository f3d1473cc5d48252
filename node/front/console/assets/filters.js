// The viewer's filters, which hide posts or put them behind a warning.

import { again, area, ask, button, check, choice, dateTime, el, empty, input } from './dom.js';
import { call, get, part, post } from './api.js';

const contexts = { home: 'Home and lists', notifications: 'Notifications', public: 'Public timelines', thread: 'Threads', account: 'Profiles' };
const actions = { warn: 'Hide with a warning', blur: 'Hide media with a warning', hide: 'Hide completely' };
const lifetimes = { 0: 'Never', 0.5: '30 minutes', 1: '1 hour', 6: '6 hours', 24: '1 day', 168: '1 week' };

// edit asks for a new filter, or for changes to the filter was.
function edit(was) {
  const keywords = was?.keywords ?? [], isWhole = keywords.every((k) => k.whole_word);
  const expiry = was?.expires_at ? { kept: dateTime(was.expires_at), ...lifetimes } : lifetimes;
  ask({ title: was ? 'Edit filter' : 'Add filter', verb: 'Save filter', about: was?.id ?? '' }, async (v) => {
    const whole = Boolean(v.whole_word);
    const filter = {
      title: v.title, action: v.action, contexts: Object.keys(contexts).filter((name) => v[name]),
      keywords: (v.keywords ?? '').split('\n').map((line) => line.trim()).filter(Boolean).map((keyword) => {
        const old = keywords.find((k) => k.keyword === keyword);
        return { id: old?.id, keyword, whole_word: old && whole === isWhole ? old.whole_word : whole };
      }),
      ...(v.expiry !== 'kept' && { expires_in: v.expiry * 3600 }),
    };
    await (was ? call('PATCH', `/v1/filters/${part(was.id)}`, filter) : post('/v1/filters', filter));
    again();
  }, input('Title', 'title', { value: was?.title, maxlength: 100 }),
  area('Keywords or phrases, one per line', 'keywords', { value: keywords.map((k) => k.keyword).join('\n'), required: !was?.posts?.length }),
  check('Match whole words only', { name: 'whole_word', checked: isWhole }),
  el('fieldset', { class: 'checks' }, el('legend', {}, 'Apply in'), Object.entries(contexts).map(([name, label]) => check(label, { name, checked: was?.contexts.includes(name) ?? true }))),
  choice('Action', 'action', actions, was?.action ?? 'warn'), choice('Expires after', 'expiry', expiry, was?.expires_at ? 'kept' : '0'));
}

const item = (f) => el('li', { class: 'item', 'data-id': f.id },
  el('div', { class: 'row' }, el('strong', { class: 'grow text', dir: 'auto' }, f.title), el('span', { class: 'pill' }, actions[f.action])),
  el('p', { class: 'text', dir: 'auto' }, f.keywords.map((k) => k.keyword).join(', ')),
  el('p', { class: 'dim' }, f.contexts.map((name) => contexts[name]).join(', '), f.expires_at && ` · ${Date.parse(f.expires_at) < Date.now() ? 'Expired' : 'Expires'} ${dateTime(f.expires_at)}`),
  el('div', { class: 'row answers' }, f.muted_words ? el('a', { class: 'button', href: '#/settings' }, 'Edit in Settings') : [button('Edit', () => edit(f)), button('Delete', async () => {
    if (!confirm(`Delete the filter “${f.title}”?`)) return;
    await call('DELETE', `/v1/filters/${part(f.id)}`);
    again();
  }, { class: 'quiet danger' })]));

export async function filters() {
  const { items } = await get('/v1/filters');
  return el('div', {}, el('div', { class: 'row title' }, el('h1', { class: 'grow' }, 'Filters'), button('Add filter', () => edit(), { class: 'main' })),
    items.length ? el('ul', { class: 'plain feed' }, items.map(item)) : empty('You have no filters. A filter hides posts that contain certain words, or puts them behind a warning.'));
}
