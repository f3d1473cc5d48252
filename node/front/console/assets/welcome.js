// The landing page, sign-up, login and account recovery.

import { area, button, el, field, form, input, say, submit, values } from './dom.js';
import { call, logIn, part, signUp, viewer } from './api.js';
import { agreement, hero, loadCommunity, rules } from './community.js';
import { appeal } from './notices.js';

const username = (id, attributes) => el('input', { id: `${id}-name`, name: 'username', autocomplete: 'username', required: true, maxlength: 32, autocapitalize: 'none', spellcheck: 'false', ...attributes });
const password = (id, autocomplete, minlength) => el('input', { id: `${id}-word`, name: 'password', type: 'password', autocomplete, required: true, maxlength: 256, minlength });
const entered = (f) => ({ ...values(f), username: f.elements.username.value.trim().replace(/^@/, '') });
const openly = (path, body) => call('POST', path, body, { anonymous: true });

function signingUp(mode, invite, c) {
  const told = (text) => el('section', { class: 'card', role: 'status', tabindex: -1 }, el('h2', {}, 'Create an account'), el('p', {}, text));
  if (mode === 'closed') return told('This community is not accepting new members right now.');
  return form({ class: 'card', 'aria-label': 'Sign up', id: 'signup', draft: `sign-up ${invite}` }, async (f) => {
    const who = entered(f), code = who.email && `Open the link in the email to ${who.email} to confirm your address.`;
    if (await signUp(who)) return code && say(code);
    const thanks = told(`Thanks for signing up. You can log in once a moderator has approved your account. ${code ? `You will be told by email. ${code}` : 'You gave no email address, so try logging in later.'}`);
    f.replaceWith(thanks);
    thanks.focus();
  }, el('h2', {}, 'Create an account'),
  field('Username', username('signup', { pattern: ' *@?[A-Za-z0-9_]+ *', title: 'Letters, numbers and underscores' }), 'Letters, numbers and underscores'),
  field('Display name', el('input', { id: 'display', name: 'display_name', autocomplete: 'name', maxlength: 64 }), 'Optional'),
  input('Email address', 'email', { type: 'email', autocomplete: 'email', maxlength: 254, required: false },
    `Optional and private. You need it to ${mode === 'approval' && !invite ? 'be told of your approval, and to ' : ''}reset your password.`),
  field('Password', password('signup', 'new-password', 8), 'At least 8 characters'),
  invite || mode === 'invite' ? input('Invite code', 'invite', { value: invite })
    : mode === 'approval' && area('Why do you want to join?', 'reason', { maxlength: 500 }, 'New accounts need approval. Only moderators see your answer.'),
  c.rules.length > 0 && el('p', { class: 'dim' }, 'By signing up, you agree to follow the rules of this community.'), agreement(c), submit('Sign up'));
}

function loggingIn() {
  const more = el('div');
  return form({ class: 'card', 'aria-label': 'Log in', id: 'login', draft: 'login' }, (f) => logIn(entered(f)).catch((error) => {
    const { code, ...who } = entered(f);
    if (error.field === 'code' && !f.elements.code) more.replaceChildren(input('Two-factor code or recovery code', 'code', { autocomplete: 'one-time-code' }));
    const [, suspended] = error.message.match(/^(.*)[;.] [^;.]* \/v1\/appeals\b/s) ?? [];
    if (suspended) more.replaceChildren(button('Appeal this decision', () => appeal(who)));
    throw suspended ? new Error(suspended) : error;
  }), el('h2', {}, 'Log in'), field('Username or email address', username('login', { maxlength: 254 })), field('Password', password('login', 'current-password')), more,
  el('div', { class: 'row' }, submit('Log in'), el('a', { class: 'dim', href: '#/reset' }, 'Forgot your password?')));
}

// welcome is also shown in place of a view that needs a login, which appears after logging in.
export async function welcome(invite) {
  if (viewer()) {
    location.replace('#/home');
    return el('p');
  }
  const c = await loadCommunity();
  const forms = [signingUp(c.settings.sign_up, invite, c), loggingIn()];
  const isReturning = location.hash.length > 2 && !invite; // a visitor with a deep link probably has an account
  const pair = el('div', { class: 'pair' }, isReturning ? forms.reverse() : forms);
  return el('div', {}, hero(c), isReturning ? [pair, rules(c)] : [rules(c), pair],
    el('p', { class: 'dim' }, c.settings.members_only ? 'Only members can read this community' : el('a', { href: '#/public' }, 'Browse public posts'), ' · ', el('a', { href: '#/about' }, 'About this community')));
}

export const reset = (code) => el('div', {}, el('h1', {}, 'Reset your password'),
  !code && form({ class: 'card', id: 'lost-password', 'aria-label': 'Request a reset code' }, async (f) => {
    const who = values(f).who.trim();
    await openly('/v1/password-resets', { [who.indexOf('@') > 0 ? 'email' : 'username']: who });
    say('If the account has a confirmed email address, a reset code has been sent to it');
  }, input('Username or email address', 'who', { autocapitalize: 'none' }, 'If your account has no email address, ask a moderator for a reset link.'), submit('Send reset code')),
  form({ class: 'card', id: 'reset', 'aria-label': 'Set new password' }, async (f) => {
    const { code, ...word } = values(f);
    await openly(`/v1/password-resets/${part(code)}`, word);
    say('Password changed. Log in with your new password.');
    location.replace('#/login');
  }, input('Reset code', 'code', { value: code, autocomplete: 'one-time-code' }), input('New password', 'new_password', { type: 'password', autocomplete: 'new-password', minlength: 8 }), submit('Set new password')));

// confirmation waits for a click, because email scanners open links.
export const confirmation = (code) => el('div', {}, el('h1', {}, 'Confirm your email address'), form({ class: 'card', 'aria-label': 'Confirm' }, async (f) => {
  await openly(`/v1/email-confirmations/${part(values(f).code)}`);
  say('Email address confirmed');
  location.replace(viewer() ? '#/settings' : '#/login');
}, input('Confirmation code', 'code', { value: code, autocomplete: 'one-time-code' }), submit('Confirm')));
