import type { ComponentChildren } from 'preact';
import type { Post } from '../core/types';
import { gist } from '../posts/summary';
import { userOf } from '../store/users';
import { openDialog } from '../ui/dialog';
import { emojify } from '../ui/emoji';
import { Account } from './completion';
import { Composer, type ComposerProps } from './composer';
import { writingOf } from './writing';

/** The post that is replied to or quoted. */
const Subject = ({ post }: { post: Post }) => (
  <blockquote class="composer-subject">
    <div class="row beside">
      <Account user={userOf(post.author)} />
    </div>
    <p class="dim text short" dir="auto">
      {emojify(gist(post), post.origin)}
    </p>
  </blockquote>
);

/** Opens a composer in a dialog. Closing that keeps the draft. */
export function openComposer(title: string, { id, task, onSent }: ComposerProps, above?: (close: () => void) => ComponentChildren) {
  const writing = writingOf(task);
  const content = (close: () => void) => (
    <>
      {above?.(close)}
      {[task.replyTo, task.quote].map((post) => post && <Subject key={post.id} post={post} />)}
      <Composer
        id={id}
        task={task}
        takesFocus
        onDiscarded={close}
        onSent={(post) => {
          close();
          onSent?.(post);
        }}
      />
    </>
  );
  const onClose = () => writing.isBegun || writing.isSending.peek() || writing.discard();
  openDialog(title, content, { class: 'fills-phone writing', onClose });
}
