// A thread in a timeline.

import { useRef } from 'preact/hooks';
import { plural, t } from '../core/i18n';
import { PostCard } from '../posts/card';
import { classes } from '../ui/classes';
import type { Group } from './blocks';

interface Props {
  group: Group;
  class?: string;
  onUnfold: () => void;
}

/** A thread of one post is just its card. */
export function ThreadView({ group: { thread, shown, answers }, class: name, onUnfold }: Props) {
  const ref = useRef<HTMLDivElement>(null);
  const [first, ...rest] = shown;
  if (!first) return null;
  if (rest.length === 0) return <PostCard entry={first} answers={answers} class={name} />;
  function unfold() {
    ref.current?.querySelector('article')?.focus({ preventScroll: true }); // the button goes
    onUnfold();
  }
  const isJoined = (i: number) => (i === 0 && thread.folded > 0) || (i < rest.length && rest[i]?.parent === shown[i]?.id);
  return (
    // biome-ignore lint/a11y/useSemanticElements: a fieldset is for controls
    <div ref={ref} role="group" aria-label={t('Thread')} class={classes('grouped', name)}>
      <PostCard entry={first} answers={answers} class={classes(isJoined(0) && 'joined')} />
      {thread.folded > 0 && (
        <button type="button" class="more unfold" onClick={unfold}>
          {plural(thread.folded, 'Show {count} more post', 'Show {count} more posts')}
        </button>
      )}
      {rest.map((e, i) => (
        <PostCard
          key={e.id}
          entry={e}
          isInThread={shown[i]?.id === e.parent}
          isAfterGap={!isJoined(i)}
          class={classes(isJoined(i + 1) && 'joined')}
        />
      ))}
    </div>
  );
}
