// The frame of the page: navigation, routing, and delivery of live events to the current view.

import { age, button, byID, el, empty, icon, say } from './dom.js';
import { get, isApart, logOut, operatorToken, part, postingDefaults, remember, viewer } from './api.js';
import { counters, recount } from './badges.js';
import { about, community, isShutOut, loadCommunity, serverDetails, summary } from './community.js';
import { write } from './composer.js';
import { connect } from './stream.js';
import { change, keptViews } from './posts.js';
import { loadEmoji } from './emoji.js';
import { byline, face, nameOf, person } from './users.js';
import { help, press } from './keys.js';
import { search, trends } from './search.js';
import { confirmation, reset, welcome } from './welcome.js';
import * as timelines from './timelines.js';
import * as threads from './thread.js';
import * as people from './people.js';
import * as inbox from './inbox.js';
import * as messages from './messages.js';

const views = [
  [/^\/?$/, welcome], [/^\/login$/, welcome], [/^\/menu$/, menu], [/^\/about$/, about],
  [/^\/join\/(.+)$/, welcome], [/^\/reset(?:\/(.+))?$/, reset], [/^\/confirm(?:\/(.+))?$/, confirmation],
  [/^\/login\/./, () => { location.replace(location.hash.replace('/login', '')); return el('p'); }, true], // public pages lead here, with the view to show after the login
  [/^\/share(?:\?.*)?$/, async () => (await import('./share.js')).share(), true],
  [/^\/bookmarks$/, timelines.bookmarks, true], [/^\/likes$/, timelines.likes, true],
  [/^\/moderation(?:\/(open|resolved|log|filters|trends|joining|federation|servers|community|emoji|announcements|user|post)(?:\/(.+))?)?$/, async (page, id) => (await import('./moderation.js')).moderation(page, id), true],
  [/^\/home$/, timelines.home, true], [/^\/public(\/all)?$/, timelines.everybody], [/^\/tag\/(.+)$/, timelines.tagged],
  [/^\/tags$/, timelines.followedTags, true], [/^\/mentions$/, timelines.mentions, true], [/^\/lists$/, timelines.lists, true], [/^\/list\/(.+)$/, timelines.list, true],
  [/^\/post\/([^/]+)$/, threads.thread], [/^\/post\/([^/]+)\/likes$/, threads.likes], [/^\/post\/([^/]+)\/reposts$/, threads.reposts], [/^\/post\/([^/]+)\/history$/, threads.versions],
  [/^\/me$/, () => { location.replace(`#/user/${part(viewer().id)}`); return el('p'); }, true],
  [/^\/user\/([^/]+)$/, people.profile], [/^\/user\/([^/]+)\/(replies|common)$/, people.profile], [/^\/user\/([^/]+)\/(tagged)\/(.+)$/, people.profile], [/^\/(following|followers|friends)\/(.+)$/, people.related],
  [/^\/blocked$/, people.blocked, true], [/^\/muted$/, people.muted, true],
  [/^\/search(?:\?(.*))?$/, search],
  [/^\/notifications$/, inbox.notifications, true], [/^\/channel\/(.+)$/, inbox.channel, true],
  [/^\/notifications\/requests$/, async () => (await import('./requests.js')).requests(), true],
  [/^\/messages$/, messages.conversations, true], [/^\/messages\/post\/(.+)$/, messages.conversationOf, true], [/^\/messages\/(.+)$/, messages.conversation, true],
  [/^\/scheduled$/, async () => (await import('./scheduled.js')).scheduled(), true], [/^\/filters$/, async () => (await import('./filters.js')).filters(), true],
  [/^\/jobs$/, async () => (await import('./jobs.js')).queues(), true], [/^\/jobs\/([^/]+)\/(waiting|leased|done|dead)$/, async (name, state) => (await import('./jobs.js')).queue(name, state), true],
  [/^\/jobs\/([^/]+)\/tokens$/, async (name) => (await import('./jobs.js')).tokens(name), true],
  [/^\/settings\/move$/, async () => (await import('./moving.js')).moving(), true], [/^\/settings\/domains$/, async () => (await import('./domains.js')).blockedDomains(), true],
  [/^\/settings$/, async () => (await import('./settings.js')).settings(), true],
  [/^\/cluster(?:\/(.*))?$/, async (view) => (isApart ? failed('Cluster', 'The cluster dashboard is only available at this node’s --admin address or, if it has none, at its --http address.') : (await import('./operator.js')).operator(view))],
];

