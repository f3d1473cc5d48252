// Lists of hashtags.

import { api } from '../core/api';
import { plural, t } from '../core/i18n';
import { tagPath } from '../core/links';
import { useLoad } from '../core/load';
import { Icon, type IconName } from '../ui/icon';
import './trends.css';

export const TagList = ({ tags, icon }: { tags: { tag: string; posts: number }[]; icon: IconName }) => (
  <ul class="plain trends">
    {tags.map(({ tag, posts }) => (
      <li key={tag}>
        <a href={tagPath(tag)}>
          <Icon name={icon} />
          <span class="grow">
            <bdi>#{tag}</bdi> <small class="line">{plural(posts, '{count} post', '{count} posts')}</small>
          </span>
        </a>
      </li>
    ))}
  </ul>
);

export function TrendingTags({ most = 4 }: { most?: number }) {
  const { data, error } = useLoad(`trending tags ${most}`, async () => (await api.get('/v1/trends/tags', { limit: most })).items);
  if (!data && !error) return null;
  return (
    <section class="card trending-tags">
      <h2>{t('Trending hashtags')}</h2>
      {data?.length ? (
        <TagList tags={data} icon="trend" />
      ) : (
        <p class="dim">{error ? t('Could not load trends.') : t('Nothing is trending right now.')}</p>
      )}
    </section>
  );
}
