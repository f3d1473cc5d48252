// The moderators' pages: what waits for them, what they did, and the rules of the community.

import { again, ago, ask, button, choice, el, form, input, say, submit, values } from './dom.js';
import { call, get, meet, newKey, part, post, put, send, viewer, whoIs } from './api.js';
import { endless } from './feed.js';

const base = '/v1/moderation';
const labels = { warn: 'Write to the owner', remove: 'Remove the post', mark_sensitive: 'Mark as sensitive', silence: 'Silence', suspend: 'Suspend', restore: 'Restore', delete: 'Delete the account', approve: 'Approve', dismiss: 'Dismiss' };
const effects = { silence: 'Only its followers will see what it does.', suspend: 'Its log-ins end, and all that it has is hidden until it is restored.', remove: 'It cannot be brought back.', delete: 'It cannot be brought back.' };

// actions returns buttons that ask for a reason, and then act on {user}, {post} or {report}.
const actions = (on, names) => el('div', { class: 'row answers' }, names.map((action) => button(labels[action], () => {
  const key = newKey();
  ask(labels[action], async (why) => {
    await post(`${base}/actions`, { ...on, ...why, action }, key);
    say('Done');
    again();
  }, el('p', {}, effects[action]), input('Reason', 'reason', { maxlength: 2000, required: !['restore', 'approve', 'dismiss'].includes(action) }, 'The owner is told why, and not by whom'));
}, { 'data-action': action })));

const account = (id, name) => el('a', { href: `#/moderation/user/${part(id)}`, dir: 'ltr' }, `@${name}`);
const words = (text, name = 'p') => text && el(name, { class: 'text', dir: 'auto' }, text);
const deed = (a) => [a.moderator_name ? `@${a.moderator_name}` : 'The operator', ': ', el('strong', {}, a.action.replace('_', ' ')), ' ', a.user && account(a.user, a.username), ' ', el('span', { class: 'dim' }, ago(a.created_at)), words(a.reason)];

// file returns a button that loads a picture, video or sound with the moderator's token, which a link
// would not send, and shows it in its place.
function file(path, i) {
  const show = button(`Show file ${i + 1}`, async () => {
    const blob = await (await send('GET', path)).blob();
    const src = URL.createObjectURL(blob);
    show.replaceWith(blob.type.startsWith('image/') ? el('img', { class: 'evidence', src, alt: `File ${i + 1}` }) : el('video', { class: 'evidence', src, controls: true }));
  });
  return show;
}

const reviewed = (p) => [el('a', { class: 'dim', href: `#/moderation/post/${part(p.id)}` }, ago(p.created_at)), words(p.content_warning), words(p.text, 'blockquote'), el('div', { class: 'row' }, p.media?.map((m, i) => file(m.url, i)))];

const kinds = {
  report: ['Report', 'warn', 'silence', 'suspend', 'dismiss'], held: ['Post to approve', 'approve', 'dismiss', 'suspend'],
  sign_up: ['Sign-up', 'approve', 'delete'], appeal: ['Appeal', 'restore', 'warn', 'dismiss'],
};

function report(r) {
  const [kind, ...names] = kinds[r.kind];
  return [el('span', { class: 'pill' }, kind), ' ', account(r.user, r.username), ' ', el('span', { class: 'dim' }, r.reporter && `by @${whoIs(r.reporter).username} · `, ago(r.created_at)),
    words(r.reason), words(r.comment), words(r.text, 'blockquote'),
    el('div', { class: 'row' }, r.post && el('a', { href: `#/moderation/post/${part(r.post)}` }, 'The post'), r.media?.map(file)),
    r.outcome ? deed(r.outcome) : actions({ report: r.id }, r.kind === 'report' && r.post ? ['remove', 'mark_sensitive', ...names] : names)];
}

function listed(path, nothing, draw) {
  const list = el('ul', { class: 'plain feed' });
  const { foot } = endless(`${base}/${path}`, list, nothing, async (items, _, { shards }) => {
    if (shards?.answered < shards?.asked) say('Some nodes do not answer: the list is not complete', true);
    await meet(items.map((item) => item.reporter));
    list.append(...items.map((item) => el('li', { class: 'item' }, draw(item))));
  });
  return el('section', {}, list, foot);
}

const removable = (path, ...what) => el('div', { class: 'row beside' }, el('div', { class: 'grow text' }, what), button('Remove', async () => { await put(`${base}/${path}`, false); again(); }));
const card = (id, act, label, ...fields) => form({ class: 'card', id, 'aria-label': label }, async (f) => { await act(values(f)); again(); }, fields, submit(label));
const count = (label, name, value, min, max, help) => input(label, name, { type: 'number', value, min, max }, help);
const isAdmin = () => viewer().role === 'admin';

