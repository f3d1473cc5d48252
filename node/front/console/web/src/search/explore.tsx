// What the search page shows before a search.

import { api } from '../core/api';
import { plural, t } from '../core/i18n';
import { useLoad } from '../core/load';
import { viewerID } from '../core/session';
import { Suggestions } from '../people/suggestions';
import { LinkCard } from '../posts/preview';
import { isFederating } from '../store/community';
import type { Source } from '../timelines/feed';
import { PostFeed } from '../timelines/feed-view';
import { searchPath } from './query';
import { TrendingTags } from './trends';

function TrendingLinks() {
  const { data } = useLoad('trending links', async () => (await api.get('/v1/trends/links', { limit: 5 })).items);
  if (!data?.length) return null;
  return (
    <section class="card" id="links">
      <h2>{t('Trending links')}</h2>
      <ul class="plain trending-links">
        {data.map(({ card, posts }) => (
          <li key={card.url}>
            <LinkCard card={card} />
            <a href={searchPath(card.url, 'link')}>{plural(posts, '{count} post', '{count} posts')}</a>
          </li>
        ))}
      </ul>
    </section>
  );
}

const trendingPosts: Source = { key: 'trending posts', read: ({ cursor, limit }) => api.get('/v1/trends/posts', { cursor, limit }) };

export const Explore = () => (
  <>
    {isFederating.value && viewerID.value && (
      <p class="dim padded">
        {t('To find someone on another server, enter an address such as {example}, or the URL of a profile or post.', {
          example: '\u2066@ada@example.org\u2069',
        })}
      </p>
    )}
    <TrendingTags most={8} />
    <TrendingLinks />
    {viewerID.value && <Suggestions most={5} />}
    <h2 class="found-title">{t('Trending posts')}</h2>
    <PostFeed source={trendingPosts} nothing={t('No posts are trending right now.')} />
  </>
);
