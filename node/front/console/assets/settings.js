// The viewer's profile, account and preferences.

import { again, ask, button, dialog, el, field, form, input, many, say, submit } from './dom.js';
import { call, get, logIn, logOut, part, post, remember, send, upload, viewer } from './api.js';
import { pictureTypes } from './media.js';
import { notices } from './notices.js';
import { pictures } from './posts.js';

const maxFields = 4;
const section = (title, ...children) => el('section', { class: 'card' }, el('h2', {}, title), children);

function profile(user, path) {
  const line = (id, name, attributes) => el('input', { id, name, value: user[name] ?? '', ...attributes });
  const address = { inputmode: 'url', maxlength: 500, placeholder: 'https://…', spellcheck: 'false' };
  const pairs = Array.from({ length: maxFields }, (_, i) => [['name', 'Label', 64], ['value', 'Content', 255]].map(([part, label, maxlength]) =>
    el('input', { id: `field-${part}-${i}`, name: `fields[${i}].${part}`, 'aria-label': `${label} ${i + 1}`, placeholder: label, maxlength, dir: 'auto', value: user.fields?.[i]?.[part] ?? '' })));
  const choose = (label, name) => field(label, el('input', { id: `${name}-file`, type: 'file', accept: pictureTypes, onchange({ target }) {
    upload(`${path}/${name}`, target.files[0], null, 'PUT').then((changed) => { remember(changed); say('Saved'); again(); }, (error) => say(error.message, true));
  } }));
  return section('Profile', form({ 'aria-label': 'Your profile' }, async (f) => {
    const value = (name) => f.elements[name].value.trim();
    const wanted = { username: value('username').toLowerCase(), display_name: value('display_name'), bio: value('bio'), avatar: value('avatar'), header: value('header') };
    const changes = Object.fromEntries(Object.entries(wanted).filter(([name, v]) => v !== (user[name] ?? '')));
    const fields = pairs.map(([name, content]) => ({ name: name.value.trim(), value: content.value.trim() })).filter((x) => x.name || x.value);
    if (JSON.stringify(fields) !== JSON.stringify(user.fields ?? [])) changes.fields = fields;
    if (Object.keys(changes).length) Object.assign(user, await call('PATCH', path, changes));
    remember(user);
    say('Saved');
  },
  field('Name shown', line('display-name', 'display_name', { maxlength: 64, dir: 'auto' })),
  field('Username', line('username', 'username', { maxlength: 32, required: true, pattern: ' *@?[A-Za-z0-9_]+ *', title: 'Letters, digits and _', autocapitalize: 'none', spellcheck: 'false' }), 'Links and mentions use it'),
  field('About you', el('textarea', { id: 'bio', name: 'bio', rows: 3, maxlength: 500, dir: 'auto', value: user.bio })),
  choose('Upload your picture', 'avatar'), field('Picture', line('avatar', 'avatar', address), 'Or the address of a picture on the web'),
  choose('Upload a wide picture', 'header'), field('Wide picture above your profile', line('header', 'header', address)),
  el('fieldset', {}, el('legend', {}, 'More about you'), pairs.map((pair) => el('div', {}, pair.map((input) => el('div', { class: 'field' }, input))))),
  submit('Save')));
}

function password(user, path) {
  const word = (id, name, label, autocomplete, help) => field(label, el('input', { id, name, type: 'password', autocomplete, required: true, maxlength: 256, minlength: help && 8 }), help);
  return section('Password', form({ 'aria-label': 'Change the password' }, async (f) => {
    const [old, next] = ['current_password', 'new_password'].map((name) => f.elements[name].value);
    await call('PUT', `${path}/password`, { current_password: old, new_password: next });
    await logIn({ username: user.username, password: next }).catch(again); // with a second factor, the log-in follows
    say('Changed. Other devices are logged out.');
  }, el('input', { type: 'text', name: 'username', autocomplete: 'username', value: user.username, hidden: true, 'aria-label': 'Username' }),
  word('old-password', 'current_password', 'Password now', 'current-password'), word('new-password', 'new_password', 'New password', 'new-password', 'At least 8 characters'), submit('Change')));
}

