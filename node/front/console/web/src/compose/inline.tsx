// The composers that are a part of a view.

import { useEffect, useState } from 'preact/hooks';
import type { Post } from '../core/types';
import { Composer } from './composer';
import type { Task } from './draft';
import { postTask, replyTask } from './open';
import { Unfinished } from './unfinished';

/** The composer above a timeline. Phones have a button instead. */
export const InlineComposer = ({ start }: { start?: string }) => (
  <div class="inline-composer wide-only">
    <Unfinished />
    <Composer key={start} id="post" task={postTask(start)} startsCompact />
  </div>
);

/** A composer for a reply, in place, as under a notification. */
export function InlineReply({ post, onDone }: { post: Post; onDone: () => void }) {
  const [task, setTask] = useState<Task>();
  useEffect(() => void replyTask(post).then(setTask), [post.id]);
  if (!task) return null;
  return (
    <div class="inline-reply">
      <Composer key={task.name} id={`reply-${post.id}`} task={task} takesFocus onSent={onDone} onDiscarded={onDone} />
    </div>
  );
}

/** The composer below a conversation. last is its newest message. */
export const ChatComposer = ({ conversation, last }: { conversation: string; last: Post }) => (
  <Composer key={conversation} id="message" task={{ name: `message ${conversation}`, replyTo: last, isChat: true }} />
);
