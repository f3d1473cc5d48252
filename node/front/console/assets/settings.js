// The viewer's profile, preferences and account. Each section updates itself, so that none disturbs
// what is being typed in another.

import { again, area, ask, button, choice, dialog, editor, el, field, form, input, many, say, secret, submit } from './dom.js';
import { call, federation, get, logIn, logOut, part, post, postingDefaults, put, remember, viewer } from './api.js';
import { kinds } from './inbox.js';
import { quotePolicies } from './composer.js';
import { languages } from './languages.js';
import { imageField } from './media.js';
import { notices } from './notices.js';
import { audiences } from './text.js';
import { transfer } from './transfer.js';
import { picture, pictures } from './users.js';

const maxFields = 4;
const section = (title, ...children) => el('section', { class: 'card' }, el('h2', {}, title), children);
const links = (...all) => el('ul', { class: 'plain links' }, all.map(([href, label]) => el('li', {}, el('a', { href }, label))));

function profile(user, path) {
  const line = (id, name, attributes) => el('input', { id, name, value: user[name] ?? '', ...attributes });
  const pairs = Array.from({ length: maxFields }, (_, i) => [['name', 'Label', 64], ['value', 'Content', 255]].map(([part, label, maxlength]) =>
    el('input', { id: `field-${part}-${i}`, name: `fields[${i}].${part}`, 'aria-label': `${label} ${i + 1}`, placeholder: label, maxlength, dir: 'auto', value: user.fields?.[i]?.[part] ?? '' })));
  const external = (name) => (user[name]?.startsWith('https://') ? user[name] : '');
  const image = (label, name) => imageField(label, name, `${path}/${name}`, () => user[name] && (picture(user[name]) ?? true), async () => {
    const wasUntouched = f.elements[name].value === external(name);
    user[name] = (await get(path))[name];
    if (wasUntouched) f.elements[name].value = '';
    remember(user);
  });
  const images = [image('Avatar', 'avatar'), image('Header image', 'header')];
  const address = (label, name) => field(label, line(name, name, { value: external(name), inputmode: 'url', maxlength: 500, placeholder: 'https://…', spellcheck: 'false' }));
  const f = editor({ 'aria-label': 'Your profile' }, async () => {
    const value = (name) => f.elements[name].value.trim();
    const wanted = { username: value('username').toLowerCase(), display_name: value('display_name'), bio: value('bio') };
    const changes = Object.fromEntries(Object.entries(wanted).filter(([name, v]) => v !== (user[name] ?? '')));
    for (const name of ['avatar', 'header']) if (value(name) !== external(name)) changes[name] = value(name);
    const fields = pairs.map(([name, content]) => ({ name: name.value.trim(), value: content.value.trim() })).filter((x) => x.name || x.value);
    if (JSON.stringify(fields) !== JSON.stringify(user.fields ?? [])) changes.fields = fields;
    if (Object.keys(changes).length) user = await call('PATCH', path, changes);
    remember(user);
    images.forEach((i) => i.redraw());
  },
  field('Display name', line('display-name', 'display_name', { maxlength: 64, dir: 'auto' })),
  field('Username', line('username', 'username', { maxlength: 32, required: true, pattern: ' *@?[A-Za-z0-9_]+ *', title: 'Letters, numbers and underscores', autocapitalize: 'none', spellcheck: 'false' }), 'People use it to mention you and link to your profile.'),
  area('Bio', 'bio', { id: 'bio', rows: 3, maxlength: 500, value: user.bio }), images,
  el('details', { class: 'field', open: Boolean(external('avatar') || external('header')) }, el('summary', { class: 'dim' }, 'Use images from another website'), address('Avatar URL', 'avatar'), address('Header image URL', 'header')),
  el('fieldset', {}, el('legend', {}, 'Extra fields'), pairs.map((pair) => el('div', {}, pair.map((control) => el('div', { class: 'field' }, control))))));
  return section('Profile', f);
}

function featuredTags(tags, path) {
  const change = async (tag, on) => {
    await put(`/v1/featured-tags/${part(tag)}`, on);
    node.replaceWith(featuredTags((await get(`${path}/featured-tags`)).items, path));
    document.getElementById('featured-tag').focus();
  };
  const row = (t) => el('li', { class: 'row beside setting' }, el('span', { class: 'grow text', dir: 'auto' }, `#${t.name}`, el('span', { class: 'dim line' }, many(t.posts, 'post'))),
    button(['Remove', el('span', { class: 'visually-hidden' }, ` #${t.name}`)], () => change(t.tag, false)));
  const node = section('Featured hashtags', tags.length > 0 && el('ul', { id: 'featured-tags', class: 'plain' }, tags.map(row)),
    form({ 'aria-label': 'Feature a hashtag', draft: false }, (f) => change(f.elements.tag.value.trim(), true),
      field('Hashtag', el('input', { id: 'featured-tag', name: 'tag', required: true, maxlength: 65, dir: 'auto', autocapitalize: 'none' }), 'Your profile gets a tab with your posts that have it.'), el('button', { type: 'submit' }, 'Add hashtag')));
  return node;
}

