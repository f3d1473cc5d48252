// The frame of the page. It selects the view for the location, and brings events to it.

import { age, button, byID, el, empty, icon, say } from './dom.js';
import { get, isApart, logOut, part, remember, viewer } from './api.js';
import { connect } from './stream.js';
import { change, face, nameOf, person, keptViews, write } from './posts.js';
import { help, press } from './keys.js';
import { search, trends } from './search.js';
import { confirmation, reset, welcome } from './welcome.js';
import * as timelines from './timelines.js';
import * as threads from './thread.js';
import * as people from './people.js';
import * as inbox from './inbox.js';
import * as messages from './messages.js';

const views = [
  [/^\/?$/, welcome], [/^\/login$/, welcome], [/^\/menu$/, menu],
  [/^\/join\/(.+)$/, welcome], [/^\/reset(?:\/(.+))?$/, reset], [/^\/confirm(?:\/(.+))?$/, confirmation],
  [/^\/bookmarks$/, timelines.bookmarks, true], [/^\/likes$/, timelines.likes, true],
  [/^\/moderation(?:\/(open|resolved|log|filters|joining|user|post)(?:\/(.+))?)?$/, async (page, id) => (await import('./moderation.js')).moderation(page, id), true],
  [/^\/home$/, timelines.home, true], [/^\/public$/, timelines.everybody], [/^\/tag\/(.+)$/, timelines.tagged],
  [/^\/mentions$/, timelines.mentions, true], [/^\/lists$/, timelines.lists, true], [/^\/list\/(.+)$/, timelines.list, true],
  [/^\/post\/([^/]+)$/, threads.thread], [/^\/post\/([^/]+)\/likes$/, threads.likes], [/^\/post\/([^/]+)\/reposts$/, threads.reposts], [/^\/post\/([^/]+)\/history$/, threads.versions],
  [/^\/me$/, () => { location.replace(`#/user/${part(viewer().id)}`); return el('p'); }, true],
  [/^\/user\/([^/]+)$/, people.profile], [/^\/user\/([^/]+)\/(replies|common)$/, people.profile], [/^\/(following|followers|friends)\/(.+)$/, people.related],
  [/^\/blocked$/, people.blocked, true], [/^\/muted$/, people.muted, true],
  [/^\/search(?:\?(.*))?$/, search],
  [/^\/notifications$/, inbox.notifications, true], [/^\/channel\/(.+)$/, inbox.channel, true],
  [/^\/messages$/, messages.conversations, true], [/^\/messages\/(.+)$/, messages.conversation, true],
  [/^\/jobs$/, async () => (await import('./jobs.js')).queues(), true], [/^\/jobs\/([^/]+)\/(waiting|leased|done|dead)$/, async (name, state) => (await import('./jobs.js')).queue(name, state), true],
  [/^\/jobs\/([^/]+)\/tokens$/, async (name) => (await import('./jobs.js')).tokens(name), true],
  [/^\/settings$/, async () => (await import('./settings.js')).settings(), true],
  [/^\/cluster(?:\/(.*))?$/, async (view) => (isApart ? failed('Cluster', 'This node shows it only at the address of its --admin.') : (await import('./operator.js')).operator(view))],
];

const always = 'always', never = 'never', loggedIn = 'in', loggedOut = 'out', staff = 'staff';
const links = [ // those of the last column are shown on phones, the others in the menu there
  ['#/home', 'Home', 'home', loggedIn, true], ['#/public', 'Public', 'public', loggedOut, true], ['#/search', 'Search', 'search', always, true],
  ['#/notifications', 'Notifications', 'bell', loggedIn, true], ['#/messages', 'Messages', 'direct', loggedIn, true], ['#/channel/lobby', 'Channels', 'hash', loggedIn], ['#/lists', 'Lists', 'list', loggedIn],
  ['#/bookmarks', 'Bookmarks', 'bookmark', loggedIn], ['#/moderation', 'Moderation', 'shield', staff], ['#/me', 'Profile', 'user', loggedIn], ['#/settings', 'Settings', 'settings', loggedIn], ['#/cluster', 'Cluster', 'cluster', isApart ? never : always], ['#/login', 'Log in', 'user', loggedOut, true],
];

const counter = el('span', { class: 'badge', hidden: true });
let unread = 0;

function showUnread(n) {
  unread = n;
  counter.hidden = n === 0;
  counter.textContent = n >= 100 ? '99+' : String(n);
  counter.setAttribute('aria-label', `${n} unread`);
  entitle();
}

function entitle() {
  const heading = byID('main').querySelector('h1')?.textContent;
  document.title = `${unread ? `(${unread}) ` : ''}${heading ? `${heading} · ` : ''}Grapevine`;
}

let asked = 0, answered = 0;

// refreshUnread shows the count, unless the answer to a later call has come first.
async function refreshUnread() {
  const mine = ++asked;
  const n = await inbox.unread().catch(() => {}); // refresh asks again
  if (n === undefined || mine < answered) return;
  answered = mine;
  showUnread(n);
}

