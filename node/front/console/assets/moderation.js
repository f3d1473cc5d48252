// The moderators' pages: reports, accounts, filters, registrations, the community's details and the audit log.

import { again, ago, area, ask, button, choice, copyButton, editor, el, empty, form, input, many, say, secret, submit, tabs, values } from './dom.js';
import { call, federation, get, meet, newKey, part, post, send, viewer, whoIs } from './api.js';
import { manageAnnouncements } from './announcements.js';
import { counters } from './badges.js';
import { documentEditors, loadCommunity } from './community.js';
import { emojiPage } from './emoji-admin.js';
import { manageFederation, servers } from './federation.js';
import { imageField, lightbox } from './media.js';
import { menu } from './menus.js';
import { base, card, count, listed, removable } from './staff.js';
import { moderateTrends } from './trends.js';
import { byline, face, original, roles, standings } from './users.js';

const labels = { warn: 'Warn', remove: 'Remove post', mark_sensitive: 'Mark as sensitive', silence: 'Silence', suspend: 'Suspend', restore: 'Restore', delete: 'Delete account', approve: 'Approve', dismiss: 'Dismiss', reopen: 'Reopen' };
const effects = {
  silence: 'Only followers will see this account’s posts.', suspend: 'The account is logged out, and its profile and posts are hidden until you restore it.',
  remove: 'This cannot be undone.', delete: 'This cannot be undone.',
};

// buttons returns buttons that ask for a reason, and then act on {user}, {post} or {report}. renamed overrides labels.
const buttons = (on, names, renamed, whom) => names.map((action) => {
  const title = renamed?.[action] ?? labels[action], required = !['restore', 'approve', 'dismiss', 'reopen'].includes(action);
  return button(title, () => {
    const key = newKey();
    ask({ title, about: on }, async (why) => {
      await post(`${base}/actions`, { ...on, ...why, action }, key);
      say('Done');
      counters.moderation.refresh();
      again();
    }, whom && el('p', {}, byline(whom)), el('p', {}, effects[action]), area(required ? 'Reason' : 'Reason (optional)', 'reason', { maxlength: 2000, required }, 'If the user is notified, they see the reason but not your name.'));
  }, { 'data-action': action });
});
// Only members get warnings.
const forAccount = (username, names) => names.filter((name) => name !== 'warn' || !username?.includes('@'));
const actions = (...which) => el('div', { class: 'row answers' }, buttons(...which));

const account = (id, name) => el('a', { href: `#/moderation/user/${part(id)}`, dir: 'ltr' }, `@${name}`);
const words = (text, name = 'p', label = '') => text && el(name, { class: 'text', dir: 'auto' }, label && el('span', { class: 'dim' }, `${label}: `), text);
const postLink = (id) => id && el('p', {}, el('a', { href: `#/moderation/post/${part(id)}` }, 'View post'));

// deed shows an entry of the audit log, which the server has worded.
function deed(a) {
  const [before, after] = (a.summary ?? a.action).split(`@${a.username}`);
  return [el('strong', {}, a.moderator_name ? `@${a.moderator_name}` : 'The operator'), ' ', el('span', { class: 'text' }, before, after !== undefined && [account(a.user, a.username), after]), ' ',
    el('span', { class: 'dim' }, ago(a.created_at)), words(a.details), a.action !== 'remove' && postLink(a.post)];
}

// load fetches a file with the moderator's token, which an img element would not send.
async function load(path) {
  const blob = await (await send('GET', path)).blob();
  return { type: blob.type, url: URL.createObjectURL(blob) };
}

// thumbnail returns the URL of a file's preview. A small image is its own preview; video and audio may have none.
async function thumbnail(path) {
  const response = await send('GET', path.replace('/original', '/preview')).catch(() => send('GET', path));
  return response.headers.get('Content-Type').startsWith('image/') ? URL.createObjectURL(await response.blob()) : response.body.cancel();
}

