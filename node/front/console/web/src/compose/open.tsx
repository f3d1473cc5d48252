// Each of these opens the composer in a dialog.

import { api } from '../core/api';
import { t } from '../core/i18n';
import { segment } from '../core/links';
import { navigate } from '../core/router';
import type { Post } from '../core/types';
import { nameOf, userOf } from '../store/users';
import { say } from '../ui/toast';
import { mentionsFor } from './audience';
import { openComposer } from './dialog';
import { type Task, versionOfPost } from './draft';
import { Unfinished } from './unfinished';
import { writingOf } from './writing';

/** The composers above timelines and the dialog share the draft of a new post. */
export const postTask = (start = ''): Task => ({ name: start || 'post', start });

export const replyTask = async (post: Post): Promise<Task> => ({ name: `reply ${post.id}`, replyTo: post, start: await mentionsFor(post) });

export async function writePost(start = '') {
  openComposer(t('New post'), { id: 'new', task: postTask(start) }, (close) => <Unfinished onLeave={close} />);
}

/** Writes a direct message, and then shows its conversation. */
export async function writeMessage(...to: string[]) {
  const onSent = (post?: Post) => post && navigate(`/messages/post/${segment(post.id)}`);
  openComposer(t('New message'), { id: 'new', task: { name: `new to ${to}`, to }, onSent });
}

export async function replyTo(post: Post) {
  openComposer(t('Reply to {name}', { name: nameOf(userOf(post.author)) }), { id: 'reply', task: await replyTask(post) });
}

export async function quotePost(post: Post) {
  openComposer(t('Quote post'), { id: 'quote', task: { name: `quote ${post.id}`, quote: post } });
}

/** Edits a post as it is now. The draft of an earlier version would undo what was changed elsewhere. */
export async function editPost({ id }: Post) {
  const task = { name: `edit ${id}`, edit: await api.get('/v1/posts/{id}', { id }) };
  const writing = writingOf(task);
  const { base } = writing.draft;
  const isOutdated = base ? JSON.stringify(base) !== JSON.stringify(versionOfPost(task.edit)) : task.edit.edited_at;
  if (isOutdated) writing.discard();
  openComposer(t('Edit post'), { id: 'save', task });
  if (isOutdated) say(t('This post was edited elsewhere, so your earlier draft was discarded.'));
}

export const redraftPost = async (post: Post) => (await import('./redraft')).redraft(post);