const kinds = { mention: 'Mentions', reply: 'Answers', like: 'Likes', repost: 'Reposts', follow: 'Followers', follow_request: 'Follow requests', friend_request: 'Friend requests', friend_accept: 'New friends' };
const from = { all: 'from everybody', following: 'from those I follow', off: 'off' };

function notifications(preferences) {
  return section('Notifications', Object.entries(kinds).map(([kind, label]) => {
    const choice = el('select', { id: `about-${kind}` }, Object.entries(from).map(([v, l]) => el('option', { value: v, selected: v === (preferences[kind] ?? 'all') }, l)));
    choice.addEventListener('change', () => call('PATCH', '/v1/notifications/preferences', { [kind]: choice.value }).then(() => say('Saved'), (error) => say(error.message, true)));
    return el('div', { class: 'row setting' }, el('label', { class: 'grow', for: choice.id }, label), choice);
  }));
}

// devices lists where the account is logged in.
function devices() {
  const list = el('ul', { id: 'devices', class: 'plain' });
  const row = (s) => el('li', { class: 'row setting' }, el('span', { class: 'grow' }, el('strong', {}, s.device || 'Unknown device'), el('span', { class: 'dim' }, ' · since ', el('time', { datetime: s.created_at, 'data-fixed': '' }, new Date(s.created_at).toLocaleDateString()))),
    s.current ? el('span', { class: 'pill live' }, 'this one') : button(['Log out', el('span', { class: 'visually-hidden' }, ` ${s.device}`)], async () => { await call('DELETE', `/v1/sessions/${part(s.id)}`); await load(); }));
  const load = async () => list.replaceChildren(...(await get('/v1/sessions?limit=100')).items.map(row));
  load().catch((error) => list.append(el('li', { class: 'wrong' }, error.message)));
  return section('Devices', list, el('p', { class: 'dim' }, 'If a device of yours is lost, log it out and change your password.'),
    el('div', { class: 'row' }, button('Log out', () => logOut(), { id: 'leave' }), button('Log out everywhere', () => logOut(true), { id: 'leave-all' })));
}

async function save(path) {
  const response = await send('GET', `${path}/export`);
  const href = URL.createObjectURL(await response.blob());
  el('a', { href, download: 'grapevine-export.ndjson' }).click();
  setTimeout(() => URL.revokeObjectURL(href), 60000);
}

function data(path) {
  const file = el('input', { id: 'archive', type: 'file', accept: '.ndjson', required: true });
  return section('Your data',
    el('p', {}, 'Everything that belongs to your account, in one file. Any account can import it, here or on another cluster.'), button('Export', () => save(path), { id: 'export' }),
    form({ 'aria-label': 'Import' }, async () => {
      const made = await (await send('POST', `${path}/import`, { type: 'application/x-ndjson', body: file.files[0] })).json();
      say(`Imported: ${made.posts} posts, ${made.following} follows${made.complete ? '' : '. The file is incomplete'}`);
    }, field('Import a file', file), el('button', { type: 'submit' }, 'Import')));
}

function removal(user, path) {
  return el('details', { class: 'card' }, el('summary', {}, 'Delete the account'), form({ 'aria-label': 'Delete the account' }, async (f) => {
    if (f.elements.confirm.value !== user.username) throw new Error(`Write ${user.username} to confirm.`);
    await call('DELETE', path);
    await logOut().catch(() => {}); // its token has ended with it
    location.replace('#/');
  }, el('p', {}, 'Your profile, posts, follows and lists are deleted for everybody. They cannot be brought back.'),
  field(`Write ${user.username} to confirm`, el('input', { id: 'confirm', name: 'confirm', required: true, autocomplete: 'off', autocapitalize: 'none' })), el('button', { type: 'submit', class: 'danger' }, 'Delete for ever')));
}

const proof = () => input('Your password', 'password', { type: 'password', autocomplete: 'current-password' });

