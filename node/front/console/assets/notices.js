// What a member says to the moderators, and what they and the system say to a member.

import { again, ago, ask, button, el, input, say } from './dom.js';
import { get, part, post, put } from './api.js';

// report asks why a post or an account is reported: about is {post} or {user}.
export const report = (about) => ask('Report', async (why) => {
  await post('/v1/reports', { ...about, ...why });
  say('The moderators will look at it');
}, el('p', { class: 'dim' }, 'Moderators see what you report. The account does not learn who did.'),
input('Reason', 'reason', { maxlength: 500, placeholder: 'Spam, harassment, …' }), input('What else they should know', 'comment', { maxlength: 2000, required: false }));

export const appeal = (of) => ask('Answer', async ({ text }) => {
  await post('/v1/appeals', { ...of, text });
  say('The moderators will read it');
}, input('Your answer', 'text', { maxlength: 2000 }, 'You can answer once'));

const against = {
  warn: 'A moderator writes to you', remove: 'A post of yours was removed', mark_sensitive: 'A post of yours was marked as sensitive',
  silence: 'Only your followers see what you do', suspend: 'Your account was suspended', reset: 'A moderator gave out a way into your account',
};
const others = { restore: 'What a moderator did was taken back', approve: 'What you waited for was approved', dismiss: 'What you asked for was declined' };

const notice = (n) => el('section', { class: 'card told' },
  el('h2', {}, against[n.action] ?? others[n.action] ?? 'You have another name', ' ', el('span', { class: 'dim' }, ago(n.at))),
  el('p', { class: 'text', dir: 'auto' }, n.kind === 'renamed' ? `When parts of the network met again, @${n.old_username} turned out to belong to an earlier account. You are @${n.new_username} now; log in with that name.` : n.reason),
  el('div', { class: 'row' }, button('Understood', async () => { await put(`/v1/users/me/notices/${part(n.id)}`, false); again(); }),
    against[n.action] && button('Answer', () => appeal({ action: n.id })), n.post && n.action !== 'remove' && el('a', { href: `#/post/${part(n.post)}` }, 'See the post')));

// notices returns a box that fills with those of the viewer.
export function notices() {
  const box = el('div');
  get('/v1/users/me').then((user) => box.append(...(user.notices ?? []).map(notice)), () => {});
  return box;
}
