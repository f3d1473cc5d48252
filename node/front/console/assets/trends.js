// The moderators' page for trends.

import { again, button, el } from './dom.js';
import { get, part, post, put } from './api.js';

const path = '/v1/moderation/trends';

const link = (href, text, more) => el('a', { href, dir: 'auto', ...more }, text);
const shown = {
  tag: (tag) => link(`#/tag/${part(tag)}`, `#${tag}`),
  link: (url, title) => link(url, title ?? url, { target: '_blank', rel: 'noopener noreferrer nofollow' }),
  post: (id, text) => link(`#/moderation/post/${part(id)}`, text?.slice(0, 200) || 'View post'),
};

const row = (what, label, act) => el('li', { class: 'row' }, el('div', { class: 'grow text' }, what), button(label, async () => { await act(); again(); }));
const trending = (kind, subject, text) => row(shown[kind](subject, text), 'Remove from trends', () => post(path, { kind, subject }));
const section = (id, title, rows) => el('section', { class: 'card', id }, el('h2', {}, title), rows.length ? el('ul', { class: 'plain' }, rows) : el('p', { class: 'dim' }, 'None.'));

export async function moderateTrends() {
  const [removed, tags, links, posts] = await Promise.all([path, ...['tags', 'links', 'posts'].map((kind) => `/v1/trends/${kind}?limit=20`)].map(async (list) => (await get(list)).items));
  return [
    section('trending-tags', 'Hashtags', tags.map((t) => trending('tag', t.tag))),
    section('trending-links', 'Links', links.map((l) => trending('link', l.card.url, l.card.title))),
    section('trending-posts', 'Posts', posts.map((p) => trending('post', p.id, p.text))),
    section('removed-trends', 'Removed', removed.map((t) => row(shown[t.kind](t.subject), 'Restore', () => put(`${path}/${t.id}`, false)))),
  ];
}
