// Posts, and the actions on them.

import { ago, copy, dateTime, el, guard, icon, many, morph, say } from './dom.js';
import { call, federation, get, meet, part, put, viewer, whoIs } from './api.js';
import { write } from './composer.js';
import { emojify } from './emoji.js';
import { languageName } from './languages.js';
import { gallery, thumbnails } from './media.js';
import { menu } from './menus.js';
import { report } from './notices.js';
import { looker, preview } from './previews.js';
import { audiences, filteredBy, gist, namesOf, prose, warning } from './text.js';
import { byline, face, nameOf, original, person } from './users.js';

const isLong = (text) => text.length > 1000 || text.split('\n').length > 15;

function act(name, label, count, attributes) {
  return el('button', { type: 'button', class: `act ${name}`, 'data-act': name, title: label, ...attributes }, icon(name), el('span', { class: 'visually-hidden' }, label), count > 0 && ` ${count}`);
}

function more(p) {
  const base = `#/post/${part(p.id)}`;
  const isMine = viewer()?.id === p.author;
  const item = (name, label) => el('button', { type: 'button', 'data-act': name }, label);
  return menu(item('copy', 'Copy link'), original(p, 'View the original'),
    el('a', { href: `${base}/likes` }, 'View likes'), el('a', { href: `${base}/reposts` }, 'View reposts'),
    p.edited_at && el('a', { href: `${base}/history` }, 'Edit history'),
    isShareable(p) && !p.viewer?.quote_denied && item('quote', 'Quote'),
    p.quoted && !isMine && p.quoted.author === viewer()?.id && item('revoke', 'Remove my post from this quote'),
    item('bookmark', p.viewer?.bookmarked ? 'Remove bookmark' : 'Bookmark'),
    viewer() && item('mute', p.viewer?.muted ? 'Unmute thread' : 'Mute thread'),
    isMine ? p.visibility !== 'direct' && item('pin', p.pinned ? 'Unpin from profile' : 'Pin to profile') : item('report', 'Report'),
    !isMine && viewer()?.role && el('a', { href: `#/moderation/post/${part(p.id)}` }, 'Moderate'),
    isMine && item('edit', 'Edit'), isMine && item('remove', 'Delete'));
}

const isShareable = (p) => p.visibility === 'public' || p.visibility === 'unlisted';

const quoted = (p) => p && el('a', { class: 'preview quote', href: `#/post/${part(p.id)}` },
  el('span', { class: 'who' }, el('span', {}, face(whoIs(p.author)), el('span', { class: 'person' }, byline(whoIs(p.author))), el('span', { class: 'dim when' }, ago(p.created_at)))),
  el('span', { class: 'text short', dir: 'auto' }, emojify(warning(p) ? gist(p) : p.text, p.origin)), !warning(p) && thumbnails(p.media));

// poll hides the results until the reader has voted, so that they do not sway the vote. Other servers count only
// the first vote, so there the reader picks all choices before they are sent. A poll without an end has the year 9999.
function poll({ poll: q, author, origin }, picked) {
  if (!q) return null;
  const isShown = q.closed || (!q.hide_totals && (q.choices || author === viewer()?.id));
  const isOver = q.closed || Boolean(origin && q.choices);
  return el('div', { class: 'poll' }, q.options.map((o, i) => el('button', { type: 'button', 'data-act': 'vote', 'data-choice': i, disabled: isOver, 'aria-pressed': String(Boolean((q.choices ?? picked)?.includes(i))) },
    el('span', { class: 'grow', dir: 'auto' }, emojify(o.text, origin)), isShown && `${Math.round(100 * o.votes / (q.voters || 1))}%`)),
  el('small', {}, [many(q.voters, 'vote'), ...(q.closed ? ['Closed'] : [q.multiple && 'Multiple choice', q.ends_at < '9999' && `Ends ${dateTime(q.ends_at)}`, origin && 'Votes cannot be changed'])].filter(Boolean).join(' · ')),
  origin && q.multiple && !isOver && el('p', {}, el('button', { type: 'button', class: 'main', 'data-act': 'cast', disabled: !picked?.length }, 'Vote')));
}