const isHere = (href) => location.hash === href || location.hash.startsWith(`${href.split('/', 2).join('/')}/`) || (href === '#/me' && location.hash === `#/user/${part(viewer()?.id ?? '')}`);
const usable = () => links.filter(([, , , when]) => when === always || (when === staff && viewer()?.role) || when === (viewer() ? loggedIn : loggedOut));
const entry = ([href, label, sign, , isFirst]) => el('a', { href, class: isFirst ? 'first' : undefined, title: label, 'aria-current': isHere(href) ? 'page' : undefined }, icon(sign), el('span', {}, label), label === 'Notifications' && counter);

function drawNav() {
  byID('nav').replaceChildren(...usable().map(entry),
    viewer() ? el('button', { type: 'button', class: 'main new', title: 'Write a post (c)', onclick: () => write('New post', { id: 'new' }) }, icon('write'), el('span', {}, 'Write')) : '',
    el('a', { href: '#/menu', class: 'first only', 'aria-current': isHere('#/menu') ? 'page' : undefined }, icon('menu'), el('span', {}, 'Menu')));
}

// menu has on phones what the side has elsewhere.
function menu() {
  const user = viewer();
  return el('div', {}, el('h1', {}, 'Menu'), user && el('div', { class: 'card row beside' }, face(user), el('div', { class: 'grow' }, person(user)), button('Log out', () => logOut())),
    el('ul', { class: 'plain feed links' }, usable().filter(([, , , , isFirst]) => !isFirst).map((l) => el('li', {}, entry(l)))),
    el('div', { class: 'row' }, button('Light or dark', changeTheme), button('Keyboard shortcuts', help), el('a', { class: 'button', href: '/docs' }, 'API')));
}

let shown = {}, turn = 0;
const maxKeptViews = 12; // views that Back returns to as they were

function take(event, data) {
  if (event === 'state') {
    connection(data);
  } else if (event === 'notification') {
    refreshUnread();
    shown.onNotification?.(data);
    if (!document.hidden && !shown.onNotification) say(`New notification from ${data.actors?.[0]?.display_name ?? 'somebody'}`);
  } else if (event === 'message') {
    shown.onMessage?.(data);
  } else if (event === 'post' && shown.channels?.includes(data.channel)) {
    shown.onPost?.(data);
  } else if (event === 'post.updated') {
    hear(data.id, (p) => ({ ...data, viewer: p.viewer, counts: data.counts ?? p.counts }));
  } else if (event === 'post.counts') {
    hear(data.id, (p) => ({ ...p, counts: data.counts }));
  } else if (event === 'post.deleted') {
    change(data.id);
    refresh(); // an open thread says so
  } else if (event === 'gap') {
    refresh();
  }
}

function connection(state) {
  const pill = byID('live');
  pill.textContent = { live: 'live', reconnecting: 'reconnecting…', off: '' }[state];
  pill.className = `pill ${state}`;
}

const wish = connect(take);
const listen = () => wish({ token: localStorage.getItem('token'), seen: localStorage.getItem('seen'), channels: [...(viewer() ? ['notifications'] : []), ...(shown.channels ?? [])] });

// refresh brings the view up to date: counts, deletions, edits, and what is new.
let isFresh = true, isAsked = false;
async function refresh() {
  isAsked = true; // also of the view that comes after one that is being refreshed
  if (document.hidden || !isFresh) return;
  isFresh = false;
  while (isAsked) {
    isAsked = false;
    refreshUnread();
    await shown.refresh?.().catch(() => {}); // the next attempt may succeed, and the page says whether its node answers
    meanwhile.splice(0).forEach(([id, how]) => change(id, how));
  }
  isFresh = true;
}

// hear applies a live change, and again after a refresh whose answer may be older.
const meanwhile = [], maxMeanwhile = 1000;
function hear(id, how) {
  change(id, how);
  if (!isFresh && meanwhile.push([id, how]) > maxMeanwhile) meanwhile.shift();
}

const failed = (heading, ...why) => el('div', {}, el('h1', {}, heading), empty(why));

async function view(path) {
  const [pattern, draw, needs] = views.find(([p]) => p.test(path)) ?? [/^/, () => failed('There is no such page', el('a', { href: '#/' }, 'Go to the start'))];
  if (needs && !viewer()) return welcome();
  const args = path.match(pattern).slice(1).map((a) => (a === undefined ? undefined : pattern.source.includes('search') ? a : decode(a)));
  try {
    return await draw(...args);
  } catch (error) {
    return failed(error.status === 404 ? 'Not found' : 'This cannot be shown now', `${error.message} `, button('Try again', () => show(), { class: 'quiet' }));
  }
}

