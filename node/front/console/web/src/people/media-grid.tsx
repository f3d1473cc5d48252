// The images, video and audio of an account's posts. Each leads to its post.

import { useState } from 'preact/hooks';
import { api } from '../core/api';
import { t } from '../core/i18n';
import { usePages } from '../core/load';
import { preferences } from '../core/preferences';
import type { Media, Post } from '../core/types';
import { pathOf } from '../posts/actions';
import { Blur, focusStyle, isPicture } from '../posts/media';
import { filterLabel, mediaKind } from '../posts/summary';
import { type Entry, expectPosts } from '../store/posts';
import { Icon } from '../ui/icon';
import { Await, Empty, LoadMore } from '../ui/page';

/** Returns why a post's media start hidden, if they do. */
function warningOf(post: Post, { filtered }: Entry) {
  const filter = filterLabel(filtered, 'warn') ?? filterLabel(filtered, 'blur');
  if (filter) return filter;
  const isWarned = post.content_warning && preferences.warnings.value !== 'open';
  const isSensitive = post.sensitive && preferences.sensitiveMedia.value !== 'show';
  return isWarned || isSensitive ? post.content_warning || t('Sensitive content') : undefined;
}

function Tile({ m, post, warning }: { m: Media; post: Post; warning?: string }) {
  const [isUnveiled, setUnveiled] = useState(false);
  const [hasFailed, setFailed] = useState(false);
  const isHidden = warning && !isUnveiled;
  const hasPreview = m.preview_url && !m.unavailable && !hasFailed;
  function unveil(event: MouseEvent) {
    if (!isHidden) return;
    event.preventDefault();
    setUnveiled(true);
  }
  // It is one element before and after, so that it keeps the focus.
  return (
    <a href={pathOf(post)} data-veiled={isHidden ? '' : undefined} onClick={unveil}>
      {m.blurhash && (isHidden || !hasPreview) && <Blur hash={m.blurhash} />}
      {isHidden ? (
        <span class="media-grid-label">
          <Icon name="hide" />
          <bdi class="short">{warning}</bdi>
          <span class="visually-hidden"> {t('Show')}</span>
        </span>
      ) : (
        <>
          {hasPreview && (
            <img
              src={m.preview_url}
              alt={m.description || mediaKind(m)}
              loading="lazy"
              style={focusStyle(m)}
              onError={() => setFailed(true)}
            />
          )}
          {(!hasPreview || !isPicture(m)) && <span class="media-grid-label">{mediaKind(m)}</span>}
        </>
      )}
    </a>
  );
}

function Tiles({ entry }: { entry: Entry }) {
  const post = entry.held.post.value;
  return (
    <>
      {post?.media?.map((m) => (
        <li key={m.url}>
          <Tile m={m} post={post} warning={warningOf(post, entry)} />
        </li>
      ))}
    </>
  );
}

export function MediaGrid({ user }: { user: string }) {
  const pages = usePages(`media ${user}`, async (cursor) => {
    const store = expectPosts();
    const { items, next } = await api.get('/v1/users/{user}/posts', { user, cursor, limit: 30, only_media: true, exclude_direct: true });
    return { items: await store(items), next };
  });
  return (
    <Await value={pages}>
      {({ items, next }) => (
        <>
          <ul class="plain media-grid">
            {items.map((entry) => (
              <Tiles key={entry.id} entry={entry} />
            ))}
          </ul>
          {next && <LoadMore key={next} load={pages.more} />}
          {!next && !items.some((e) => e.held.post.value?.media) && <Empty icon="media">{t('No images, video or audio yet.')}</Empty>}
        </>
      )}
    </Await>
  );
}
