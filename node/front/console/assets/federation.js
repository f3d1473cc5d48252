// The moderators' pages about other servers: the settings, the rules for domains, and the state of each server.

import { again, ago, ask, button, check, choice, el, field, form, input, many, number, say, submit, values } from './dom.js';
import { call, get, part, send } from './api.js';
import { loadCommunity } from './community.js';
import { base, count, listed, removable } from './staff.js';
import { download, failedRows } from './transfer.js';

const actions = { suspend: 'Suspend', limit: 'Limit', none: 'Only the options below', allow: 'Allow' };
const effects = {
  suspend: 'Nothing is exchanged with it. Its posts and follows are hidden, and removed after 7 days.', limit: 'Only their followers see its accounts’ posts.',
  none: '', allow: 'It is on the allow list, or exempt from the rule of a parent domain.',
};
const ruled = { suspend: 'Suspended', limit: 'Limited', allow: 'Allowed' };
const pill = (text, kind = '') => text && [el('span', { class: `pill ${kind}` }, text), ' '];
const cuts = ({ followers, following, posts, more_posts: hasMore }) => el('p', {}, followers + following + posts || hasMore
  ? `This hides ${many(following, 'follow')} by members, ${many(followers, 'follower')} and ${hasMore ? 'at least ' : ''}${many(posts, 'post')}. They are removed after 7 days, unless you lift the suspension.`
  : 'This affects no follows or posts.');

function settings({ federation: mode = 'off', federation_domain: domain, signed_fetches: isSigned = false, remote_days: days = 30 }) {
  async function save(f) {
    const change = { ...values(f), signed_fetches: f.elements.signed_fetches.checked }, apply = () => call('PATCH', `${base}/settings`, change).then(loadCommunity).then(() => say('Changes saved'));
    if (domain || change.federation === 'off') return apply();
    const { host } = new URL(document.querySelector('[rel=canonical]')?.href ?? location); // that of --public-url
    return ask({ title: 'Turn on federation' }, apply, el('p', {}, 'Other servers will know this community as ', el('strong', {}, host), '. They keep copies of the posts that they get.'),
      check('I understand that this domain is permanent', { required: true }));
  }
  return form({ class: 'card', id: 'federation', 'aria-label': 'Federation', draft: false }, save,
    choice('Exchange posts with', 'federation', { off: 'No other servers', open: 'All but suspended servers', 'allow-list': 'Only allowed servers' }, mode),
    domain && el('p', { class: 'dim' }, `Other servers know this community as ${domain}.`),
    count('Days to keep remote posts', 'remote_days', days, 1, 36500, 'Posts and accounts that a member has interacted with are kept.'),
    check('Require signed requests, so that suspended servers cannot fetch posts', { name: 'signed_fetches', checked: isSigned }), submit('Save changes'));
}

function newRule(action, domain) {
  const effect = el('p', { class: 'dim', role: 'status' }, effects[action]);
  return form({ class: 'card', id: 'domain', 'aria-label': 'Add rule', draft: false, onchange: ({ currentTarget: f }) => { effect.textContent = effects[f.elements.action.value]; } }, async (f) => {
    const { domain: name, ...rule } = values(f), path = `${base}/domains/${part(name.trim())}`;
    const apply = () => call('PUT', path, { ...rule, reject_media: 'reject_media' in rule, reject_reports: 'reject_reports' in rule }).then(again);
    if (rule.action === 'suspend') ask({ title: 'Suspend this domain?', verb: 'Suspend' }, apply, el('p', { class: 'text' }, el('strong', {}, name)), cuts(await get(`${path}/impact`)));
    else await apply();
  }, input('Domain', 'domain', { value: domain, autocapitalize: 'none' }, 'The rule covers its subdomains too.'), choice('Action', 'action', actions, action), effect,
  check('Refuse its media', { name: 'reject_media' }), check('Ignore its reports', { name: 'reject_reports' }), input('Comment', 'comment', { maxlength: 1000, required: false }), submit('Add rule'));
}

function blocklist() {
  const file = el('input', { id: 'blocklist', type: 'file', accept: '.csv,.txt', required: true });
  const load = async (query) => (await send('POST', `${base}/blocklist${query}`, { type: 'text/csv', body: file.files[0] })).json();
  return form({ class: 'card', id: 'import-blocklist', 'aria-label': 'Block list', draft: false }, async () => {
    const plan = await load('?dry_run=true');
    ask({ title: 'Import this block list?', verb: 'Import' }, async () => { say(`Added ${many((await load('')).added, 'rule')}`); again(); },
      el('p', {}, `It adds ${many(plan.added, 'rule')}, and leaves ${many(plan.kept, 'rule')} unchanged.`), cuts(plan.impact), failedRows(plan));
  }, field('Block list', file, 'Mastodon’s CSV file of domain blocks, or one domain on each line.'),
  el('div', { class: 'row' }, submit('Import'), button('Export', () => download(`${base}/blocklist`, 'domain_blocks.csv'))));
}

// manageFederation returns the admins' page. domain, if given, is filled in for a new rule.
export async function manageFederation(domain) {
  const now = (await loadCommunity()).settings;
  return [!domain && settings(now), newRule(now.federation === 'allow-list' ? 'allow' : 'suspend', domain), !domain && blocklist(),
    listed('domains', 'No rules.', (r) => removable(`domains/${part(r.domain)}`, 'Remove', [pill(ruled[r.action]), pill(r.allowed && r.action !== 'allow' && 'Allowed'),
      pill(r.reject_media && 'No media'), pill(r.reject_reports && 'No reports'), pill(r.subscription && 'From a list'), r.domain, el('span', { class: 'dim line' }, r.comment ?? r.public_comment)]))];
}

const states = { up: ['Up', ''], failing: ['Failing', 'degraded'], down: ['Down', 'failing'] };

const server = (s, isAdmin) => el('div', { class: 'row' }, el('div', { class: 'grow text' }, el('strong', {}, s.host), ' ', pill(...states[s.state]), pill(ruled[s.rule]),
  el('span', { class: 'dim line' }, `${many(s.followers, 'follower')} · ${number(s.following)} followed · ${number(s.backlog)} waiting`, s.last_success && [' · last delivery ', ago(s.last_success)]),
  s.last_error && el('span', { class: 'dim line' }, 'Last error ', ago(s.last_failure), `: ${s.last_error}`)),
isAdmin && el('a', { class: 'button', href: `#/moderation/federation/${part(s.host)}`, 'aria-label': `Add rule for ${s.host}` }, 'Add rule'));

// servers returns the list of other servers.
export function servers(isAdmin) {
  const found = (query) => listed(`servers?${new URLSearchParams(query)}`, 'No servers.', (s) => server(s, isAdmin));
  const f = form({ class: 'card', id: 'find-servers', role: 'search', 'aria-label': 'Servers', draft: false, onchange: ({ target }) => target.options && f.requestSubmit() },
    () => f.nextSibling.replaceWith(found(values(f))), input('Server', 'q', { type: 'search', maxlength: 255, required: false, autocapitalize: 'none' }),
    el('div', { class: 'side-by-side' }, choice('State', 'state', { '': 'Any', up: 'Up', failing: 'Failing', down: 'Down' }),
      choice('Sort by', 'order', { backlog: 'Backlog', followers: 'Followers', following: 'Followed', host: 'Name' })), submit('Search'));
  return [f, found({ order: 'backlog' })];
}