const pages = {
  open: () => listed('reports', 'Nothing waits.', report),
  resolved: () => listed('reports?state=resolved', 'Nothing was resolved yet.', report),
  log: () => listed('log', 'Nothing was done yet.', deed),
  filters: () => [card('filter', (f) => post(`${base}/filters`, f), 'Add', input('Words or an address', 'phrase', { maxlength: 100 }), choice('Posts with them are', 'action', { hold: 'held for review', block: 'refused' })),
    listed('filters', 'Nothing is kept out.', (f) => removable(`filters/${f.id}`, el('span', { class: 'pill' }, f.action), ' ', f.phrase))],
  async joining() {
    const s = await get(`${base}/settings`);
    return [isAdmin() && card('rules', (f) => call('PATCH', `${base}/settings`, f).then(() => say('Saved')), 'Save',
      choice('Who may sign up', 'sign_up', { open: 'Everybody', approval: 'Those who are approved or invited', invite: 'Those who are invited', closed: 'Nobody' }, s.sign_up),
      count('Days for which an account is new', 'newcomer_days', s.newcomer_days, 0, 365, 'From its first post. Meanwhile its links are held for review.'), count('Posts a day of a new account', 'newcomer_posts', s.newcomer_posts, 1, 1000)),
    card('invite', (f) => post(`${base}/invites`, { max_uses: f.uses, expires_at: new Date(Date.now() + f.days * 864e5) }), 'Make an invitation', count('People to invite', 'uses', 1, 1, 1000), count('Good for days', 'days', 7, 1, 365)),
    listed('invites', 'There is no invitation.', (i) => removable(`invites/${i.code}`, el('code', {}, location.origin + i.url), ` ${i.uses} of ${i.max_uses} used, until ${new Date(i.expires_at).toLocaleDateString()}`))];
  },
  async user(ref) {
    const find = form({ class: 'card', 'aria-label': 'Find an account' }, (f) => { location.hash = `#/moderation/user/@${part(values(f).user.replace('@', ''))}`; }, input('Username', 'user'), submit('Find'));
    if (!ref) return find;
    const u = await get(`${base}/users/${part(ref)}`);
    const link = el('p', { role: 'status' });
    const reset = (label, query) => button(label, async () => link.replaceChildren('For its owner alone, good for a day: ', el('code', {}, location.origin + (await post(`${base}/users/${u.id}/reset${query}`)).url)));
    return [el('section', { class: 'card' }, el('h2', {}, el('a', { href: `#/user/${u.id}` }, `@${u.username}`), ' ', el('span', { class: 'pill failing' }, u.standing)), words(u.bio),
      actions({ user: u.id }, u.standing === 'pending' ? ['approve', 'delete'] : ['warn', u.standing ? 'restore' : 'silence', 'suspend', 'delete']),
      el('div', { class: 'row answers' }, reset('Reset the password', ''), isAdmin() && reset('Reset it and two-factor', '?two_factor=true')), link),
    isAdmin() && (u.role !== 'admin' || u.id === viewer().id) && card('role', (f) => call('PUT', `/v1/users/${u.id}/role`, f).then(() => say('Saved')), 'Save', choice('Role', 'role', { member: 'Member', moderator: 'Moderator', admin: 'Admin' }, u.role)), find,
    listed(`users/${u.id}/posts`, 'There are no posts.', (p) => reviewed(p.reposted ?? p))];
  },
  async post(id) {
    const p = await get(`/v1/posts/${part(id)}`).catch((error) => { if (error.status !== 404) throw error; });
    if (!p) return el('p', { class: 'empty' }, 'The post is gone.');
    const author = await get(`${base}/users/${p.author}`);
    return el('section', { class: 'card' }, account(p.author, author.username), ' ', !author.standing && el('a', { href: `#/post/${part(id)}` }, 'In its thread'), ' ', reviewed(p), actions({ post: id }, ['remove', p.sensitive ? 'restore' : 'mark_sensitive', 'warn']));
  },
};
const tabs = { open: 'Open', resolved: 'Resolved', user: 'Accounts', filters: 'Filters', joining: 'Joining', log: 'Log' };

export const moderation = async (page = 'open', id) => el('div', {}, el('h1', {}, 'Moderation'),
  el('nav', { class: 'tabs', 'aria-label': 'Moderation' }, Object.entries(tabs).map(([name, label]) => el('a', { href: `#/moderation/${name}`, 'aria-current': name === page && 'page' }, label))), await pages[page](id));
