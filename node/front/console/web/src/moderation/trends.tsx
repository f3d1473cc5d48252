// Taking hashtags, links and posts out of the trends.

import type { ComponentChildren } from 'preact';
import { api } from '../core/api';
import { t } from '../core/i18n';
import { tagPath } from '../core/links';
import { useLoad } from '../core/load';
import type { Schemas } from '../core/types';
import { Await } from '../ui/page';
import { Outward } from '../ui/text';
import { useCurrent } from './data';
import { Change, Row, reviewPath, Section } from './parts';

type Trend = Schemas['Trend'] & { text?: string };

function TrendLink({ kind, subject, text }: Trend) {
  if (kind === 'link') {
    return (
      <Outward href={subject}>
        <bdi>{text ?? subject}</bdi>
      </Outward>
    );
  }
  return (
    <a href={kind === 'tag' ? tagPath(subject) : reviewPath(subject)} dir="auto">
      {kind === 'tag' ? `#${subject}` : text?.slice(0, 200) || t('View post')}
    </a>
  );
}

const Trending = (trend: Trend) => {
  const remove = () => api.post('/v1/moderation/trends', { body: { kind: trend.kind, subject: trend.subject } });
  return (
    <Row buttons={<Change act={remove}>{t('Remove from trends')}</Change>}>
      <TrendLink {...trend} />
    </Row>
  );
};

const Group = ({ id, title, children }: { id: string; title: string; children: ComponentChildren[] }) => (
  <section class="card" id={id}>
    <h2>{title}</h2>
    {children.length > 0 ? <ul class="plain">{children}</ul> : <p class="dim">{t('None.')}</p>}
  </section>
);

const top = { limit: 20 };
const read = () =>
  Promise.all([
    api.get('/v1/trends/tags', top),
    api.get('/v1/trends/links', top),
    api.get('/v1/trends/posts', top),
    api.get('/v1/moderation/trends'),
  ]);

export function Trends() {
  const loaded = useCurrent(useLoad('moderation trends', read));
  return (
    <Section title={t('Trends')}>
      <Await value={loaded}>
        {([tags, links, posts, removed]) => (
          <>
            <Group id="trending-tags" title={t('Hashtags')}>
              {tags.items.map(({ tag }) => (
                <Trending key={tag} kind="tag" subject={tag} />
              ))}
            </Group>
            <Group id="trending-links" title={t('Links')}>
              {links.items.map(({ card }) => (
                <Trending key={card.url} kind="link" subject={card.url} text={card.title} />
              ))}
            </Group>
            <Group id="trending-posts" title={t('Posts')}>
              {posts.items.map(({ id, text }) => (
                <Trending key={id} kind="post" subject={id} text={text} />
              ))}
            </Group>
            <Group id="removed-trends" title={t('Removed')}>
              {removed.items.map(({ id, kind, subject }) => (
                <Row key={id} buttons={<Change act={() => api.delete('/v1/moderation/trends/{id}', { id })}>{t('Restore')}</Change>}>
                  <TrendLink kind={kind} subject={subject} />
                </Row>
              ))}
            </Group>
          </>
        )}
      </Await>
    </Section>
  );
}