const posting = (d, path) => section('Posting defaults', editor({ id: 'posting', 'aria-label': 'Posting defaults' }, async ({ elements: { visibility, language, quote_policy: quoting } }) => {
  postingDefaults.set(await call('PATCH', `${path}/posting-defaults`, { visibility: visibility.value, language: language.value, quote_policy: quoting.value }));
}, choice('Visibility', 'visibility', audiences, d.visibility), choice('Language', 'language', languages(d.language, 'Not set'), d.language),
choice('Who may quote your posts', 'quote_policy', quotePolicies, d.quote_policy ?? 'public')));

function password(path) {
  const word = (id, name, label, autocomplete, help) => field(label, el('input', { id, name, type: 'password', autocomplete, required: true, maxlength: 256, minlength: help && 8 }), help);
  return section('Password', form({ 'aria-label': 'Change password' }, async (f) => {
    const [old, next] = ['current_password', 'new_password'].map((name) => f.elements[name].value);
    await call('PUT', `${path}/password`, { current_password: old, new_password: next });
    await logIn({ username: viewer().username, password: next }).catch(again); // with two-factor authentication, the login form follows
    f.elements.current_password.value = f.elements.new_password.value = '';
    say('Password changed. Your other sessions were logged out.');
  }, el('input', { type: 'text', name: 'username', autocomplete: 'username', value: viewer().username, hidden: true, 'aria-label': 'Username' }),
  word('old-password', 'current_password', 'Current password', 'current-password'), word('new-password', 'new_password', 'New password', 'new-password', 'At least 8 characters'), submit('Change password')));
}

const from = { all: 'From everyone', following: 'From people I follow', off: 'Off' };

function notifications(preferences) {
  return section('Notifications', Object.entries(kinds).filter(([kind, [, , label]]) => label && (viewer().role || !['sign_up', 'report'].includes(kind))).map(([kind, [, , label]]) => {
    const select = el('select', { id: `about-${kind}` }, Object.entries(from).map(([v, l]) => el('option', { value: v, selected: v === (preferences[kind] ?? 'all') }, l)));
    select.addEventListener('change', () => call('PATCH', '/v1/notifications/preferences', { [kind]: select.value }).then(() => say('Changes saved'), (error) => say(error.message, true)));
    return el('div', { class: 'row setting' }, el('label', { class: 'grow', for: select.id }, label), select);
  }));
}

// sessions lists the account's logins and the apps that it has authorized.
function sessions() {
  const list = el('ul', { id: 'devices', class: 'plain' });
  const row = (s) => el('li', { class: 'row beside setting' },
    el('span', { class: 'grow text' }, el('strong', { dir: 'auto' }, s.device || 'Unknown device'), ' ', s.app && el('span', { class: 'pill' }, 'App'),
      el('span', { class: 'dim line' }, `${s.app ? 'Authorized' : 'Logged in'} ${new Date(s.created_at).toLocaleDateString([], { dateStyle: 'medium' })}`, s.app?.website && ` · ${s.app.website}`),
      s.app && el('span', { class: 'dim line' }, `Permissions: ${(s.app.permissions ?? s.app.scopes).join(' · ')}`)),
    s.current ? el('span', { class: 'pill live' }, 'This session')
      : button([s.app ? 'Revoke' : 'Log out', el('span', { class: 'visually-hidden' }, ` ${s.device}`)], async () => { await call('DELETE', `/v1/sessions/${part(s.id)}`); await load(); }));
  const load = async () => list.replaceChildren(...(await get('/v1/sessions?limit=100')).items.map(row));
  load().catch((error) => list.append(el('li', { class: 'wrong' }, error.message)));
  return section('Sessions and apps', list, el('p', { class: 'dim' }, 'If you lose a device, log it out here and change your password.'),
    el('div', { class: 'row' }, button('Log out', () => logOut(), { id: 'leave' }), button('Log out everywhere', () => logOut(true), { id: 'leave-all' })));
}

const removal = (path) => el('details', { class: 'card', id: 'removal' }, el('summary', {}, 'Delete account'), form({ 'aria-label': 'Delete account', draft: false }, async (f) => {
  if (f.elements.confirm.value !== viewer().username) throw new Error(`Type ${viewer().username} to confirm.`);
  await call('DELETE', path);
  await logOut().catch(() => {}); // the token was deleted with the account
  location.replace('#/');
}, el('p', {}, 'This deletes your profile, posts, follows and lists. It cannot be undone.'),
field('Type your username to confirm', el('input', { id: 'confirm', name: 'confirm', required: true, autocomplete: 'off', autocapitalize: 'none' })), el('button', { type: 'submit', class: 'danger' }, 'Delete account permanently')));

const proof = () => input('Your password', 'password', { type: 'password', autocomplete: 'current-password' });

