// Posts and the people who write them, as they look everywhere on the page.

import { ago, dialog, el, guard, icon, many, morph, say } from './dom.js';
import { call, get, meet, part, put, viewer, whoIs } from './api.js';
import { composer } from './composer.js';
import { gallery } from './media.js';
import { report } from './notices.js';
import { looker, preview } from './previews.js';

export const pictures = {
  areShown: () => localStorage.getItem('pictures') === 'all',
  show: (all) => (all ? localStorage.setItem('pictures', 'all') : localStorage.removeItem('pictures')),
};

// picture returns the address of a user's picture that may be loaded. One on another website is loaded
// only if the reader agreed, because that website learns who looks.
export const picture = (address) => (/^\/(?!\/)/.test(address) || (pictures.areShown() && address?.startsWith('https://')) ? address : undefined);

export const nameOf = (user) => user.display_name || user.username;

export function face(user) {
  const hue = [...user.id].reduce((h, c) => (h * 31 + c.charCodeAt(0)) % 8, 0);
  const src = picture(user.avatar);
  return el('span', { class: `face hue${hue}`, 'aria-hidden': 'true' }, [...nameOf(user)][0]?.toUpperCase() ?? '?',
    src && el('img', { src, alt: '', loading: 'lazy', onerror: ({ target }) => target.remove() }));
}

// person links to an account.
export const person = (user) => el('a', { class: 'person', href: `#/user/${part(user.id)}` },
  el('strong', { dir: 'auto' }, nameOf(user)), ' ', user.username && el('span', { class: 'dim', dir: 'ltr' }, `@${user.username}`));

function link(address, piece) {
  if (!URL.canParse(address)) return piece;
  const short = piece.replace(/^https?:\/\/(www\.)?/i, '').replace(/\/$/, '');
  return el('a', { href: address, target: '_blank', rel: 'noopener noreferrer nofollow', title: address }, short.length > 40 ? `${short.slice(0, 38)}…` : short);
}

const leads = {
  mention: (e, piece) => el('a', { href: `#/user/${part(e.user)}`, dir: 'ltr' }, piece),
  tag: (e, piece) => el('a', { href: `#/tag/${part(e.tag)}`, dir: 'auto' }, piece),
  link: (e, piece) => link(e.url, piece),
};

// rich turns the parts of a text that lead somewhere into links. Of a post's text, the server says
// which these are; it counts characters, not UTF-16 units.
export function rich(text, entities) {
  if (!entities) return text.split(/(\s+)/).map(word);
  const chars = [...text], pieces = [];
  let at = 0;
  for (const e of entities) {
    const piece = chars.slice(e.start, e.end).join('');
    pieces.push(chars.slice(at, e.start).join(''), leads[e.type]?.(e, piece) ?? piece);
    at = e.end;
  }
  return [...pieces, chars.slice(at).join('')];
}

// word is for texts that are not posts': a word is a link if it is an address or a name as a whole.
function word(w) {
  if (/^@\w+$/.test(w)) return leads.mention({ user: w }, w);
  return /^https?:/i.test(w) ? link(w, w) : w;
}

export const audiences = { public: 'Everybody', followers: 'Followers', direct: 'Direct message' };

// readersOf returns the ids of those for whom a reply to a direct post is: its people except the
// viewer, or the viewer alone if it is a note to oneself.
export function readersOf(p) {
  const others = [...new Set([p.author, ...(p.mentions ?? [])])].filter((id) => id !== viewer().id);
  return others.length ? others : [viewer().id];
}

const isLong = (text) => text.length > 1000 || text.split('\n').length > 15;

function act(name, label, count, attributes) {
  return el('button', { type: 'button', class: `act ${name}`, 'data-act': name, title: label, ...attributes }, icon(name), el('span', { class: 'visually-hidden' }, label), count > 0 && ` ${count}`);
}

function menu(p) {
  const base = `#/post/${part(p.id)}`;
  const isMine = viewer()?.id === p.author;
  const item = (name, label) => el('button', { type: 'button', 'data-act': name }, label);
  return el('details', { class: 'menu' }, el('summary', { class: 'act', title: 'More' }, icon('more'), el('span', { class: 'visually-hidden' }, 'More')),
    el('div', {}, navigator.clipboard && item('copy', 'Copy link'),
      el('a', { href: `${base}/likes` }, 'Who likes it'), el('a', { href: `${base}/reposts` }, 'Who reposted it'),
      p.edited_at && el('a', { href: `${base}/history` }, 'Earlier versions'),
      p.visibility === 'public' && item('quote', 'Quote'), item('bookmark', p.viewer?.bookmarked ? 'Remove the bookmark' : 'Bookmark'),
      isMine ? p.visibility !== 'direct' && item('pin', p.pinned ? 'Unpin' : 'Pin to your profile') : item('report', 'Report'),
      !isMine && viewer()?.role && el('a', { href: `#/moderation/post/${part(p.id)}` }, 'Moderate'),
      isMine && item('edit', 'Edit'), isMine && item('remove', 'Delete')));
}

const warning = (p) => p.content_warning ?? (p.sensitive ? 'Sensitive' : undefined);

