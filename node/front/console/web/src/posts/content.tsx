// What a post says: its warning, text, media, poll, quote and link preview.

import { type Signal, signal } from '@preact/signals';
import { t } from '../core/i18n';
import { preferences } from '../core/preferences';
import type { Post } from '../core/types';
import type { Entry, HeldPost } from '../store/posts';
import { userOf } from '../store/users';
import { classes } from '../ui/classes';
import { emojify } from '../ui/emoji';
import { Icon } from '../ui/icon';
import { Prose } from '../ui/text';
import { Ago } from '../ui/time';
import { Avatar, Handle, Name } from '../ui/user';
import { pathOf } from './actions';
import { Gallery, Thumbnails } from './media';
import { Poll } from './poll';
import { LinkCard, previewOf } from './preview';
import { filterLabel, gist } from './summary';

type Choices = { isOpen?: boolean; isUnveiled?: boolean; isWhole?: boolean; picked?: number[] };

/** What the reader has opened. It lasts while a post is scrolled out of view. */
const choices = new WeakMap<HeldPost, Signal<Choices>>();

function choicesOf(held: HeldPost) {
  const mine = choices.get(held) ?? signal<Choices>({});
  choices.set(held, mine);
  const choose = (change: Choices) => {
    mine.value = { ...mine.value, ...change };
  };
  return [mine.value, choose] as const;
}

const isLong = (text: string) => text.length > 1000 || text.split('\n').length > 15;

/** A post in brief, as a link. */
export function Quote({ post }: { post: Post }) {
  const author = userOf(post.author);
  return (
    <a class="preview quote" href={pathOf(post)}>
      <span class="who">
        <Avatar user={author} />
        <span class="person">
          <Name user={author} /> <Handle user={author} />
        </span>
        <span class="dim">
          <Ago at={post.created_at} />
        </span>
      </span>
      <span class="text short" dir="auto">
        {emojify(post.content_warning ? gist(post) : post.text, post.origin)}
      </span>
      {!post.content_warning && !post.sensitive && <Thumbnails media={post.media} />}
    </a>
  );
}

/** isWhole shows a long text without a "Read more" button. */
export function PostContent({ entry: { held, filtered }, isWhole }: { entry: Entry; isWhole?: boolean }) {
  const post = held.post.value;
  const [chosen, choose] = choicesOf(held);
  if (!post) return null;
  const filter = filterLabel(filtered, 'warn');
  const cover = [filter, post.content_warning].filter(Boolean).join(' · ');
  const isOpen = !cover || (chosen.isOpen ?? (!filter && preferences.warnings.value === 'open'));
  const isSensitive = post.sensitive && preferences.sensitiveMedia.value !== 'show';
  const veil = filterLabel(filtered, 'blur') ?? (isSensitive ? t('Sensitive content') : undefined);
  const isUnveiled = chosen.isUnveiled ?? Boolean(post.content_warning && chosen.isOpen); // one click opens both
  const canFold = !isWhole && isLong(post.text);
  const quoted = post.quote && held.quoted?.post.value;
  const card = isOpen && previewOf(post);
  return (
    <>
      {cover && (
        <button type="button" class="cover" data-act="uncover" aria-expanded={isOpen} onClick={() => choose({ isOpen: !isOpen })}>
          <Icon name={filter ? 'filter' : 'warning'} />
          <span class="grow" dir="auto">
            {emojify(cover, post.origin)}
          </span>
          {isOpen ? t('Hide') : t('Show')}
        </button>
      )}
      {isOpen && (
        <>
          {(post.text || post.html) && (
            <Prose
              class={classes('text', canFold && !chosen.isWhole && 'short')}
              lang={post.language}
              text={post.text}
              html={post.html}
              entities={post.entities ?? []}
              origin={post.origin}
            />
          )}
          {canFold && (
            <button
              type="button"
              class="more"
              data-act="whole"
              aria-expanded={Boolean(chosen.isWhole)}
              onClick={() => choose({ isWhole: !chosen.isWhole })}
            >
              {chosen.isWhole ? t('Show less') : t('Read more')}
            </button>
          )}
          {post.media && (
            <Gallery media={post.media} warning={veil} isHidden={!isUnveiled} toggle={() => choose({ isUnveiled: !isUnveiled })} />
          )}
          {post.poll && <Poll post={post} poll={post.poll} picked={chosen.picked} setPicked={(picked) => choose({ picked })} />}
          {quoted && <Quote post={quoted} />}
          {card && <LinkCard card={card} hasImage={!veil} />}
        </>
      )}
    </>
  );
}
