// A hashtag's timeline, and the hashtags that the member follows.

import { useState } from 'preact/hooks';
import { InlineComposer } from '../compose/inline';
import { api } from '../core/api';
import { t } from '../core/i18n';
import { tagPath } from '../core/links';
import { useLoad } from '../core/load';
import { viewerID } from '../core/session';
import type { Post } from '../core/types';
import { Button } from '../ui/button';
import { Await, Empty, Page } from '../ui/page';
import { PostFeed } from './feed-view';
import { isPublic, TimelineTabs } from './timelines';

const useFollowed = () =>
  useLoad('followed tags', async () => (viewerID.value ? (await api.get('/v1/followed-tags')).items.map((f) => f.tag) : []));

function FollowTag({ tag, was }: { tag: string; was: boolean }) {
  const [now, setNow] = useState<boolean>();
  const isOn = now ?? was;
  async function toggle() {
    setNow(!isOn);
    await api.set('/v1/followed-tags/{tag}', { tag }, !isOn).catch((error) => {
      setNow(isOn);
      throw error;
    });
  }
  return (
    <Button class={isOn ? 'follow-tag' : 'follow-tag main'} onClick={toggle}>
      {isOn ? t('Unfollow hashtag') : t('Follow hashtag')}
    </Button>
  );
}

export function Tagged({ tag }: { tag: string }) {
  const isSame = (other: string) => other.localeCompare(tag, 'en', { sensitivity: 'accent' }) === 0;
  const followed = useFollowed().data;
  return (
    <Page title={`#${tag}`} back="/" actions={viewerID.value && followed && <FollowTag tag={tag} was={followed.some(isSame)} />}>
      {viewerID.value && <InlineComposer start={`#${tag} `} />}
      <PostFeed
        source={{ key: `tag ${tag}`, isTimeline: true, read: (query) => api.get('/v1/timelines/tags/{tag}', { ...query, tag }) }}
        channel={`tag:${tag}`}
        has={(post: Post) => isPublic(post) && Boolean(post.tags?.some(isSame))}
        nothing={t('No posts with #{tag} yet.', { tag })}
      />
    </Page>
  );
}

export function FollowedTags() {
  const followed = useFollowed();
  return (
    <Page title={t('Followed hashtags')} tabs={<TimelineTabs />}>
      <Await value={followed}>
        {(tags) =>
          tags.length === 0 ? (
            <Empty icon="hash">
              {t('You do not follow any hashtags. Open a hashtag and choose “Follow hashtag” to see its posts in your home timeline.')}
            </Empty>
          ) : (
            <ul class="plain feed">
              {tags.map((tag) => (
                <li key={tag} class="item row">
                  <a class="grow" href={tagPath(tag)}>
                    <bdi>#{tag}</bdi>
                  </a>
                  <FollowTag tag={tag} was />
                </li>
              ))}
            </ul>
          )
        }
      </Await>
    </Page>
  );
}