// gist is what stands for a post where it cannot be uncovered.
export const gist = (p) => (warning(p) ? `⚠ ${warning(p)}` : p.text);

const quoted = (p) => p && el('a', { class: 'preview', href: `#/post/${part(p.id)}` }, el('strong', { dir: 'auto' }, nameOf(whoIs(p.author))), el('span', { class: 'text short', dir: 'auto' }, gist(p)));

// poll shows the results to those who have voted, so that they do not sway others.
function poll({ poll: q, author }) {
  if (!q) return null;
  const isShown = q.closed || q.choices || author === viewer()?.id;
  return el('div', { class: 'poll' }, q.options.map((o, i) => el('button', { type: 'button', 'data-act': 'vote', 'data-choice': i, disabled: q.closed, 'aria-pressed': String(Boolean(q.choices?.includes(i))) },
    el('span', { class: 'grow', dir: 'auto' }, o.text), isShown && `${Math.round(100 * o.votes / (q.voters || 1))} %`)),
  el('small', {}, `${many(q.voters, 'vote')} · ${q.closed ? 'ended' : `${q.multiple ? 'choose several ' : ''}until ${new Date(q.ends_at).toLocaleString([], { dateStyle: 'medium', timeStyle: 'short' })}`}`));
}

function draw(p, { isFocus, isWhole, isOpen, depth }) {
  const shown = p.reposted ?? p;
  const author = whoIs(shown.author);
  const counts = shown.counts ?? {}, mine = shown.viewer ?? {};
  const body = p.repost_of && !p.reposted
    ? el('p', { class: 'dim' }, 'The post that was reposted is gone.')
    : el('p', { class: `text${isLong(shown.text) && !isFocus && !isWhole ? ' short' : ''}`, dir: 'auto' }, rich(shown.text, shown.entities ?? []));
  return el('article', { class: `post${isFocus ? ' focus' : ''}${depth ? ` deep${depth}` : ''}`, 'data-id': p.id, 'data-post': shown.id, tabindex: '-1', 'aria-label': `Post by ${nameOf(author)}` },
    face(author),
    el('div', { class: 'body' },
      p.repost_of && el('p', { class: 'note' }, icon('repost'), person(whoIs(p.author)), ' reposted'),
      el('div', { class: 'who' }, el('span', {}, person(author), el('a', { class: 'dim when', href: `#/post/${part(shown.id)}` }, ago(shown.created_at))),
        shown.edited_at && el('span', { class: 'dim', title: new Date(shown.edited_at).toLocaleString() }, 'edited'),
        shown.pinned && el('span', { class: 'pill' }, 'Pinned'),
        shown.visibility !== 'public' && el('span', { class: 'pill' }, icon(shown.visibility), audiences[shown.visibility])),
      shown.reply_to && !isFocus && depth === undefined && el('a', { class: 'note dim', href: `#/post/${part(shown.id)}` }, icon('reply'), `Answers ${nameOf(whoIs(shown.reply_to_author))}`),
      warning(shown) && el('button', { type: 'button', class: 'cover', 'data-act': 'uncover', 'aria-expanded': String(Boolean(isOpen)) }, el('span', { class: 'grow', dir: 'auto' }, warning(shown)), isOpen ? 'Hide' : 'Show'),
      (isOpen || !warning(shown)) && [body, gallery(shown.media), poll(shown), quoted(shown.quoted), preview(body),
        isLong(shown.text) && !isFocus && el('button', { type: 'button', class: 'more', 'data-act': 'whole', 'aria-expanded': String(Boolean(isWhole)) }, isWhole ? 'Show less' : 'Show all')],
      el('div', { class: 'acts' },
        act('reply', 'Reply', counts.replies),
        act('repost', mine.reposted ? 'Take the repost back' : 'Repost', counts.reposts, { 'aria-pressed': String(Boolean(mine.reposted)), disabled: shown.visibility !== 'public' }),
        act('like', 'Like', counts.likes, { 'aria-pressed': String(Boolean(mine.liked)) }),
        menu(shown))));
}

// card returns the element of a post; its authors must have been met.
export function card(p, options = {}) {
  const node = Object.assign(draw(p, options), { post: p, options });
  look(node);
  return node;
}

function redraw(node, p, options) {
  Object.assign(node, { post: p, options: { ...node.options, ...options } });
  morph(node, draw(node.post, node.options));
  look(node);
}

const look = looker((node) => redraw(node, node.post));

export const meetAuthors = (posts) => meet(posts.flatMap((p) => [p, p.reposted ?? p]).flatMap((p) => [p.author, p.reply_to_author, p.quoted?.author]));

// arrange shows posts in a box, in their order. It keeps the elements that are there already.
export function arrange(box, posts, optionsOf = () => ({})) {
  const had = new Map([...box.children].map((node) => [node.dataset.id, node]));
  posts.forEach((p, i) => {
    const node = had.get(p.id) ?? card(p, optionsOf(p));
    if (had.delete(p.id)) redraw(node, p, optionsOf(p));
    if (box.children[i] !== node) box.insertBefore(node, box.children[i] ?? null);
  });
  had.forEach((node) => node.remove());
}