// attachment shows a file's thumbnail. A click opens the image, or plays the video or audio.
function attachment(path) {
  const open = button('Loading…', async () => {
    const { type, url } = await load(path);
    if (type.startsWith('image/')) lightbox([{ url }]).addEventListener('close', () => URL.revokeObjectURL(url));
    else open.replaceWith(el(type.startsWith('audio/') ? 'audio' : 'video', { class: 'evidence', src: url, controls: true }));
  }, { class: 'attachment' });
  thumbnail(path).then((url) => open.replaceChildren(url ? el('img', { class: 'evidence', src: url, alt: 'Attachment', onload: () => URL.revokeObjectURL(url) }) : 'Play video or audio'),
    () => open.replaceChildren('Open attachment'));
  return open;
}
const attachments = (paths) => el('div', { class: 'row' }, paths?.map(attachment));

const reviewed = (p) => [el('a', { class: 'dim', href: `#/moderation/post/${part(p.id)}` }, ago(p.created_at)), words(p.content_warning, 'p', 'Content warning'), words(p.text, 'blockquote'), attachments(p.media?.map((m) => m.url))];

// kinds has each kind of report's title, the labels of its reason and comment, its actions, and their own names.
const kinds = {
  report: ['Report', 'Reason', 'Comment', ['warn', 'silence', 'suspend', 'dismiss']],
  held: ['Post awaiting approval', 'Why it was held', 'Comment', ['approve', 'dismiss', 'suspend'], { dismiss: 'Reject' }],
  sign_up: ['Sign-up awaiting approval', 'Reason for joining', 'Bio', ['approve', 'delete'], { delete: 'Reject' }],
  appeal: ['Appeal', 'Decision', 'Appeal', ['restore', 'warn', 'dismiss'], { dismiss: 'Reject' }],
};

function report(r) {
  const [title, reason, comment, names, renamed] = kinds[r.kind];
  return [el('span', { class: 'pill' }, title), ' ', account(r.user, r.username), ' ', el('span', { class: 'dim' }, r.reporter && `reported by ${r.server ?? `@${whoIs(r.reporter).username}`} · `, r.forwarded && 'forwarded to its server · ', r.assignee && `assigned to @${whoIs(r.assignee).username} · `, ago(r.created_at)),
    words(r.summary ?? r.reason, 'p', reason), r.rules?.map((rule) => words(rule.text || 'No longer a rule', 'p', `Rule ${rule.number}`)),
    words(r.comment, 'p', comment), words(r.text, 'blockquote'), attachments(r.media), postLink(r.post),
    r.outcome ? el('div', {}, deed({ ...r.outcome, post: '' }), r.kind === 'report' && actions({ report: r.id }, ['reopen'])) : actions({ report: r.id }, forAccount(r.username, r.kind === 'report' && r.post ? ['remove', 'mark_sensitive', ...names] : names), renamed)];
}

const day = (at) => new Date(at).toLocaleDateString([], { dateStyle: 'medium' });
const isAdmin = () => viewer().role === 'admin';

// accessNote says what the settings do not achieve, where that is easy to assume.
const accessNote = ({ sign_up: mode, members_only: isClosed }) => (`${isClosed}` === 'true' ? (mode === 'open' ? 'Anyone can still sign up, and then read everything that members can.' : '')
  : mode === 'open' ? '' : 'Anyone can still read public posts and profiles. To prevent that, choose “Members only”.');

const ranks = Object.keys(roles);
const pills = (u) => [el('span', { class: 'pill' }, roles[u.role]), ' ', el('span', { class: `pill ${u.standing === 'pending' ? 'degraded' : 'failing'}` }, standings[u.standing])];

// remedies returns the buttons that apply to an account. Only someone with a higher role can act on it.
function remedies(u) {
  if (ranks.indexOf(u.role) >= ranks.indexOf(viewer().role)) return undefined;
  const names = { pending: ['approve', 'delete'], suspended: ['restore', 'delete'], silenced: ['warn', 'restore', 'suspend', 'delete'] }[u.standing] ?? ['warn', 'silence', 'suspend', 'delete'];
  return buttons({ user: u.id }, forAccount(u.username, names), u.standing === 'pending' ? { delete: 'Reject' } : {}, u);
}

