// The people, hashtags and posts that a search finds.

import type { ComponentChildren } from 'preact';
import { api } from '../core/api';
import { hasStatus, ignore } from '../core/http';
import { t } from '../core/i18n';
import { type Page, useLoad, usePages } from '../core/load';
import type { Schemas, User } from '../core/types';
import { Account, AccountList, holdAccounts, useAccounts } from '../people/accounts';
import type { Query } from '../timelines/feed';
import { PostFeed } from '../timelines/feed-view';
import { Await, Empty, LoadMore } from '../ui/page';
import { type Kind, searchPath } from './query';
import { TagList } from './trends';

/** Returns the account whose name is exactly an @name, which the index may not have yet or may rank below others. */
async function exactly(q: string) {
  const user = /^@[\w.-]+$/.test(q) ? await api.get('/v1/users/{user}', { user: q }).catch(ignore) : undefined; // most often there is none
  return user && !user.unsearchable && !user.standing ? [user] : [];
}

async function findUsers(q: string, cursor?: string, limit?: number): Promise<Page<User>> {
  const [page, exact] = await Promise.all([api.get('/v1/search', { q, type: 'users', cursor, limit }), exactly(q)]);
  const others = page.type === 'users' ? page.items.filter((u) => u.id !== exact[0]?.id) : [];
  return { items: cursor ? others : [...exact, ...others], next: page.next };
}

async function findTags(q: string, cursor?: string, limit?: number): Promise<Page<Schemas['TagFinding']>> {
  const page = await api.get('/v1/search', { q, type: 'tags', cursor, limit });
  return { items: page.type === 'tags' ? page.items : [], next: page.next };
}

function People({ q }: { q: string }) {
  const pages = useAccounts(`found users ${q}`, (cursor) => findUsers(q, cursor));
  return <AccountList pages={pages} nothing={t('No people found.')} />;
}

function Tags({ q }: { q: string }) {
  const pages = usePages(`found tags ${q}`, (cursor) => findTags(q, cursor));
  return (
    <Await value={pages}>
      {({ items, next }) => (
        <div class="padded">
          <TagList tags={items} icon="hash" />
          {next && <LoadMore key={next} load={pages.more} />}
          {!next && items.length === 0 && <Empty icon="hash">{t('No hashtags found.')}</Empty>}
        </div>
      )}
    </Await>
  );
}

function Posts({ q, nothing = t('No posts found. Try fewer or different words.') }: { q: string; nothing?: ComponentChildren }) {
  async function read({ cursor, limit }: Query) {
    const page = await api.get('/v1/search', { q, type: 'posts', cursor, limit });
    return { items: page.type === 'posts' ? page.items.map((found) => found.post) : [], next: page.next };
  }
  return <PostFeed source={{ key: `found posts ${q}`, read }} nothing={nothing} />;
}

const Linking = ({ q: url }: { q: string }) => (
  <PostFeed
    source={{ key: `link ${url}`, read: ({ cursor, limit }) => api.get('/v1/timelines/link', { url, cursor, limit }) }}
    nothing={t('No posts have this link.')}
  />
);

/** A text that is a good query for posts need not be a name or a hashtag. */
function unlessInvalid(error: unknown): Page<never> {
  if (!hasStatus(error, 422)) throw error;
  return { items: [] };
}

async function findFirst(q: string) {
  const none: Page<never> = { items: [] };
  const [users, tags] = await Promise.all([
    q.startsWith('#') ? none : findUsers(q, undefined, 3).catch(unlessInvalid),
    q.startsWith('@') ? none : findTags(q, undefined, 4).catch(unlessInvalid),
  ]);
  return { users: { items: await holdAccounts(users.items), next: users.next }, tags };
}

const Title = ({ more, children }: { more?: [href: string, label: string] | ''; children: string }) => (
  <div class="row found-title">
    <h2 class="grow">{children}</h2>
    {more && <a href={more[0]}>{more[1]}</a>}
  </div>
);

function All({ q }: { q: string }) {
  const first = useLoad(`found ${q}`, () => findFirst(q));
  return (
    <Await value={first}>
      {({ users, tags }) => (
        <>
          {users.items.length > 0 && (
            <section id="found-people">
              <Title more={users.next && [searchPath(q, 'users'), t('More people')]}>{t('People')}</Title>
              <ul class="plain">
                {users.items.map((id) => (
                  <Account key={id} id={id} />
                ))}
              </ul>
            </section>
          )}
          {tags.items.length > 0 && (
            <section id="found-tags">
              <Title more={tags.next && [searchPath(q, 'tags'), t('More hashtags')]}>{t('Hashtags')}</Title>
              <div class="padded">
                <TagList tags={tags.items} icon="hash" />
              </div>
            </section>
          )}
          <div id="found-posts">
            <Title>{t('Posts')}</Title>
            <Posts
              q={q}
              nothing={
                users.items.length + tags.items.length === 0 && (
                  <Empty icon="search">{t('Nothing found. Try fewer or different words.')}</Empty>
                )
              }
            />
          </div>
        </>
      )}
    </Await>
  );
}

const views = { all: All, users: People, tags: Tags, posts: Posts, link: Linking };

export function Results({ q, kind }: { q: string; kind: Kind }) {
  const View = views[kind];
  return (
    <div id="found">
      <View q={q} />
    </div>
  );
}
