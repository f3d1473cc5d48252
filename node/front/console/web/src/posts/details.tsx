// Who has liked or reposted a post, and its edit history.

import { signal } from '@preact/signals';
import { api } from '../core/api';
import { t } from '../core/i18n';
import { useLoad, usePages } from '../core/load';
import type { Post } from '../core/types';
import { holdUsers } from '../store/users';
import { Await, Page, PagedList } from '../ui/page';
import { DateTime } from '../ui/time';
import { FollowButton, UserItem } from '../ui/user';
import { PostContent } from './content';

function Reactions({ id, what, title, nothing }: { id: string; what: 'likes' | 'reposts'; title: string; nothing: string }) {
  const pages = usePages(`${what} ${id}`, async (cursor) => {
    const page = await api.get(`/v1/posts/{id}/${what}`, { id, cursor });
    holdUsers(page.items);
    return page;
  });
  return (
    <Page title={title} back={`/post/${id}`}>
      <PagedList pages={pages} nothing={nothing}>
        {(user) => (
          <UserItem key={user.id} user={user}>
            <FollowButton user={user} />
          </UserItem>
        )}
      </PagedList>
    </Page>
  );
}

export const Likes = ({ id }: { id: string }) => <Reactions id={id} what="likes" title={t('Liked by')} nothing={t('No likes yet.')} />;
export const Reposts = ({ id }: { id: string }) => (
  <Reactions id={id} what="reposts" title={t('Reposted by')} nothing={t('No reposts yet.')} />
);

export function Versions({ id }: { id: string }) {
  const loaded = useLoad(`history ${id}`, async () => {
    const [{ items }, now] = await Promise.all([api.get('/v1/posts/{id}/history', { id, limit: 100 }), api.get('/v1/posts/{id}', { id })]);
    return items.map(({ at, text, html, media, poll, content_warning, sensitive }) => {
      // An edit may have added the warning that an earlier version should have had.
      const covers = { content_warning: content_warning || now.content_warning, sensitive: sensitive || now.sensitive };
      const words = [text, ...(poll?.options ?? [])].join('\n○ ');
      const post = signal<Post | null>({
        ...now,
        ...covers,
        text: words,
        html,
        media,
        entities: undefined,
        poll: undefined,
        card: undefined,
      });
      return { id: at, held: { id, post, changedAt: 0, pending: 0 }, filtered: now.filtered ?? [] };
    });
  });
  return (
    <Page title={t('Edit history')} back={`/post/${id}`}>
      <Await value={loaded}>
        {(items) => (
          <ol class="plain feed">
            {items.map((version) => (
              <li key={version.id} class="item">
                <span class="dim">
                  <DateTime at={version.id} />
                </span>
                <PostContent entry={version} isWhole />
              </li>
            ))}
          </ol>
        )}
      </Await>
    </Page>
  );
}