function draw(p, { isFocus, isWhole, isOpen, depth, filter, mediaFilter, picked }) {
  const shown = p.reposted ?? p;
  const author = whoIs(shown.author);
  const counts = shown.counts ?? {}, mine = shown.viewer ?? {};
  const covered = [filter, warning(shown)].filter(Boolean).join(' · ');
  const cover = (label) => el('button', { type: 'button', class: 'cover', 'data-act': 'uncover', 'aria-expanded': String(Boolean(isOpen)) }, el('span', { class: 'grow', dir: 'auto' }, emojify(label, shown.origin)), isOpen ? 'Hide' : 'Show');
  const media = mediaFilter && !covered && shown.media?.length ? [cover(mediaFilter), isOpen && gallery(shown.media)] : gallery(shown.media);
  const body = p.repost_of && !p.reposted
    ? el('p', { class: 'dim' }, 'The original post is no longer available.')
    : prose({ class: `text${isLong(shown.text) && !isFocus && !isWhole ? ' short' : ''}`, lang: shown.language }, { entities: [], ...shown });
  return el('article', { class: `post${isFocus ? ' focus' : ''}${depth ? ` deep${depth}` : ''}`, 'data-id': p.id, 'data-post': shown.id, tabindex: '-1', 'aria-label': `Post by ${nameOf(author)}` },
    face(author),
    el('div', { class: 'body' },
      p.repost_of && el('p', { class: 'note' }, icon('repost'), person(whoIs(p.author)), ' reposted'),
      el('div', { class: 'who' }, el('span', {}, person(author), el('a', { class: 'dim when', href: `#/post/${part(shown.id)}` }, ago(shown.created_at))),
        shown.edited_at && el('span', { class: 'dim', title: new Date(shown.edited_at).toLocaleString() }, 'edited'),
        isFocus && shown.language && el('span', { class: 'dim' }, languageName(shown.language)),
        mine.muted && el('span', { class: 'pill' }, 'Muted'),
        shown.local_only && federation.get() ? el('span', { class: 'pill' }, icon('home'), 'Local only') : null,
        shown.pinned && el('span', { class: 'pill' }, 'Pinned'),
        shown.visibility !== 'public' && el('span', { class: 'pill' }, icon(shown.visibility), audiences[shown.visibility])),
      shown.reply_to && !isFocus && depth === undefined && el('a', { class: 'note dim', href: `#/post/${part(shown.id)}` }, icon('reply'), `Replying to ${nameOf(whoIs(shown.reply_to_author))}`),
      shown.missing_parent && el('p', { class: 'note dim' }, icon('reply'), 'Replying to a post that is not available here'),
      shown.visibility === 'direct' && shown.mentions && el('p', { class: 'note' }, `To ${namesOf(shown.mentions)}`),
      covered && cover(covered),
      (isOpen || !covered) && [body, media, poll(shown, picked), quoted(shown.quoted), preview(shown, body),
        isLong(shown.text) && !isFocus && el('button', { type: 'button', class: 'more', 'data-act': 'whole', 'aria-expanded': String(Boolean(isWhole)) }, isWhole ? 'Show less' : 'Read more')],
      isFocus && shown.origin && el('p', { class: 'note' }, original(shown)),
      el('div', { class: 'acts' },
        act('reply', 'Reply', counts.replies),
        act('repost', mine.reposted ? 'Undo repost' : 'Repost', counts.reposts, { 'aria-pressed': String(Boolean(mine.reposted)), disabled: !isShareable(shown) }),
        act('like', 'Like', counts.likes, { 'aria-pressed': String(Boolean(mine.liked)) }),
        more(shown))));
}

