// Profiles, relationships, and lists of accounts.

import { again, area, ask, button, check, choice, copy, el, empty, input, many, number, say } from './dom.js';
import { call, findUser, get, learn, meet, part, post, put, viewer, whoIs } from './api.js';
import { writeMessage } from './composer.js';
import { report } from './notices.js';
import { menu } from './menus.js';
import { card as postCard, meetAuthors } from './posts.js';
import { emojify } from './emoji.js';
import { formatted, prose, rich } from './text.js';
import { face, handle, nameOf, original, person, picture, pictures, roles, shownName, standings } from './users.js';
import { endless, feed } from './feed.js';

const bio = (u, classes) => prose({ class: classes }, { text: u.bio, html: u.bio_html, origin: u.origin });

export const userItem = (u) => el('div', { class: 'row beside grow' }, face(u), el('div', {}, person(u), u.bio && bio(u, 'dim bio short')));

const item = (u, act) => el('li', { class: 'item row beside', 'data-id': u.id }, userItem(u), act?.(u));

// people returns a list of all accounts at a path. act returns the controls of one.
export function people(path, nothing, act) {
  const list = el('ul', { class: 'plain feed' });
  const { foot } = endless(path, list, nothing, (items) => list.append(...items.map((u) => item(u, act))));
  return el('section', {}, list, foot);
}

// toggler returns a button that follows, mutes or blocks a user, or undoes that.
function toggler(user, relation, is, labels) {
  const label = () => [labels[Number(is)], el('span', { class: 'visually-hidden' }, ` @${user.username}`)];
  const b = button(label(), async () => {
    await put(`/v1/users/${part(viewer().id)}/${relation}/${part(user.id)}`, !is);
    is = !is;
    b.replaceChildren(...label());
  });
  return b;
}

// followLabels returns the labels before and after a follow. That of a remote account always waits for its server.
const followLabels = (user) => [user.locked ? 'Request to follow' : 'Follow', user.origin ? 'Requested' : user.locked ? 'Cancel request' : 'Unfollow'];
const followButton = (user) => toggler(user, 'following', false, followLabels(user));
const copyLink = (user) => button('Copy link', () => copy(user.origin?.url ?? `${location.origin}/@${user.username}`));

// friendship returns the buttons that answer a friend request, and calls done when one has.
export function friendship(user, done) {
  const base = `/v1/users/${part(viewer().id)}/friends`;
  return el('div', { class: 'row answers' },
    button('Accept', async () => { await post(base, { friend: user.id }); say(`${nameOf(user)} is now your friend`); done(); }, { class: 'main' }),
    button('Decline', async () => { await put(`${base}/${part(user.id)}`, false); say('Declined'); done(); }));
}

// approval does the same for a follow request.
export function approval(user, done) {
  const answer = (label, is) => button(label, async () => { await put(`/v1/users/me/follow-requests/${part(user.id)}`, is); say(`${label}d`); done(); }, { class: is && 'main' });
  return el('div', { class: 'row answers' }, answer('Approve', true), answer('Decline', false));
}

const muteLengths = { 0: 'Until I unmute', 3600: '1 hour', 86400: '1 day', 604800: '7 days', 2592000: '30 days' };