function enrol(path) {
  ask('Go on', async (word) => {
    const { qr, secret } = await post(path, word);
    ask('Turn on', async (code) => {
      const { recovery_codes: codes } = await call('PUT', path, code);
      dialog('Recovery codes', el('p', {}, 'Keep them apart from your phone. Each lets you in once without it. You see them only now.'), el('pre', {}, codes.join('\n'))).addEventListener('close', again);
    }, el('p', {}, 'Scan this with an authenticator app, or type ', el('code', {}, secret)), el('img', { class: 'qr', src: `data:image/png;base64,${qr}`, alt: 'QR code' }), input('The code that it shows', 'code', { autocomplete: 'one-time-code' }));
  }, proof());
}

function security(s, path) {
  const row = (text, control) => el('div', { class: 'row setting' }, el('span', { class: 'grow text' }, text), control);
  const address = () => ask('Set the address', async (f) => { await call('PUT', `${path}/email`, { email: '', ...f }); again(); },
    input('E-mail address', 'email', { type: 'email', required: false, value: s.email }, 'For a lost password, and word from moderators. Nobody else sees it.'), proof());
  const end = () => ask('Turn off', async (word) => { await post(`${path}/two-factor/disable`, word); again(); }, proof());
  return section('Getting in', row(s.email ?? 'No e-mail address: only a moderator can help with a lost password', button('Change', address, { id: 'email' })),
    s.unconfirmed_email && el('p', {}, el('a', { href: '#/confirm' }, `Enter the code that was sent to ${s.unconfirmed_email}`)),
    row(`Two-factor log-in is ${s.two_factor ? `on, with ${many(s.recovery_codes, 'recovery code')}` : 'off'}`, button(s.two_factor ? 'Turn off' : 'Turn on', s.two_factor ? end : () => enrol(`${path}/two-factor`), { id: 'two-factor' })));
}

const protection = (user, path, id, label) => el('div', { class: 'row setting' }, el('label', { class: 'grow', for: id }, label), el('input', { id, type: 'checkbox', checked: user[id], onchange({ target }) {
  call('PATCH', path, { [id]: target.checked }).then(() => say('Saved'), (error) => { target.checked = !target.checked; say(error.message, true); });
} }));

const mutedWords = ({ words }, path) => section('Muted words', form({ id: 'muted-words', 'aria-label': 'Muted words' }, async (f) => {
  await call('PUT', `${path}/muted-words`, { words: f.elements.words.value.split('\n').map((w) => w.trim()).filter(Boolean) });
  say('Saved');
}, field('Hide posts with these, one a line', el('textarea', { name: 'words', dir: 'auto', value: words.join('\n') })), submit('Save')));

export async function settings() {
  const path = `/v1/users/${part(viewer().id)}`;
  const [user, preferences, safety, muted] = await Promise.all([get(path), get('/v1/notifications/preferences'), get(`${path}/security`), get(`${path}/muted-words`)]);
  const all = el('input', { id: 'pictures', type: 'checkbox', checked: pictures.areShown(), onchange: () => { pictures.show(all.checked); dispatchEvent(new Event('account')); } });
  return el('div', { class: 'settings' }, el('h1', {}, 'Settings'), notices(), profile(user, path), notifications(preferences),
    section('Privacy', protection(user, path, 'locked', 'Approve new followers'), protection(user, path, 'unsearchable', 'Keep my account and posts out of search'),
      el('div', { class: 'row setting' }, el('label', { class: 'grow', for: 'pictures' }, 'Show pictures from other websites'), all),
      el('p', { class: 'dim' }, 'People choose pictures anywhere on the web. A website that you load one from learns your address and when you look.'),
      el('ul', { class: 'plain links' }, el('li', {}, el('a', { href: '#/muted' }, 'Muted accounts')), el('li', {}, el('a', { href: '#/blocked' }, 'Blocked accounts')))),
    mutedWords(muted, path),
    section('For programs', el('p', {}, 'Programs of yours can leave work in queues, and do it whenever they have time. ', el('a', { href: '#/jobs' }, 'See your jobs'))),
    password(user, path), security(safety, path),
    devices(), data(path), removal(user, path));
}
