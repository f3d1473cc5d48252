// Posts as moderators see them: without warnings, and also those of hidden accounts. They are kept out of the store,
// where they would appear in timelines.

import { api } from '../core/api';
import { hasStatus } from '../core/http';
import { t } from '../core/i18n';
import { postPath } from '../core/links';
import { useLoad } from '../core/load';
import type { Post } from '../core/types';
import { Await, Empty, PagedList } from '../ui/page';
import { Ago } from '../ui/time';
import { Avatar } from '../ui/user';
import { ActButtons, possibleFor } from './actions';
import { canActOn, useCurrent, useList } from './data';
import { Evidence } from './evidence';
import { AppData, Byline, Facts, Pill, reviewPath, Section, StatePills, Words } from './parts';

const Content = ({ post }: { post: Post }) => (
  <>
    <Pill text={post.sensitive && t('Sensitive content')} />
    <Words label={t('Content warning:')} text={post.content_warning} />
    <Evidence text={[post.text, ...(post.poll?.options.map((o) => o.text) ?? [])].join('\n')} paths={post.media?.map((m) => m.url)} />
    <AppData data={post.data} />
  </>
);

export function PostsOf({ user }: { user: string }) {
  const pages = useList(`posts ${user}`, (cursor) => api.get('/v1/moderation/users/{user}/posts', { user, cursor }));
  return (
    <section class="card" id="posts">
      <h2>{t('Posts')}</h2>
      <PagedList pages={pages} nothing={t('No posts.')}>
        {(entry) => {
          const post = entry.reposted ?? entry;
          return (
            <li key={entry.id} class="item">
              <a class="dim" href={reviewPath(post.id)}>
                <Ago at={post.created_at} />
              </a>{' '}
              <Pill text={entry.reposted && t('Reposted')} />
              <Content post={post} />
            </li>
          );
        }}
      </PagedList>
    </section>
  );
}

async function readWithAuthor(id: string) {
  try {
    const post = await api.get('/v1/posts/{id}', { id });
    return { post, author: await api.get('/v1/moderation/users/{user}', { user: post.author }) };
  } catch (error) {
    if (hasStatus(error, 404)) return null;
    throw error;
  }
}

export function ReviewedPost({ id }: { id: string }) {
  const loaded = useCurrent(useLoad(`moderation post ${id}`, () => readWithAuthor(id)));
  return (
    <Section title={t('Review a post')}>
      <Await value={loaded}>
        {(found) => {
          if (!found) return <Empty icon="trash">{t('This post is no longer available.')}</Empty>;
          const { post, author } = found;
          const acts = possibleFor(author, ['remove', post.sensitive ? 'restore' : 'mark_sensitive', 'warn']);
          if (post.media?.length) acts.push('purge');
          return (
            <section class="card">
              <div class="row case-head">
                <Avatar user={author} />
                <div class="grow">
                  <Byline user={author} /> <StatePills user={author} />
                  <Facts>
                    <Ago at={post.created_at} />
                    {!author.standing && <a href={postPath(author, post.id)}>{t('View thread')}</a>}
                  </Facts>
                </div>
              </div>
              <Content post={post} />
              <div class="row answers">{canActOn(author) && <ActButtons acts={acts} target={{ user: author, post: post.id }} />}</div>
            </section>
          );
        }}
      </Await>
    </Section>
  );
}
