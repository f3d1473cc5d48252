// A thread in a timeline.

import { useRef, useState } from 'preact/hooks';
import { plural, t } from '../core/i18n';
import { Recent } from '../core/recent';
import { PostCard } from '../posts/card';
import { classes } from '../ui/classes';
import type { FeedEntry } from './context';

/** Posts that an author has written within so many milliseconds are read as one. */
const sitting = 3_600_000;

/** Those that the reader has unfolded, by their newest posts. */
const unfolded = new Recent<true>(200);

interface Props {
  posts: FeedEntry[];
  /** Those of them that are in the timeline themselves, newest first. */
  own: FeedEntry[];
  class?: string;
}

/** Of what came before the timeline's own posts, it shows how it began and what they answer. */
export function ThreadView({ posts, own, class: name }: Props) {
  const id = own[0]?.id ?? '';
  const [isWhole, setWhole] = useState(unfolded.has(id));
  const ref = useRef<HTMLDivElement>(null);
  function isSameSitting({ held }: FeedEntry) {
    const [post, later] = [held.post.peek(), own.at(-1)?.held.post.peek()];
    return post && later?.author === post.author && Date.parse(later.created_at) - Date.parse(post.created_at) < sitting;
  }
  const earlier = posts.filter((e) => !own.includes(e));
  earlier.length = earlier.findLastIndex((e) => !isSameSitting(e)) + 1;
  const between = earlier.filter((e) => e !== posts[0] && posts.every((reply) => reply.parent !== e.id || earlier.includes(reply)));
  const folded = isWhole || between.length < 2 ? [] : between;
  function unfold() {
    ref.current?.querySelector('article')?.focus({ preventScroll: true }); // the button goes
    unfolded.set(id, true);
    setWhole(true);
  }
  return (
    // biome-ignore lint/a11y/useSemanticElements: a fieldset is for controls
    <div ref={ref} role="group" aria-label={t('Thread')} class={classes('grouped', name)} data-at={id}>
      {posts.map((e, i) =>
        folded.includes(e) ? (
          !folded.some((other) => other === posts[i - 1]) && (
            <button key={e.id} type="button" class="more unfold" onClick={unfold}>
              {plural(folded.length, 'Show {count} more post', 'Show {count} more posts')}
            </button>
          )
        ) : (
          <PostCard
            key={e.id}
            entry={e}
            isInThread={i > 0 && posts[i - 1]?.id === e.parent}
            class={classes(i < posts.length - 1 && 'joined', earlier.includes(e) && 'earlier')}
          />
        ),
      )}
    </div>
  );
}
