// What a reader can do with a post.

import { api } from '../core/api';
import { t } from '../core/i18n';
import { postPath } from '../core/links';
import { refresh } from '../core/live';
import { goBack, navigate } from '../core/router';
import { viewerID } from '../core/session';
import type { Post } from '../core/types';
import { changeOptimistically, changePost, type HeldPost, reloadPost, removePost } from '../store/posts';
import { userOf } from '../store/users';
import { confirmAction } from '../ui/dialog';
import { say } from '../ui/toast';

export const pathOf = (post: Post) => postPath(userOf(post.author), post.id);

/** Runs an action, or asks a visitor to log in and brings them back here. */
export function asMember(act: () => unknown) {
  return viewerID.value ? act() : navigate(`/login${location.pathname}${location.search}`);
}

/** The last request for each mark of a post. The next waits for it, so that they arrive in order. */
const writing = new Map<string, Promise<unknown>>();

async function toggle(
  held: HeldPost,
  what: 'like' | 'repost' | 'bookmark',
  mark: 'liked' | 'reposted' | 'bookmarked',
  count?: 'likes' | 'reposts',
) {
  const wanted = !held.post.peek()?.viewer?.[mark];
  function change({ viewer, counts }: Post, isDone: boolean): Partial<Post> {
    const is = wanted === isDone;
    const by = Number(is) - Number(Boolean(viewer?.[mark]));
    const before = { likes: 0, replies: 0, reposts: 0, ...counts };
    return {
      viewer: { liked: false, reposted: false, ...viewer, [mark]: is },
      counts: count ? { ...before, [count]: Math.max(0, before[count] + by) } : counts,
    };
  }
  const key = `${what} ${held.id}`;
  const send = () => api.set(`/v1/posts/{id}/${what}`, { id: held.id }, wanted);
  const request = writing.get(key)?.then(send, send) ?? send();
  writing.set(key, request);
  await changeOptimistically(held, change, () => request).finally(() => writing.get(key) === request && writing.delete(key));
  return wanted;
}

export const toggleLike = (held: HeldPost) => toggle(held, 'like', 'liked', 'likes');
export const toggleRepost = (held: HeldPost) => toggle(held, 'repost', 'reposted', 'reposts');

export async function toggleBookmark(held: HeldPost) {
  say((await toggle(held, 'bookmark', 'bookmarked')) ? t('Bookmarked') : t('Bookmark removed'));
}

export async function toggleThreadMute({ id, viewer }: Post) {
  await api.set('/v1/posts/{id}/mute', { id }, !viewer?.muted);
  await reloadPost(id);
  say(viewer?.muted ? t('Thread unmuted') : t('Thread muted. You will get no more notifications from it.'));
  void refresh(); // the thread's other posts changed too
}

export async function togglePin({ id, pinned }: Post) {
  await api.set('/v1/posts/{id}/pin', { id }, !pinned);
  changePost(id, () => ({ pinned: !pinned }));
  say(pinned ? t('Unpinned') : t('Pinned'));
  void refresh();
}

export async function revokeQuote({ id, quote = '' }: Post) {
  if (!(await confirmAction({ title: t('Remove your post from this quote?'), verb: t('Remove') }, t('This cannot be undone.')))) return;
  await api.delete('/v1/posts/{id}/quotes/{quote}', { id: quote, quote: id });
  changePost(id, () => ({ quote: undefined }));
  say(t('Your post was removed from the quote'));
}

export async function deletePost({ id }: Post) {
  if (!(await confirmAction({ title: t('Delete this post?'), verb: t('Delete') }, t('This cannot be undone.')))) return;
  await api.delete('/v1/posts/{id}', { id });
  removePost(id);
  say(t('Post deleted'));
  if (location.pathname.endsWith(`/${id}`)) goBack();
}