function enrol(path, done) {
  ask({ title: 'Confirm your password', verb: 'Continue' }, async (word) => {
    const { qr, secret: key } = await post(path, word);
    ask({ title: 'Set up two-factor authentication', verb: 'Enable' }, async (code) => {
      const { recovery_codes: codes } = await call('PUT', path, code);
      dialog('Recovery codes', el('p', {}, 'If you lose your phone, you can log in with one of these codes. Each works once. Store them somewhere safe now: they will not be shown again.'), secret(codes.join('\n')));
      done();
    }, el('p', {}, 'Scan this QR code with an authenticator app, or enter the key below.'), el('img', { class: 'qr', src: `data:image/png;base64,${qr}`, alt: 'QR code' }), secret(key, { id: 'factor-key' }),
    input('Code from the app', 'code', { autocomplete: 'one-time-code', inputmode: 'numeric' }));
  }, proof());
}

function security(s, path) {
  const reload = () => get(`${path}/security`).then((now) => node.replaceWith(security(now, path)), (error) => say(error.message, true));
  const row = (label, text, control) => el('div', { class: 'row beside setting' }, el('span', { class: 'grow text' }, el('strong', {}, label), el('span', { class: 'dim line' }, text)), control);
  const address = () => ask({ title: 'Change email address', verb: 'Save' }, async (f) => { await call('PUT', `${path}/email`, { email: '', ...f }); await reload(); },
    input('Email address', 'email', { type: 'email', required: false, value: s.unconfirmed_email ?? s.email }, 'Used for password resets and messages from moderators. It is not shown to anyone.'), proof());
  const disable = () => ask({ title: 'Confirm your password', verb: 'Disable two-factor authentication' }, async (word) => { await post(`${path}/two-factor/disable`, word); await reload(); }, proof());
  const node = section('Security', row('Email address', s.email ?? 'Not set. Without one, only a moderator can reset your password.', button('Change', address, { id: 'email' })),
    s.unconfirmed_email && el('p', {}, el('a', { href: '#/confirm' }, `Enter the confirmation code sent to ${s.unconfirmed_email}`)),
    row('Two-factor authentication', s.two_factor ? `On, ${many(s.recovery_codes, 'recovery code')} left` : 'Off',
      button(s.two_factor ? 'Disable' : 'Set up', s.two_factor ? disable : () => enrol(`${path}/two-factor`, reload), { id: 'two-factor' })));
  return node;
}

const toggle = (id, label, checked, onchange) => el('div', { class: 'row beside setting' }, el('label', { class: 'grow', for: id }, label), el('input', { id, type: 'checkbox', checked, onchange }));
const protection = (user, path, id, label) => toggle(id, label, user[id], ({ target }) => {
  call('PATCH', path, { [id]: target.checked }).then(() => say('Changes saved'), (error) => { target.checked = !target.checked; say(error.message, true); });
});

const filtering = ({ words }, path) => section('Filters', editor({ id: 'muted-words', 'aria-label': 'Muted words' },
  (f) => call('PUT', `${path}/muted-words`, { words: f.elements.words.value.split('\n').map((w) => w.trim()).filter(Boolean) }),
  area('Muted words, one per line', 'words', { value: words.join('\n') }, 'Posts that contain them are hidden.')),
links(['#/filters', 'Filters with warnings, contexts and expiry'], ['#/muted', 'Muted accounts'], ['#/blocked', 'Blocked accounts'], ['#/tags', 'Followed hashtags']));

export async function settings() {
  const path = `/v1/users/${part(viewer().id)}`;
  const [user, preferences, safety, muted, defaults, featured] = await Promise.all([path, '/v1/notifications/preferences', `${path}/security`, `${path}/muted-words`, `${path}/posting-defaults`, `${path}/featured-tags`].map(get));
  return el('div', { class: 'settings' }, el('h1', {}, 'Settings'), notices(), profile(user, path), featuredTags(featured.items, path), posting(defaults, path), notifications(preferences),
    section('Privacy', protection(user, path, 'locked', 'Approve new followers manually'), protection(user, path, 'unsearchable', 'Hide my profile and posts from search'),
      protection(user, path, 'unindexed', 'Hide only my posts from search'), protection(user, path, 'undiscoverable', 'Do not suggest my profile or posts to others'),
      protection(user, path, 'private_follows', 'Hide my followers, follows and friends'), protection(user, path, 'bot', 'Mark this account as automated'),
      toggle('pictures', 'Load profile images from other websites', pictures.areShown(), ({ target }) => { pictures.show(target.checked); dispatchEvent(new Event('account')); }),
      el('p', { class: 'dim' }, 'Those websites can see your IP address and when you view their images.')),
    filtering(muted, path), password(path), security(safety, path), sessions(), section('Import and export', transfer(path)),
    federation.get() && section('Other servers', links(['#/settings/domains', 'Blocked domains'], ['#/settings/move', 'Move account'])),
    section('Developers', links(['#/jobs', 'Job queues'], ['/docs', 'API reference'])), removal(path));
}