const always = () => true, canRead = () => !isShutOut(), loggedIn = viewer, loggedOut = () => !viewer(), staff = () => ['admin', 'moderator'].includes(viewer()?.role);
const asksForCluster = () => !isApart && (serverDetails.areShown() || operatorToken.get() || location.hash.startsWith('#/cluster'));
const links = [ // href, label, icon, when it is shown, whether phones have it in the bottom bar, unread counter
  ['#/home', 'Home', 'home', loggedIn, true], ['#/public', 'Public', 'public', () => loggedOut() && canRead(), true], ['#/search', 'Search', 'search', canRead, true],
  ['#/notifications', 'Notifications', 'bell', loggedIn, true, counters.notifications], ['#/messages', 'Messages', 'direct', loggedIn, true, counters.messages],
  ['#/channel/lobby', 'Channels', 'hash', loggedIn], ['#/lists', 'Lists', 'list', loggedIn], ['#/bookmarks', 'Bookmarks', 'bookmark', loggedIn],
  ['#/moderation', 'Moderation', 'shield', staff, false, counters.moderation], ['#/me', 'Profile', 'user', loggedIn], ['#/settings', 'Settings', 'settings', loggedIn],
  ['#/about', 'About', 'info', always], ['#/cluster', 'Cluster', 'cluster', asksForCluster], ['#/login', 'Log in', 'user', loggedOut, true],
];

function entitle() {
  const heading = byID('main').querySelector('h1')?.textContent, unread = counters.notifications.count;
  document.title = `${unread ? `(${unread}) ` : ''}${heading && heading !== community.name ? `${heading} · ` : ''}${community.name}`;
}

const isHere = (href) => location.hash === href || location.hash.startsWith(`${href.split('/', 2).join('/')}/`) || (href === '#/me' && location.hash === `#/user/${part(viewer()?.id ?? '')}`);
const usable = () => links.filter(([, , , isShown]) => isShown());
const entry = ([href, label, sign, , isFirst, counter], place) => el('a', { href, class: isFirst && 'first', title: label, 'aria-current': isHere(href) && 'page' }, icon(sign), el('span', {}, label), counter?.badge(place));

function drawNav() {
  byID('nav').replaceChildren(...usable().map((link) => entry(link, 'nav')),
    viewer() ? el('button', { type: 'button', class: 'main new', title: 'New post (c)', onclick: () => write('New post', { id: 'new' }) }, icon('write'), el('span', {}, 'New post')) : '',
    el('a', { href: '#/menu', class: 'first only', 'aria-current': isHere('#/menu') && 'page' }, icon('menu'), el('span', {}, 'Menu'), staff() && counters.moderation.badge('bar')));
}

// menu is the page with the links that do not fit in a phone's bottom bar.
function menu() {
  const user = viewer();
  return el('div', {}, el('h1', {}, 'Menu'), user && el('div', { class: 'card row beside' }, face(user), el('div', { class: 'grow' }, person(user)), button('Log out', () => logOut())),
    el('ul', { class: 'plain feed links' }, usable().filter(([, , , , isFirst]) => !isFirst).map((l) => el('li', {}, entry(l, 'menu')))),
    el('div', { class: 'row' }, button('Switch theme', changeTheme), button('Keyboard shortcuts', help)));
}

let shown = {}, turn = 0;
const maxKeptViews = 12; // views that Back returns to as they were