// settings returns the menu items for the viewer's settings for a user, to whom the relation is r. They call done after a change.
function settings(user, r, done) {
  const id = part(user.id);
  const set = async (method, path, body) => { await call(method, `/v1/users/me/${path}`, body); await done(); };
  const follow = (options) => set('PATCH', `following/${id}/options`, options);
  const dialog = (title, act, ...controls) => ask({ title, verb: 'Save' }, act, ...controls);
  return [
    r.following && [
      button(r.notify ? 'Stop notifying me of posts' : 'Notify me of posts', () => follow({ notify: !r.notify })),
      button(r.hide_reposts ? 'Show reposts' : 'Hide reposts', () => follow({ hide_reposts: !r.hide_reposts })),
      button('Choose languages', () => dialog('Choose languages', (v) => follow({ languages: v.languages?.match(/[^\s,]+/g) ?? [] }),
        input('Languages', 'languages', { required: false, value: r.languages?.join(', ') ?? '' }, 'Codes such as en, de. Leave this empty to get posts in all languages.'))),
      button(r.featured ? 'Stop featuring' : 'Feature on my profile', () => set(r.featured ? 'DELETE' : 'PUT', `featured-accounts/${id}`)),
    ],
    button(r.note ? 'Edit note' : 'Add note', () => dialog('Private note', (v) => set('PUT', `notes/${id}`, { text: v.text ?? '' }), area('Note', 'text', { value: r.note ?? '' }, 'Only you see it.'))),
    button('Mute with options', () => dialog('Mute with options',
      (v) => set('PUT', `mutes/${id}/options`, { keep_notifications: 'keep' in v, expires_at: Number(v.seconds) ? new Date(Date.now() + v.seconds * 1000) : undefined }),
      choice('Duration', 'seconds', muteLengths, '0'), check('Still notify me', { name: 'keep', checked: r.mute?.keep_notifications ?? false }))),
  ];
}

async function relations(user) {
  const base = `/v1/users/${part(viewer().id)}`;
  const box = el('div', { class: 'row' }), read = () => get(`${base}/relations/${part(user.id)}`);
  // refresh shows the answer of another server to a follow, which most give within seconds.
  box.refresh = async () => {
    const was = r, now = user.origin && r.follow_requested && await read();
    if (now && !now.follow_requested && was === r) await draw(now);
  };
  let r;
  async function draw(now) {
    r = now ?? await read();
    const act = (label, path, on, attributes) => button(label, async () => { await put(`${base}/${path}/${part(user.id)}`, on); await draw(); }, attributes);
    const isOn = r.following || r.follow_requested;
    setTimeout(() => box.refresh().catch(() => {}), 3000); // the periodic refresh tries again
    const friend = user.origin ? '' : r.friends ? act('Remove friend', 'friends', false)
      : r.requested ? act('Cancel friend request', 'friends', false)
        : r.asked ? friendship(user, draw)
          : button('Add friend', async () => { await post(`${base}/friends`, { friend: user.id }); await draw(); });
    box.replaceChildren(
      act(r.following ? 'Unfollow' : isOn ? (user.origin ? 'Requested' : 'Cancel request') : followLabels(user)[0], 'following', !isOn, { class: isOn ? '' : 'main', id: 'follow', title: r.follow_requested && 'Cancel request' }),
      r.blocking ? '' : button('Message', () => writeMessage(user.id)), friend,
      menu(
        copyLink(user),
        el('a', { href: `#/user/${part(user.id)}/common` }, 'Mutual followers'),
        r.followed_by && act('Remove follower', 'followers', false),
        button('Report', () => report({ user: user.id }, user.origin)), viewer().role && el('a', { href: `#/moderation/user/${part(user.id)}` }, 'Moderate'),
        act(r.muting ? 'Unmute' : 'Mute', 'mutes', !r.muting), settings(user, r, draw),
        button(r.blocking ? 'Unblock' : 'Block', async () => {
          if (!r.blocking && !confirm(`Block @${user.username}? You will no longer follow each other or be friends.`)) return;
          await put(`${base}/blocks/${part(user.id)}`, !r.blocking);
          await draw();
        }),
        user.origin && !r.domain_blocking && button(`Block ${user.origin.domain}`, async () => {
          if (!confirm(`Block all of ${user.origin.domain}? Your follows there end in both directions.`)) return;
          await (await import('./domains.js')).setBlocked(user.origin.domain, true);
          await draw();
        })),
      r.domain_blocking ? el('a', { class: 'pill failing', href: '#/settings/domains' }, 'Domain blocked') : '',
      r.followed_by ? el('span', { class: 'pill' }, 'Follows you') : '', r.muting ? el('span', { class: 'pill' }, r.mute?.expires_at ? `Muted until ${new Date(r.mute.expires_at).toLocaleString()}` : 'Muted') : '',
      r.blocking ? el('span', { class: 'pill failing' }, 'Blocked') : '', r.note ? el('p', { class: 'dim bio', id: 'note', dir: 'auto' }, 'Your note: ', r.note) : '');
  }
  await draw();
  return box;
}