function member(u) {
  const page = `#/moderation/user/${part(u.id)}`, more = menu(el('a', { href: page }, u.origin ? 'Posts' : 'Posts, role and password'), remedies(u));
  more.firstChild.ariaLabel = `Actions for @${u.username}`;
  return el('div', { class: 'row beside member' }, face(u), el('div', { class: 'grow text' }, el('a', { class: 'person', href: page }, byline(u)), ' ', pills(u),
    el('span', { class: 'dim line' }, `Joined ${day(u.created_at)}`)), more);
}

let sought = {}; // the last search, which is kept when an action redraws the list

function members() {
  const found = () => listed(`users?${new URLSearchParams(sought)}`, 'No accounts match.', member);
  const f = form({ class: 'card', id: 'find-members', role: 'search', 'aria-label': 'Members', draft: false, onchange: ({ target }) => target.options && f.requestSubmit() }, () => {
    sought = values(f);
    f.nextSibling.replaceWith(found());
  }, input('Username or name', 'q', { type: 'search', value: sought.q, maxlength: 64, required: false, autocapitalize: 'none' }),
  el('div', { class: 'side-by-side' }, choice('State', 'state', { '': 'Any', active: 'Active', ...standings }, sought.state), choice('Role', 'role', { '': 'Any', ...roles }, sought.role)), submit('Search'));
  return [f, found()];
}

