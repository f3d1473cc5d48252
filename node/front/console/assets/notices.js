// Reports and appeals to the moderators, and their notices to a member.

import { ago, area, ask, button, check, choice, el, say } from './dom.js';
import { get, part, post, put } from './api.js';
import { loadCommunity } from './community.js';
import { gist } from './text.js';

// report asks why a post or an account is reported: about is {post} or {user}. origin is that of a remote one.
export async function report(about, origin) {
  const { rules } = await loadCommunity();
  const reasons = { '': 'Choose a reason', spam: 'Spam', legal: 'Illegal content', ...(rules.length && { violation: 'It breaks the rules' }), other: 'Something else' };
  const why = choice('Reason', 'reason', reasons), select = why.querySelector('select');
  const broken = el('fieldset', {}, el('legend', {}, 'Which rules does it break?'), rules.map((rule, i) => check(el('span', { class: 'text', dir: 'auto' }, `${i + 1}. ${rule}`), { name: `rule-${i}`, value: i + 1 })));
  select.required = true;
  ask({ title: about.post ? 'Report post' : 'Report account', verb: 'Submit report', about }, async ({ reason, comment, forward, ...checked }) => {
    const cited = Object.values(checked).map(Number);
    if (!broken.disabled && !cited.length) throw new Error('Choose at least one rule.');
    await post('/v1/reports', { ...about, reason, comment, rules: cited, forward: Boolean(forward) });
    say('Report sent to the moderators');
  }, el('p', { class: 'dim' }, 'Only moderators see your report. The account is not told who reported it.'), why, broken, area('Additional comments', 'comment', { maxlength: 2000 }),
  origin && check(el('span', { class: 'text' }, `Also send the report and my comments to ${origin.domain}, without my name`), { name: 'forward' }));
  select.oninput = () => { broken.hidden = broken.disabled = select.value !== 'violation'; };
  select.oninput(); // a draft may have chosen a reason
  select.focus();
}

export const appeal = (of) => ask({ title: 'Appeal', verb: 'Submit appeal', about: of.action ?? of.username }, async ({ text }) => {
  await post('/v1/appeals', { ...of, text });
  say('Appeal sent to the moderators');
}, area('Why should this decision be changed?', 'text', { maxlength: 2000, required: true }, 'You can appeal a decision only once.'));

const appealable = {
  warn: 'You received a warning from a moderator', remove: 'A moderator removed your post', mark_sensitive: 'A moderator marked your post as sensitive',
  silence: 'Your account was silenced: only your followers see your posts', suspend: 'Your account was suspended', reset: 'A moderator created a password reset link for your account',
};

function title(n) {
  if (n.kind === 'renamed') return 'Your username has changed';
  return appealable[n.action] ?? {
    restore: n.post ? 'Your post is no longer marked as sensitive' : 'Your account was restored',
    approve: n.post ? 'Your post was approved' : 'Your account was approved',
    dismiss: n.excerpt ? 'Your post was not approved' : 'Your appeal was rejected',
  }[n.action] ?? 'Notice from the moderators';
}

// subject quotes the post that a notice is about.
function subject(n) {
  const box = el('div'), quote = (text) => el('blockquote', { class: 'text short', dir: 'auto' }, text);
  if (n.excerpt) box.append(quote(n.excerpt));
  else if (n.post) get(`/v1/posts/${part(n.post)}`).then((p) => box.append(quote(gist(p)), el('p', {}, el('a', { href: `#/post/${part(p.id)}` }, 'View post'))), () => {}); // it may be deleted
  return box;
}

function notice(n) {
  const why = n.kind === 'renamed' ? `Someone else registered @${n.old_username} first, during a network outage. You are now @${n.new_username}. Use this name to log in.` : n.action !== 'reset' && n.reason && `Reason: ${n.reason}`;
  const node = el('section', { class: 'card told' }, el('h2', {}, title(n), ' ', el('span', { class: 'dim' }, ago(n.at))), subject(n), el('p', { class: 'text', dir: 'auto' }, why),
    el('div', { class: 'row' }, button('Dismiss', async () => { await put(`/v1/users/me/notices/${part(n.id)}`, false); node.remove(); }),
      appealable[n.action] && button('Appeal', () => appeal({ action: n.id }))));
  return node;
}

// notices returns a box that loads the viewer's notices.
export function notices() {
  const box = el('div');
  get('/v1/users/me').then((user) => box.append(...(user.notices ?? []).map(notice)), () => {});
  return box;
}