function head(user) {
  const isElsewhere = [user.avatar, user.header].some((a) => a?.startsWith('https://') && !picture(a));
  const banner = picture(user.header);
  return [
    banner && el('img', { class: 'banner', src: banner, alt: '', onerror: ({ target }) => target.remove() }),
    el('div', { class: 'row beside' }, face(user), el('div', { class: 'grow' }, el('h1', { dir: 'auto' }, shownName(user)), handle(user),
      [user.bot && 'Automated', user.group && 'Group', roles[user.role], standings[user.standing], user.locked && 'Approves followers'].map((word) => word && [' ', el('span', { class: 'pill' }, word)]))),
    isElsewhere && el('p', { class: 'dim' }, 'The images in this profile are hosted on another website, which would see your IP address. ',
      button('Show images', () => { pictures.show(true); dispatchEvent(new Event('account')); again(); }, { class: 'quiet' })),
  ];
}

const fields = (user) => user.fields?.length > 0 && el('dl', { class: 'fields' }, user.fields.map((f, i) => el('div', {}, el('dt', { dir: 'auto' }, emojify(f.name, user.origin)), el('dd', { dir: 'auto' }, user.fields_html?.[i] ? formatted(user.fields_html[i], user.origin) : rich(f.value, undefined, user.origin)))));

export async function profile(ref, tab, tag) {
  const user = await findUser(ref);
  learn(user);
  if (tab === 'common') return el('div', {}, el('h1', {}, `People who follow you and ${nameOf(user)}`), people(`/v1/users/${part(viewer().id)}/mutuals/${part(user.id)}`, 'No one yet.'));
  const base = `#/user/${part(user.id)}`;
  const f = feed(`/v1/users/${part(user.id)}/posts?exclude_direct=true${tag ? `&tag=${part(tag)}` : tab === 'replies' ? '' : '&replies=false'}`, 'No posts yet.');
  const link = (what, count, one) => el('a', { href: `#/${what}/${part(user.id)}` }, el('strong', {}, number(count)), ` ${one && count === 1 ? one : what}`);
  const controls = viewer() && viewer().id !== user.id && await relations(user);
  await meet([user.moved_to]);
  const card = el('section', { class: 'card profile' }, head(user), user.moved_to && el('p', { id: 'moved' }, 'This account has moved to ', person(whoIs(user.moved_to))),
    user.bio && bio(user, 'bio'), fields(user),
    user.origin ? [el('p', { class: 'row' }, el('span', {}, el('strong', {}, number(user.posts_count ?? 0)), user.posts_count === 1 ? ' post' : ' posts'), link('following', user.following_count), link('followers', user.followers_count, 'follower')),
      el('p', { class: 'dim' }, 'This account is on another server, so some posts and people may be missing. ', original(user))] : el('p', { class: 'row' }, link('following', user.following_count), link('followers', user.followers_count, 'follower'), link('friends', user.friends_count, 'friend'), el('span', { class: 'dim' }, 'Joined ', el('time', { datetime: user.created_at, 'data-fixed': '' }, new Date(user.created_at).toLocaleDateString(undefined, { year: 'numeric', month: 'long' })))),
    viewer()?.id === user.id ? el('div', { class: 'row' }, el('a', { class: 'button', href: '#/settings' }, 'Edit profile'), el('a', { class: 'button', href: '#/scheduled' }, 'Scheduled posts'), copyLink(user)) : controls);
  const [tags, pins, featured] = await Promise.all(['featured-tags', 'pins', 'featured-accounts'].map(async (what) => (await get(`/v1/users/${part(user.id)}/${what}`)).items));
  const tabs = el('nav', { class: 'tabs', 'aria-label': 'Posts' }, [['', 'Posts'], ['replies', 'Posts and replies'], ...tags.map((t) => [`tagged/${part(t.tag)}`, `#${t.name}`])].map(([name, label]) => el('a', { href: `${base}${name && `/${name}`}`, 'aria-current': name === (tag ? `tagged/${part(tag)}` : tab ?? '') ? 'page' : undefined }, label)));
  if (featured.length) card.append(el('p', { class: 'row', id: 'featured' }, el('span', { class: 'dim' }, 'Featured accounts'), featured.map((u) => person(u))));
  await meetAuthors(pins);
  return { node: el('div', {}, card, pins.length > 0 && el('section', { class: 'feed', id: 'pins', 'aria-label': 'Pinned posts' }, pins.map((p) => postCard(p))), tabs, f.node), channels: [], refresh: () => Promise.all([f.refresh(), controls?.refresh?.()]) };
}