const pages = {
  open: () => listed('reports', 'No open reports.', report),
  resolved: () => listed('reports?state=resolved', 'No resolved reports.', report),
  log: () => listed('log', 'No moderation actions yet.', deed),
  filters: () => [card('filter', (f) => post(`${base}/filters`, f), 'Add filter', input('Phrase or domain', 'phrase', { maxlength: 100 }), choice('Posts that contain it are', 'action', { hold: 'Held for review', block: 'Blocked' })),
    listed('filters', 'No filters.', (f) => removable(`filters/${f.id}`, 'Remove', [el('span', { class: 'pill' }, f.action === 'hold' ? 'Held for review' : 'Blocked'), ' ', f.phrase]))],
  trends: moderateTrends,
  async joining() {
    const s = await get(`${base}/settings`);
    // Only changes are sent, so that an outdated page does not undo those of another admin.
    async function save(f) {
      const changes = Object.fromEntries(Object.entries({ ...values(f), members_only: f.elements.members_only.value === 'true' }).filter(([name, value]) => value !== (s[name] ?? false)));
      if (Object.keys(changes).length) await call('PATCH', `${base}/settings`, changes).then(loadCommunity);
      Object.assign(s, changes);
    }
    const note = el('p', { class: 'dim', role: 'status' }, accessNote(s));
    return [isAdmin() && editor({ class: 'card', id: 'rules', 'aria-label': 'Registrations', onchange: ({ currentTarget: f }) => { note.textContent = accessNote(values(f)); } }, save,
      choice('Who can sign up', 'sign_up', { open: 'Anyone', approval: 'Approval or invite required', invite: 'Invite only', closed: 'No one' }, s.sign_up),
      choice('Who can read', 'members_only', { false: 'Anyone', true: 'Members only' }, `${Boolean(s.members_only)}`), note,
      count('Days an account counts as new', 'newcomer_days', s.newcomer_days, 0, 365, 'Counted from its first post. Posts with links from new accounts are held for review.'), count('Daily post limit for new accounts', 'newcomer_posts', s.newcomer_posts, 1, 1000)),
    card('invite', (f) => post(`${base}/invites`, { max_uses: f.uses, expires_at: new Date(Date.now() + f.days * 864e5) }), 'Create invite', count('Maximum number of uses', 'uses', 1, 1, 1000), count('Days until it expires', 'days', 7, 1, 365)),
    listed('invites', 'No invites.', (i) => removable(`invites/${i.code}`, 'Revoke',
      [el('code', {}, location.origin + i.url), el('span', { class: 'dim line' }, `${i.uses} of ${many(i.max_uses, 'use')} · expires ${day(i.expires_at)}`)], copyButton(location.origin + i.url)))];
  },
  federation: (domain) => (isAdmin() ? manageFederation(domain) : empty('Only admins can manage federation.')),
  servers: () => servers(isAdmin()),
  async community() {
    if (!isAdmin()) return empty('Only admins can edit the community’s details.');
    let c = await loadCommunity();
    await meet([c.contact_user]);
    return [editor({ class: 'card', id: 'details', 'aria-label': 'Community' }, async (f) => {
      const { rules, contact_user: user, ...rest } = Object.fromEntries(new FormData(f));
      await call('PATCH', '/v1/community', { ...rest, contact_user: user.trim().replace(/^@?(?=.)/, '@'), rules: rules.split('\n').map((rule) => rule.trim()).filter(Boolean) });
      await loadCommunity();
    }, input('Name', 'name', { value: c.name, maxlength: 64 }),
    area('Description', 'description', { value: c.description, maxlength: 5000 }, 'Shown to visitors and in apps. The first paragraph is used as a summary.'),
    area('Rules, one per line', 'rules', { value: c.rules.join('\n') }, 'Shown at sign-up and on the About page.'),
    input('Contact email', 'contact', { value: c.contact, maxlength: 254, required: false }),
    input('Contact account', 'contact_user', { value: c.contact_user && `@${whoIs(c.contact_user).username}`, placeholder: '@username', maxlength: 64, required: false }),
    imageField('Cover image', 'picture', '/v1/community/picture', () => c.picture?.preview_url, async () => { c = await loadCommunity(); })), await documentEditors()];
  },
  emoji: () => (isAdmin() ? emojiPage() : empty('Only admins can manage custom emoji.')),
  announcements: () => (isAdmin() ? manageAnnouncements() : empty('Only admins can make announcements.')),
  async user(ref) {
    if (!ref) return members();
    const u = await get(`${base}/users/${part(ref)}`);
    const link = el('div', { role: 'status' });
    const reset = (label, query) => button(label, async () => link.replaceChildren(el('p', {}, 'Send this link to the account’s owner only. It is valid for 24 hours.'), secret(location.origin + (await post(`${base}/users/${u.id}/reset${query}`)).url)));
    return [el('section', { class: 'card' }, el('h2', {}, el('a', { href: `#/user/${u.id}` }, `@${u.username}`), ' ', pills(u)), el('p', { class: 'dim' }, original(u) ?? `Joined ${day(u.created_at)}`), words(u.bio),
      el('div', { class: 'row answers' }, remedies(u)),
      !u.origin && el('div', { class: 'row answers' }, reset('Reset password', ''), isAdmin() && reset('Reset password and two-factor', '?two_factor=true')), link),
    isAdmin() && !u.origin && (u.role !== 'admin' || u.id === viewer().id) && editor({ class: 'card', id: 'role', 'aria-label': 'Role' }, (f) => call('PUT', `/v1/users/${u.id}/role`, values(f)), choice('Role', 'role', roles, u.role)),
    listed(`users/${u.id}/posts`, 'No posts.', (p) => reviewed(p.reposted ?? p))];
  },
  async post(id) {
    const p = await get(`/v1/posts/${part(id)}`).catch((error) => { if (error.status !== 404) throw error; });
    if (!p) return empty('This post is no longer available.');
    const author = await get(`${base}/users/${p.author}`);
    return el('section', { class: 'card' }, account(p.author, author.username), ' ', !author.standing && el('a', { href: `#/post/${part(id)}` }, 'View thread'), ' ', reviewed(p),
      actions({ post: id }, forAccount(author.username, ['remove', p.sensitive ? 'restore' : 'mark_sensitive', 'warn']), { restore: 'Unmark as sensitive' }));
  },
};

export async function moderation(page = 'open', id) {
  const titles = { open: 'Reports', resolved: 'Resolved', user: 'Members', filters: 'Filters', trends: 'Trends', joining: 'Registrations', ...(federation.get() && { servers: 'Servers' }), ...(isAdmin() && { federation: 'Federation', community: 'Community', emoji: 'Emoji', announcements: 'Announcements' }), log: 'Audit log' };
  return el('div', { class: 'moderation' }, el('h1', {}, 'Moderation'), tabs('Moderation', Object.entries(titles).map(([name, label]) => [`#/moderation/${name}`, label]), `#/moderation/${page}`), await pages[page](id));
}