// card returns the element of a post; call meetAuthors first.
export function card(p, given) {
  // Filters depend on the timeline, so they stay with the card when the post is updated from elsewhere.
  const options = { filter: filteredBy(p, 'warn'), mediaFilter: filteredBy(p, 'blur'), ...given };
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

export const meetAuthors = (posts) => meet(posts.flatMap((p) => [p, p.reposted ?? p]).flatMap((p) => [p.author, p.reply_to_author, p.quoted?.author, ...(p.visibility === 'direct' && p.mentions) || []]));

// arrange shows posts in a box in order, reusing the existing elements.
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

// change updates a post wherever it is shown. Without how, it removes the post.
export function change(id, how) {
  for (const root of [document, ...[...keptViews.values()].map((v) => v.node)]) {
    for (const node of root.querySelectorAll(`[data-post="${CSS.escape(id)}"]`)) {
      const shown = how?.(node.post.reposted ?? node.post);
      if (!shown) node.remove();
      else redraw(node, node.post.reposted ? { ...node.post, reposted: shown } : shown);
    }
  }
}

const toggle = (member, count, path, done, undone) => async (p) => {
  const is = !p.viewer?.[member];
  await put(`/v1/posts/${part(p.id)}/${path}`, is);
  change(p.id, (q) => ({ ...q, viewer: { ...q.viewer, [member]: is }, counts: { ...q.counts, [count]: Math.max(0, (q.counts?.[count] ?? 0) + (is ? 1 : -1)) } }));
  say(is ? done : undone);
};

// set puts or deletes a sub-resource of a post, then reloads the post.
async function set(p, what, is, done, body) {
  const path = `/v1/posts/${part(p.id)}`;
  await call(is ? 'PUT' : 'DELETE', `${path}/${what}`, body);
  const now = await get(path);
  change(p.id, () => now);
  say(done);
}

const acts = {
  reply: (p) => write(`Reply to ${nameOf(whoIs(p.author))}`, {
    replyTo: p, done: () => change(p.id, (q) => ({ ...q, counts: { ...q.counts, replies: (q.counts?.replies ?? 0) + 1 } })),
  }),
  like: toggle('liked', 'likes', 'like', 'Liked', 'Like removed'),
  repost: toggle('reposted', 'reposts', 'repost', 'Reposted', 'Repost removed'),
  edit: (p) => write('Edit post', { edit: p, done: (changed) => change(p.id, (q) => ({ ...q, text: changed.text, content_warning: changed.content_warning, sensitive: changed.sensitive, entities: changed.entities, media: changed.media, poll: changed.poll, language: changed.language, edited_at: changed.edited_at })) }),
  quote: (p) => write('Quote post', { id: 'quote', quote: p }),
  async revoke(p) {
    if (!confirm('Remove your post from this quote? This cannot be undone.')) return;
    await call('DELETE', `/v1/posts/${part(p.quote)}/quotes/${part(p.id)}`);
    change(p.id, (q) => ({ ...q, quote: undefined, quoted: undefined }));
    say('Your post was removed from the quote');
  },
  report: (p) => report({ post: p.id }, p.origin),
  bookmark: (p) => set(p, 'bookmark', !p.viewer?.bookmarked, p.viewer?.bookmarked ? 'Bookmark removed' : 'Bookmarked'),
  async mute(p) {
    await set(p, 'mute', !p.viewer?.muted, p.viewer?.muted ? 'Thread unmuted' : 'Thread muted. You will get no more notifications from it.');
    dispatchEvent(new Event('stale')); // the thread's other posts changed too
  },
  pin: (p) => set(p, 'pin', !p.pinned, p.pinned ? 'Unpinned' : 'Pinned'),
  vote(p, node, control) {
    const choice = Number(control.dataset.choice), had = (p.poll.multiple && (p.poll.choices ?? node.options.picked)) || [];
    const choices = had.includes(choice) ? had.filter((c) => c !== choice) : [...had, choice];
    if (p.origin && p.poll.multiple) return redraw(node, node.post, { picked: choices });
    return choices.length && set(p, 'vote', true, 'Voted', { choices });
  },
  cast: (p, node) => set(p, 'vote', true, 'Voted', { choices: node.options.picked }),
  uncover: (p, node) => redraw(node, node.post, { isOpen: !node.options.isOpen }),
  async remove(p) {
    if (!confirm('Delete this post? This cannot be undone.')) return;
    await call('DELETE', `/v1/posts/${part(p.id)}`);
    change(p.id);
    say('Post deleted');
    if (location.hash === `#/post/${part(p.id)}`) history.back();
  },
  copy: (p) => copy(p.origin?.url ?? `${location.origin}/@${whoIs(p.author).username || 'unknown'}/${part(p.id)}`),
  whole: (p, node) => redraw(node, node.post, { isWhole: !node.options.isWhole }),
};
const open = new Set(['copy', 'whole', 'uncover']); // actions that need no login

export let actions = 0; // counts starts and ends: a read that spans a change of it may be stale
export let acting = 0; // in progress

// perform runs an action on a post.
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

const outside = 'a, button, summary, details, input, textarea, select, dialog, video, audio';

document.addEventListener('click', (event) => {
  const node = event.target.closest('.post[data-post]');
  const control = event.target.closest('[data-act]');
  if (control && node) perform(control.dataset.act, node, control);
  else if (node && !node.matches('.focus') && !event.target.closest(outside) && getSelection().isCollapsed) location.hash = `#/post/${part(node.dataset.post)}`;
});