// show brings the view of the location. One that Back returns to is as it was left.
async function show(from) {
  const mine = ++turn;
  const path = (location.hash || '#/').slice(1);
  if (shown.key) Object.assign(shown, { top: scrollY, active: document.activeElement });
  const key = history.state?.key ?? `${Date.now()}-${mine}`;
  history.replaceState({ key }, '');
  document.querySelectorAll('dialog').forEach((d) => d.close());
  drawNav();
  const main = byID('main');
  const left = from === 'history' && key !== shown.key && keptViews.get(key);
  let next = left;
  if (!left) {
    main.ariaBusy = 'true';
    next = await view(path);
    if (next instanceof Node) next = { node: next, channels: [] };
    if (mine !== turn) return next.close?.();
    main.ariaBusy = null;
  }
  const before = shown;
  before.close?.();
  shown = Object.assign(next, { key });
  keep(key, next);
  document.body.dataset.view = path.split(/[/?]/)[1];
  main.replaceChildren(next.node);
  main.querySelector('.tabs [aria-current]')?.scrollIntoView({ block: 'nearest', inline: 'center' }); // phones do not have room for all
  next.shown?.();
  if (left) {
    scrollTo(0, left.top);
    if (next.node.contains(left.active)) left.active.focus({ preventScroll: true });
    refresh();
  } else if (before.key !== key) {
    if (before.key) main.focus({ preventScroll: true });
    if (next.focus) next.focus.scrollIntoView();
    else scrollTo(0, 0);
  }
  entitle();
  listen();
  dispatchEvent(new Event('shown'));
}

// keep remembers a view for Back, unless it ends when it is left.
function keep(key, next) {
  keptViews.delete(key);
  if (!next.close) keptViews.set(key, next);
  if (keptViews.size > maxKeptViews) keptViews.delete(keptViews.keys().next().value);
}

function decode(text) {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

function drawAccount() {
  const user = viewer();
  byID('account').replaceChildren(...(user ? [el('a', { class: 'person row beside', href: '#/me', title: nameOf(user) }, face(user), el('span', { class: 'grow' }, el('strong', { dir: 'auto' }, nameOf(user)), el('span', { class: 'dim', dir: 'ltr' }, `@${user.username}`))),
    button([icon('leave'), el('span', { class: 'visually-hidden' }, 'Log out')], () => logOut(), { class: 'quiet', title: 'Log out' })] : []));
  byID('aside').replaceChildren(trends(), user ? people.suggestions(3) : '');
}

const isDark = () => (localStorage.getItem('theme') ?? (matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light')) === 'dark';

function drawTheme() {
  const theme = localStorage.getItem('theme');
  if (theme) document.documentElement.dataset.theme = theme;
  byID('theme').replaceChildren(icon(isDark() ? 'light' : 'dark'));
  for (const name of ['aria-label', 'title']) byID('theme').setAttribute(name, isDark() ? 'Use light colours' : 'Use dark colours');
}

function changeTheme() {
  localStorage.setItem('theme', isDark() ? 'light' : 'dark');
  drawTheme();
}

async function drawNode() {
  if (document.hidden) return;
  const pill = byID('node');
  try {
    const health = await get(isApart ? '/healthz' : '/v1/cluster/health');
    if (pill.matches('.failing') && pill.dataset.lost) refresh();
    delete pill.dataset.lost;
    pill.textContent = isApart ? '' : health.name ?? `node ${health.node.slice(-8)}`;
    pill.className = `pill ${health.status}`;
    pill.title = `This page and its data come from node ${health.name ?? health.node} at ${location.host}, which calls itself ${health.status}`;
    byID('lost').hidden = true;
  } catch {
    pill.dataset.lost = '';
    pill.textContent = 'node out of reach';
    pill.className = 'pill failing';
    byID('lost').hidden = false;
  }
}

history.scrollRestoration = 'manual';
let isBack = false;
addEventListener('popstate', () => { isBack = history.state !== null; }); // a new place has no state yet
addEventListener('hashchange', ({ newURL = location.href }) => { if (newURL === location.href) show(isBack ? 'history' : ''); }); // a later one may have come
addEventListener('again', () => show());
addEventListener('operator', () => { if (location.hash.startsWith('#/cluster')) show(); });
addEventListener('unread', refreshUnread);
addEventListener('posted', ({ detail }) => (shown.onPosted ?? refresh)(detail));
let user = viewer()?.id;
addEventListener('account', () => {
  drawAccount();
  refreshUnread();
  drawNav();
  if (viewer()?.id === user) return;
  user = viewer()?.id;
  keptViews.clear();
  show();
});
addEventListener('keydown', press);
addEventListener('visibilitychange', () => { drawNode(); refresh(); });
document.querySelector('.skip').addEventListener('click', (event) => { event.preventDefault(); byID('main').focus(); });
byID('theme').addEventListener('click', changeTheme);
drawTheme();
drawNode();
show();
drawAccount();
refreshUnread();
if (viewer()) get('/v1/sessions/current').then(({ user: now }) => { if (now.id === viewer()?.id && now.role !== viewer().role) remember(now); }, () => {});
setInterval(drawNode, 10000);
setInterval(refresh, 20000);
setInterval(age, 10000);