const titles = {
  following: (name) => (name ? `People ${name} follows` : 'People you follow'),
  followers: (name) => (name ? `Followers of ${name}` : 'Your followers'),
  friends: (name) => (name ? `Friends of ${name}` : 'Your friends'),
};

export async function related(what, ref) {
  const user = await findUser(ref);
  const isMe = viewer()?.id === user.id;
  const page = el('div', {}, el('h1', {}, titles[what](isMe ? undefined : nameOf(user))));
  const [kind, answers] = { friends: ['friend', friendship], followers: ['follow', approval] }[what] ?? [];
  if (kind && isMe) {
    const { items } = await get(`/v1/users/${part(ref)}/${kind}-requests?limit=100`);
    const asking = el('section', { id: 'requests' }, el('h2', {}, many(items.length, `${kind} request`)), el('ul', { class: 'plain feed' }, items.map((u) => item(u, () => answers(u, again)))));
    if (items.length) page.append(asking);
  }
  page.append(people(`/v1/users/${part(user.id)}/${what}`, user.private_follows && !isMe ? 'This list is private.' : 'No one yet.', (u) => isMe && what === 'followers' && button('Remove', async () => { await put(`/v1/users/me/followers/${part(u.id)}`, false); again(); })));
  return page;
}

const barred = (title, what, labels, nothing) => () => el('div', {}, el('h1', {}, title), people(`/v1/users/${part(viewer().id)}/${what}`, nothing, (u) => toggler(u, what, true, labels)));
export const blocked = barred('Blocked accounts', 'blocks', ['Block', 'Unblock'], 'You have not blocked anyone.');
export const muted = barred('Muted accounts', 'mutes', ['Mute', 'Unmute'], 'You have not muted anyone.');

// suggestions returns some accounts that the viewer might follow.
export function suggestions(most = 8) {
  const box = el('section', { class: 'suggestions' });
  const dismissible = (u) => [followButton(u), button(['Dismiss', el('span', { class: 'visually-hidden' }, ` @${u.username}`)], async () => {
    await put(`/v1/users/me/suggestions/${part(u.id)}`, false);
    box.querySelector(`[data-id="${u.id}"]`).remove();
  }, { class: 'quiet' })];
  const show = (items, act = followButton) => box.replaceChildren(el('h2', {}, 'Who to follow'), items.length ? el('ul', { class: 'plain feed' }, items.map((u) => item(u, act))) : empty('No suggestions yet.'));
  async function load() {
    const base = `/v1/users/${part(viewer().id)}`;
    const { items } = await get(`${base}/suggestions?limit=${most}`);
    if (items.length) return show(items.map((s) => s.user), dismissible);
    const [all, mine] = await Promise.all([get('/v1/users?limit=40'), get(`${base}/following?limit=100`)]);
    const known = new Set([viewer().id, ...mine.items.map((u) => u.id)]);
    return show(all.items.filter((u) => !known.has(u.id) && !u.standing && !u.undiscoverable && !u.unsearchable).slice(0, most));
  }
  if (viewer()) load().catch(() => box.remove());
  return box;
}
