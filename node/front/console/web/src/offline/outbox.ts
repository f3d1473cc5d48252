// PLACEHOLDER: replace this file. Keep its exports' names and props.
import { api } from '../core/api';
import { emit } from '../core/live';
import type { Post, Schemas } from '../core/types';

export interface Outgoing {
  /** The Idempotency-Key. It must be the same whenever the same post is sent again. */
  key: string;
  body: Schemas['NewPost'];
  /** Files that could not be uploaded yet. They follow body.media. */
  files?: { blob: Blob; description?: string; focus?: Schemas['Focus'] }[];
}

/**
 * Publishes a post, or a thread in which each replies to the one before, and emits "posted" for each.
 * It resolves to "sent", or to "queued" if the server cannot be reached: then the outbox sends the rest
 * later, exactly once. It throws if the server refuses a post; onSent has been called for those before it.
 */
export async function publish(thread: Outgoing[], onSent?: (post: Post) => void): Promise<'sent' | 'queued'> {
  let parent: string | undefined;
  for (const { key, body } of thread) {
    const post = (await api.post('/v1/posts', { body: { ...body, reply_to: parent ?? body.reply_to } }, { key })) as Post;
    parent = post.id;
    onSent?.(post);
    if (!body.publish_at) void emit('posted', post);
  }
  return 'sent';
}