// keptViews has the views that Back returns to.
export const keptViews = new Map();

// change applies a change of a post wherever it is shown; undefined removes it.
export function change(id, how) {
  for (const root of [document, ...[...keptViews.values()].map((v) => v.node)]) {
    for (const node of root.querySelectorAll(`[data-post="${CSS.escape(id)}"]`)) {
      const shown = how?.(node.post.reposted ?? node.post);
      if (!shown) node.remove();
      else redraw(node, node.post.reposted ? { ...node.post, reposted: shown } : shown);
    }
  }
}

const toggle = (member, count, path, done) => async (p) => {
  const is = !p.viewer?.[member];
  await put(`/v1/posts/${part(p.id)}/${path}`, is);
  change(p.id, (q) => ({ ...q, viewer: { ...q.viewer, [member]: is }, counts: { ...q.counts, [count]: Math.max(0, (q.counts?.[count] ?? 0) + (is ? 1 : -1)) } }));
  say(is ? done : 'Taken back');
};

// set puts or deletes something of a post, and shows the post as it is then.
async function set(p, what, is, done, body) {
  const path = `/v1/posts/${part(p.id)}`;
  await call(is ? 'PUT' : 'DELETE', `${path}/${what}`, body);
  const now = await get(path);
  change(p.id, () => now);
  say(is ? done : 'Taken back');
}

// write opens the form for a new post, a reply or an edit.
export function write(title, options) {
  const about = options.replyTo ?? options.quote;
  const d = dialog(title, about && el('blockquote', { class: 'dim text short', dir: 'auto' }, gist(about)), composer({ ...options, done(p) {
    d.close();
    options.done?.(p);
    if (!options.edit) dispatchEvent(new CustomEvent('posted', { detail: p }));
  } }));
  d.querySelector('textarea').focus();
}

const acts = {
  reply: (p) => write(`Reply to ${nameOf(whoIs(p.author))}`, {
    replyTo: p, done: () => change(p.id, (q) => ({ ...q, counts: { ...q.counts, replies: (q.counts?.replies ?? 0) + 1 } })),
  }),
  like: toggle('liked', 'likes', 'like', 'Liked'),
  repost: toggle('reposted', 'reposts', 'repost', 'Reposted'),
  edit: (p) => write('Edit', { edit: p, done: (changed) => change(p.id, (q) => ({ ...q, text: changed.text, content_warning: changed.content_warning, sensitive: changed.sensitive, entities: changed.entities, media: changed.media, edited_at: changed.edited_at })) }),
  quote: (p) => write('Quote', { id: 'quote', quote: p }),
  report: (p) => report({ post: p.id }),
  bookmark: (p) => set(p, 'bookmark', !p.viewer?.bookmarked, 'Bookmarked'),
  pin: (p) => set(p, 'pin', !p.pinned, 'Pinned'),
  vote(p, node, control) {
    const choice = Number(control.dataset.choice), had = (p.poll.multiple && p.poll.choices) || [];
    const choices = had.includes(choice) ? had.filter((c) => c !== choice) : [...had, choice];
    return choices.length && set(p, 'vote', true, 'Voted', { choices });
  },
  uncover: (p, node) => redraw(node, node.post, { isOpen: !node.options.isOpen }),
  async remove(p) {
    if (!confirm('Delete this post for everybody? It cannot be brought back.')) return;
    await call('DELETE', `/v1/posts/${part(p.id)}`);
    change(p.id);
    say('Deleted');
    if (location.hash === `#/post/${part(p.id)}`) history.back();
  },
  async copy(p) {
    await navigator.clipboard.writeText(`${location.origin}/#/post/${part(p.id)}`);
    say('Copied');
  },
  whole: (p, node) => redraw(node, node.post, { isWhole: !node.options.isWhole }),
};
const open = new Set(['copy', 'whole', 'uncover']); // to those who are not logged in

export let actions = 0; // begun and ended: what was read before the last may be outdated
export let acting = 0; // not ended

// perform does what a button of a post is for.
export function perform(name, node, control = node) {
  return guard(control, async () => {
    if (!viewer() && !open.has(name)) return void (location.hash = '#/login');
    actions++;
    acting++;
    try {
      await acts[name](node.post.reposted ?? node.post, node, control);
    } finally {
      actions++;
      acting--;
    }
  })();
}

const outside = 'a, button, summary, details, input, textarea, select, dialog';

document.addEventListener('keydown', ({ key }) => {
  const menu = key === 'Escape' && document.querySelector('details.menu[open]');
  if (!menu) return;
  menu.open = false;
  menu.firstChild.focus();
});

document.addEventListener('click', (event) => {
  const node = event.target.closest('.post[data-post]');
  const control = event.target.closest('[data-act]');
  for (const menu of document.querySelectorAll('details.menu[open]')) if (control || !menu.contains(event.target)) menu.open = false;
  if (control && node) perform(control.dataset.act, node, control);
  else if (node && !node.matches('.focus') && !event.target.closest(outside) && getSelection().isCollapsed) location.hash = `#/post/${part(node.dataset.post)}`;
});
