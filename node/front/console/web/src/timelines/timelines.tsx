// Home and the other timelines.

import { InlineComposer } from '../compose/inline';
import { api } from '../core/api';
import { t, tc } from '../core/i18n';
import { homeChannel } from '../core/live';
import { viewerID } from '../core/session';
import type { Post } from '../core/types';
import { withCopy } from '../offline/home-copy';
import { Suggestions } from '../people/suggestions';
import { isFederating } from '../store/community';
import { Empty, Page, Tabs } from '../ui/page';
import { HomeNotices } from '../welcome/notices';
import type { Query } from './feed';
import { PostFeed } from './feed-view';
import { homeMarker } from './marker';

export function TimelineTabs() {
  const shared: [string, string][] = isFederating.value
    ? [
        ['/public', t('Local')],
        ['/public/all', t('Federated')],
      ]
    : [['/public', tc('timeline', 'Public')]];
  if (!viewerID.value) return shared.length > 1 ? <Tabs label={t('Timelines')} links={shared} /> : null;
  return (
    <Tabs
      label={t('Timelines')}
      links={[['/home', tc('timeline', 'Following')], ...shared, ['/mentions', t('Mentions')], ['/tags', t('Hashtags')]]}
    />
  );
}

const home = withCopy({
  key: 'home',
  hasContext: true,
  isTimeline: true,
  read: (query: Query) => api.get('/v1/timelines/home', { ...query, concise: true }),
});

export function Home() {
  const nothing = (
    <>
      <Empty icon="home">{t('Nothing here yet. Follow people or hashtags to see their posts.')}</Empty>
      <Suggestions />
    </>
  );
  return (
    <Page title={t('Home')} tabs={<TimelineTabs />}>
      <HomeNotices />
      <InlineComposer />
      <PostFeed source={home} channel={homeChannel} has={() => true} keepsPlace marker={homeMarker} nothing={nothing} />
    </Page>
  );
}

export const isPublic = (post: Post) => post.visibility === 'public';

/** The posts of the community or, with scope "all", also those of other servers. */
export function Public({ scope }: { scope?: string }) {
  const isLocal = isFederating.value && scope !== 'all';
  const title = isLocal ? t('Local') : isFederating.value ? t('Federated') : tc('timeline', 'Public');
  const channel = isLocal ? 'public:local' : 'public';
  const read = (query: Query) => api.get('/v1/timelines/public', { ...query, origin: isLocal ? 'local' : undefined });
  return (
    <Page title={title} tabs={<TimelineTabs />}>
      {viewerID.value && <InlineComposer />}
      <PostFeed
        source={{ key: channel, isTimeline: true, read }}
        channel={channel}
        has={isPublic}
        keepsPlace
        nothing={t('No public posts yet.')}
      />
    </Page>
  );
}

export const Mentions = () => (
  <Page title={t('Mentions')} tabs={<TimelineTabs />}>
    <PostFeed
      source={{ key: 'mentions', isTimeline: true, hasContext: true, read: (query) => api.get('/v1/timelines/mentions', query) }}
      nothing={t('No mentions yet.')}
    />
  </Page>
);

function Saved({ what, title, nothing }: { what: 'bookmarks' | 'likes'; title: string; nothing: string }) {
  const links: [string, string][] = [
    ['/bookmarks', t('Bookmarks')],
    ['/likes', t('Likes')],
  ];
  return (
    <Page title={title} tabs={<Tabs label={t('Saved posts')} links={links} />}>
      <PostFeed
        source={{ key: what, read: ({ cursor, limit }) => api.get(`/v1/${what}`, { cursor, limit, sort: 'saved' }) }}
        nothing={nothing}
      />
    </Page>
  );
}

export const Bookmarks = () => (
  <Saved
    what="bookmarks"
    title={t('Bookmarks')}
    nothing={t('No bookmarks yet. Choose “Bookmark” in the menu of a post. Only you can see your bookmarks.')}
  />
);

export const Likes = () => <Saved what="likes" title={t('Likes')} nothing={t('No likes yet.')} />;