function take(event, data) {
  if (event === 'state') {
    connection(data);
  } else if (event === 'notification') {
    counters.notifications.refresh();
    if (data.post?.visibility === 'direct') counters.messages.refresh();
    shown.onNotification?.(data);
    if (!document.hidden && !shown.onNotification) say(inbox.sentence(data).join(''));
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
  isAsked = true; // a refresh in progress runs once more
  if (document.hidden || !isFresh) return;
  isFresh = false;
  while (isAsked) {
    isAsked = false;
    recount();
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
  const [pattern, draw, needs] = views.find(([p]) => p.test(path)) ?? [/^/, () => failed('Page not found', el('a', { href: '#/' }, 'Go to the home page'))];
  if (needs && !viewer()) return welcome();
  if (!viewer() && !/^\/(menu|about|join|reset|confirm|cluster)/.test(path) && await known.then(isShutOut)) return welcome();
  const args = path.match(pattern).slice(1).map((a) => (a === undefined ? undefined : pattern.source.includes('search') ? a : decode(a)));
  try {
    return await draw(...args);
  } catch (error) {
    if (error.status === 401 && !viewer()) return welcome(); // the community has just become members-only
    return failed(error.status === 404 ? 'Not found' : 'Could not load this page', `${error.message} `, button('Try again', () => show(), { class: 'quiet' }));
  }
}

// show displays the view for the location. Back restores a view as it was left.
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

// keep remembers a view for Back, unless it must be closed on leaving.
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
  byID('account').replaceChildren(...(user ? [el('a', { class: 'person row beside', href: '#/me', title: nameOf(user) }, face(user), el('span', { class: 'grow' }, byline(user))),
    button([icon('leave'), el('span', { class: 'visually-hidden' }, 'Log out')], () => logOut(), { class: 'quiet', title: 'Log out' })] : []));
  byID('discover').replaceChildren(canRead() ? trends() : '', user ? people.suggestions(3) : '');
}

const isDark = () => (localStorage.getItem('theme') ?? (matchMedia('(prefers-color-scheme: dark)').matches ? 'dark' : 'light')) === 'dark';

function drawTheme() {
  const theme = localStorage.getItem('theme');
  if (theme) document.documentElement.dataset.theme = theme;
  byID('theme').replaceChildren(icon(isDark() ? 'light' : 'dark'));
  for (const name of ['aria-label', 'title']) byID('theme').setAttribute(name, isDark() ? 'Switch to light theme' : 'Switch to dark theme');
}

function changeTheme() {
  localStorage.setItem('theme', isDark() ? 'light' : 'dark');
  drawTheme();
}

// checkNode shows whether the server responds, and its name to readers who asked for it.
async function checkNode() {
  if (document.hidden) return;
  const pill = byID('node'), lost = byID('lost');
  try {
    const isNamed = asksForCluster() && canRead(), health = await get(isNamed ? '/v1/cluster/health' : '/healthz');
    if (!lost.hidden) refresh();
    lost.hidden = true;
    pill.textContent = isNamed ? health.name ?? `node ${health.node.slice(-8)}` : '';
    pill.className = `pill ${health.status}`;
    pill.title = isNamed ? `This page is served by node ${health.name ?? health.node}. Status: ${health.status}` : '';
  } catch {
    pill.textContent = '';
    lost.hidden = false;
  }
}

function drawCommunity() {
  document.querySelector('.brand span').textContent = community.name;
  document.querySelector('.brand').ariaLabel = `${community.name}, home`;
  byID('about').replaceChildren(summary(community));
  entitle();
}

// loadAccount reads what may have changed on another device.
function loadAccount() {
  const { id } = viewer() ?? {}, ignore = () => {}; // the stored values stay in use
  if (!id) return;
  get('/v1/sessions/current').then(({ user: now }) => { if (id === viewer()?.id && JSON.stringify(now) !== JSON.stringify(viewer())) remember(now); }, ignore);
  postingDefaults.load();
}

history.scrollRestoration = 'manual';
let isBack = false;
addEventListener('popstate', () => { isBack = history.state !== null; }); // a new place has no state yet
addEventListener('hashchange', ({ newURL = location.href }) => { if (newURL === location.href) show(isBack ? 'history' : ''); }); // skip an outdated event
addEventListener('again', () => show());
addEventListener('operator', () => { drawNav(); if (location.hash.startsWith('#/cluster')) show(); });
addEventListener('counted', entitle);
addEventListener('stale', refresh);
addEventListener('community', () => { drawCommunity(); drawNav(); });
addEventListener('details', () => { drawNav(); checkNode(); });
addEventListener('scroll', () => shown.onScroll?.(), { passive: true });
addEventListener('posted', ({ detail }) => (shown.onPosted ?? refresh)(detail));
let user = viewer()?.id;
addEventListener('account', () => {
  drawAccount();
  recount();
  drawNav();
  if (viewer()?.id === user) return;
  user = viewer()?.id;
  keptViews.clear();
  loadAccount();
  if (community.settings.members_only) loadShared();
  show();
});
addEventListener('keydown', press);
addEventListener('visibilitychange', () => { checkNode(); refresh(); if (!document.hidden) postingDefaults.load(); });
document.querySelector('.skip').addEventListener('click', (event) => { event.preventDefault(); byID('main').focus(); });
byID('theme').addEventListener('click', changeTheme);
drawTheme();
const known = loadCommunity();
const loadShared = () => canRead() && loadEmoji().catch(() => {}); // texts then show their shortcodes
show();
recount();
loadAccount();
known.then(drawCommunity);
(viewer() ? Promise.resolve() : known).then(() => { checkNode(); drawAccount(); loadShared(); }); // visitors may be shut out
setInterval(checkNode, 10000);
setInterval(refresh, 20000);
setInterval(age, 10000);
setInterval(() => { loadAccount(); loadShared(); }, 36e5); // the URLs of images may expire
