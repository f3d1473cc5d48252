// A copy of the newest posts of Home, with their authors, for reading offline.

import { get, update } from 'idb-keyval';
import { ignore } from '../core/http';
import { homeChannel, on } from '../core/live';
import { viewerID } from '../core/session';
import type { Post, User } from '../core/types';
import { customEmoji, type Emoji } from '../store/emoji';
import { accountsOf } from '../store/posts';
import { holdStoredUsers, loadUsers, userOf } from '../store/users';
import type { Query, Source } from '../timelines/feed';
import { keepPictures, onPicture } from './pictures';
import { memberStore } from './shared';

interface Copy {
  user: string;
  /** Newest first. */
  posts: Post[];
  users: User[];
  emoji: Emoji[];
  /** The IDs of posts and accounts that were just removed, and when. A response that was under way may still have them. */
  removed: [string, number][];
}

const name = 'home';
const maxPosts = 140; // a feed never gives up so few to save memory, so it need not read them again
const maxRemoved = 200;
const removedFor = 120_000;

const usersIn = (posts: Post[]) => new Set(posts.flatMap(accountsOf));

/** Leaves out what was removed, what is there twice and what is too old, and all that only those needed. */
function tidy({ user, posts, users, emoji, removed }: Copy): Copy {
  const recent = removed.filter(([, at]) => Date.now() - at < removedFor).slice(-maxRemoved);
  const gone = new Set(recent.map(([id]) => id));
  const isGone = (post?: Post) => post && (gone.has(post.id) || gone.has(post.author));
  const unquote = (post: Post): Post =>
    isGone(post.quoted) ? { ...post, quote: undefined, quoted: undefined } : { ...post, reposted: post.reposted && unquote(post.reposted) };
  const subject = (post: Post) => post.repost_of ?? post.id;
  const kept = posts
    .filter((post) => !isGone(post) && !isGone(post.reposted))
    .filter((post, i, all) => all.findIndex((other) => subject(other) === subject(post)) === i)
    .map(unquote)
    .sort((a, b) => (a.id < b.id ? 1 : -1))
    .slice(0, maxPosts);
  const needed = usersIn(kept);
  const named = users.filter(({ id }) => needed.delete(id));
  const texts = JSON.stringify([kept, named]);
  const used = new Map([...emoji, ...customEmoji.peek().values()].map((e) => [e.shortcode, e]));
  const shown = [...new Set(texts.match(/(?<=:)\w+(?=:)/g))].flatMap((code) => used.get(code) ?? []);
  return { user, posts: kept, users: named, emoji: shown, removed: recent };
}

async function read() {
  const copy = await get<Copy | undefined>(name, memberStore).catch(ignore);
  return copy?.user === viewerID.peek() ? copy : undefined;
}

function picturesOf({ posts, users, emoji }: Copy) {
  const all = posts.flatMap((p) => [p, p.reposted, p.quoted, p.reposted?.quoted]).filter((p) => p !== undefined);
  const files = all.flatMap((p) => [...(p.media ?? []), p.card?.image]);
  const remote = [...all, ...users].flatMap(({ origin }) => origin?.emoji ?? []);
  return [
    ...users.map((u) => u.avatar),
    ...files.map((m) => m?.preview_url),
    ...[...emoji, ...remote].flatMap((e) => [e.url, e.static_url]),
  ];
}

let isPlanned = false;

function keepPicturesSoon() {
  if (isPlanned) return;
  isPlanned = true;
  setTimeout(async () => {
    isPlanned = false;
    const copy = await read();
    if (copy) await keepPictures(picturesOf(copy), () => copy.user === viewerID.peek()).catch(ignore); // the text is there without them
  }, 1000);
}

/** Changes the copy of an account in one transaction, if it is still logged in. */
async function change(user: string | undefined, how: (copy: Copy) => Partial<Copy>) {
  if (!user) return;
  const apply = (old?: Copy) => {
    if (user !== viewerID.peek()) return old;
    const copy = old?.user === user ? old : { user, posts: [], users: [], emoji: [], removed: [] };
    return tidy({ ...copy, ...how(copy) });
  };
  await update<Copy | undefined>(name, apply, memberStore).then(keepPicturesSoon, ignore); // the app works without a copy
}

/** Adds posts to the copy, in place of those for which isReplaced holds. */
async function add(user: string | undefined, posts: Post[], isReplaced: (id: string, copy: Copy) => boolean = () => false) {
  const ids = [...usersIn(posts)].filter((id) => id !== undefined);
  await loadUsers(ids);
  const users = ids.map(userOf).filter((u) => u.username);
  await change(user, (copy) => ({
    posts: [...posts, ...copy.posts.filter(({ id }) => !isReplaced(id, copy))],
    users: [...users, ...copy.users],
  }));
}

/** Returns the source of Home, extended so that it keeps the copy and can open it. */
export const withCopy = (source: Source): Source => ({
  ...source,
  async read(query: Query) {
    const user = viewerID.peek();
    const page = await source.read(query);
    const isTop = !query.cursor && !query.until;
    const newest = isTop ? '~' : (page.items[0]?.id ?? '');
    const oldest = isTop && !page.next ? '' : (page.items.at(-1)?.id ?? '~');
    // If the top does not reach the copy, there would be a gap.
    void add(
      user,
      page.items,
      (id, copy) => (id <= newest && id >= oldest) || (isTop && oldest !== '~' && (copy.posts[0]?.id ?? '') < oldest),
    );
    return page;
  },
  async readCopy() {
    const copy = await read();
    if (!copy) return [];
    holdStoredUsers(copy.users);
    if (customEmoji.peek().size === 0) customEmoji.value = new Map(copy.emoji.map((e) => [e.shortcode, e]));
    return copy.posts;
  },
});

function edit(post: Post, edited: Post): Post {
  const [reposted, quoted] = [post.reposted, post.quoted].map((inner) => inner && edit(inner, edited));
  if (post.id !== edited.id) return { ...post, reposted, quoted };
  return { ...edited, quoted: edited.quote ? quoted : undefined, viewer: post.viewer, counts: post.counts, filtered: post.filtered };
}

/** Keeps the copy up to date, whichever view is shown. */
export function followHome() {
  const remove = ({ id }: { id: string }) => change(viewerID.peek(), ({ removed }) => ({ removed: [...removed, [id, Date.now()]] }));
  on('removed', remove);
  on('post.deleted', (gone) => gone.channel === homeChannel && remove(gone));
  on('post', (post) => post.channel === homeChannel && add(viewerID.peek(), [post]));
  on('posted', (post) => post.visibility !== 'direct' && add(viewerID.peek(), [post]));
  on('post.updated', (edited) => change(viewerID.peek(), ({ posts }) => ({ posts: posts.map((post) => edit(post, edited)) })));
  onPicture(keepPicturesSoon);
}
