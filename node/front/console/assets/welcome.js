// The first page, where people sign up and log in, and the pages by which they get back in.

import { button, el, field, form, input, say, submit, values } from './dom.js';
import { call, get, isApart, logIn, part, signUp, viewer } from './api.js';
import { appeal } from './notices.js';

const username = (id, attributes) => el('input', { id: `${id}-name`, name: 'username', autocomplete: 'username', required: true, maxlength: 32, autocapitalize: 'none', spellcheck: 'false', ...attributes });
const password = (id, autocomplete, minlength) => el('input', { id: `${id}-word`, name: 'password', type: 'password', autocomplete, required: true, maxlength: 256, minlength });
const entered = (f) => ({ ...values(f), username: f.elements.username.value.trim().replace(/^@/, '') });
const openly = (path, body) => call('POST', path, body, { anonymous: true });

function signingUp(mode, invite) {
  const told = (text) => el('section', { class: 'card', role: 'status' }, el('h2', {}, 'New here?'), el('p', {}, text));
  if (mode === 'closed') return told('This community takes no new accounts.');
  return form({ class: 'card', 'aria-label': 'Sign up', id: 'signup' }, async (f) => {
    if (!await signUp(entered(f))) f.replaceWith(told('A moderator will look at your sign-up. Then you can log in.'));
  }, el('h2', {}, 'New here?'),
  field('Username', username('signup', { pattern: ' *@?[A-Za-z0-9_]+ *', title: 'Letters, digits and _' }), 'Letters, digits and _'),
  field('Name shown', el('input', { id: 'display', name: 'display_name', autocomplete: 'name', maxlength: 64 }), 'As you like it, or none'),
  field('Password', password('signup', 'new-password', 8), 'At least 8 characters'),
  invite || mode === 'invite' ? input('Invitation', 'invite', { value: invite }) : mode === 'approval' && input('Why you want to join', 'reason', { maxlength: 500 }, 'A moderator reads it'), submit('Sign up'));
}

function loggingIn() {
  const more = el('div');
  return form({ class: 'card', 'aria-label': 'Log in', id: 'login' }, (f) => logIn(entered(f)).catch((error) => {
    const { code, ...who } = entered(f);
    if (error.field === 'code') more.replaceChildren(input('Code', 'code', { autocomplete: 'one-time-code' }));
    const [, suspended] = error.message.match(/^(.*); .* \/v1\/appeals$/s) ?? [];
    if (suspended) more.replaceChildren(button('Answer the moderators', () => appeal(who)));
    throw suspended ? new Error(suspended) : error;
  }), el('h2', {}, 'Log in'), field('Username', username('login')), field('Password', password('login', 'current-password')), more,
  el('div', { class: 'row' }, submit('Log in'), el('a', { class: 'dim', href: '#/reset' }, 'Lost your password?')));
}

// welcome is also shown in place of a view that needs a login; that view follows when there is one.
export async function welcome(invite) {
  if (viewer()) {
    location.replace('#/home');
    return el('p');
  }
  const { sign_up: mode } = await get('/v1/moderation/settings').catch(() => ({}));
  const forms = [signingUp(mode, invite), loggingIn()];
  if (location.hash.length > 2 && !invite) forms.reverse(); // who asks for more than the start has been here before
  return el('div', {}, el('section', { class: 'hero' },
    el('h1', {}, 'Heard it through the grapevine'),
    el('p', {}, 'A social network without a master: every node serves everything, and any of them may fail. Sign up, follow somebody, post — and open another node to see it arrive there.')),
  el('div', { class: 'pair' }, forms),
  el('p', { class: 'dim' }, el('a', { href: '#/public' }, 'Look around without an account'), ' · ', el('a', { href: '/docs' }, 'Read the API'), !isApart && [' · ', el('a', { href: '#/cluster' }, 'Operate the cluster')]));
}

export const reset = (code) => el('div', {}, el('h1', {}, 'A new password'),
  !code && form({ class: 'card', id: 'lost-password', 'aria-label': 'Ask for a code' }, async (f) => {
    const who = values(f).who.trim();
    await openly('/v1/password-resets', { [who.indexOf('@') > 0 ? 'email' : 'username']: who });
    say('If the account has a confirmed address, a code is on its way');
  }, input('Username or e-mail address', 'who', { autocapitalize: 'none' }, 'If you gave no address, ask a moderator for a code'), submit('Send a code')),
  form({ class: 'card', id: 'reset', 'aria-label': 'Set the password' }, async (f) => {
    const { code, ...word } = values(f);
    await openly(`/v1/password-resets/${part(code)}`, word);
    say('Log in with your new password');
    location.replace('#/login');
  }, input('Code', 'code', { value: code }), input('New password', 'new_password', { type: 'password', autocomplete: 'new-password', minlength: 8 }), submit('Set the password')));

// confirmation waits for a click, since programs that check e-mail open its links.
export const confirmation = (code) => el('div', {}, el('h1', {}, 'Confirm your address'), form({ class: 'card', 'aria-label': 'Confirm' }, async (f) => {
  await openly(`/v1/email-confirmations/${part(values(f).code)}`);
  say('Confirmed');
  location.replace('#/settings');
}, input('Code', 'code', { value: code }), submit('Confirm')));
