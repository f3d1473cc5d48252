// The notification policy, and the requests of the accounts that it has filtered.

import { api } from '../core/api';
import { plural, t, tc } from '../core/i18n';
import { useLoad, usePages } from '../core/load';
import type { Schemas } from '../core/types';
import { pathOf } from '../posts/actions';
import { gist } from '../posts/summary';
import { type Entry, expectPosts } from '../store/posts';
import { unread } from '../store/unread';
import { holdUsers, userOf } from '../store/users';
import { attempt, Button } from '../ui/button';
import { emojify } from '../ui/emoji';
import { Select } from '../ui/form';
import { Await, Page, PagedList } from '../ui/page';
import { Ago } from '../ui/time';
import { say } from '../ui/toast';
import { Avatar, Person } from '../ui/user';
import './notifications.css';

type Policy = Schemas['NotificationPolicy'];

const rules = (): [keyof Policy, string][] => [
  ['for_not_following', t('People I don’t follow')],
  ['for_not_followers', t('People who have not followed me for three days')],
  ['for_new_accounts', t('Accounts created in the last 30 days')],
  ['for_private_mentions', t('Direct messages from strangers')],
  ['for_limited_accounts', t('Accounts silenced by moderators')],
];

function PolicyCard() {
  const policy = useLoad('notification policy', () => api.get('/v1/notifications/policy'));
  async function save(rule: keyof Policy, select: HTMLSelectElement) {
    try {
      policy.set(await api.patch('/v1/notifications/policy', { body: { [rule]: select.value } }));
    } catch (error) {
      select.value = policy.data?.[rule] ?? 'accept';
      throw error;
    }
    say(t('Changes saved'));
  }
  return (
    <Await value={policy}>
      {(current) => (
        <section class="card" id="policy">
          <h2>{t('Notifications from')}</h2>
          {rules().map(([rule, label]) => (
            <Select
              key={rule}
              name={rule}
              label={label}
              options={{ accept: t('Accept'), filter: tc('verb', 'Filter'), drop: t('Ignore') }}
              defaultValue={current[rule]}
              onChange={({ currentTarget }) => attempt(() => save(rule, currentTarget))}
            />
          ))}
          <p class="dim">{t('Filtered notifications wait here until you accept their sender. Changes apply to later notifications.')}</p>
        </section>
      )}
    </Await>
  );
}

interface Request {
  id: string;
  from: string;
  count: number;
  at: string;
  last?: Entry;
}

async function readRequests(cursor: string | undefined) {
  const store = expectPosts();
  const { items, next } = await api.get('/v1/notifications/requests', { cursor });
  holdUsers(items.map((r) => r.from));
  const entries = await store(items.map((r) => r.last_post));
  return { items: items.map((r, i): Request => ({ id: r.id, from: r.from.id, count: r.count, at: r.updated_at, last: entries[i] })), next };
}

function RequestItem({ request: { id, from, count, at, last }, onAnswered }: { request: Request; onAnswered: () => unknown }) {
  const post = last?.held.post.value;
  return (
    <li class="item row beside" data-id={id}>
      <Avatar user={userOf(from)} />
      <div class="grow">
        <Person user={userOf(from)} />
        <div class="dim">
          {plural(count, '{count} post', '{count} posts')} · <Ago at={at} />
        </div>
        {post && (
          <a class="notice-excerpt" href={pathOf(post)} data-open>
            <span class="text short grow" dir="auto">
              {emojify(gist(post, last.filtered) || t('View post'), post.origin)}
            </span>
          </a>
        )}
        <div class="row answers">
          <Button class="main" onClick={() => api.post('/v1/notifications/requests/{id}/accept', { id }).then(onAnswered)}>
            {t('Accept')}
          </Button>
          <Button onClick={() => api.delete('/v1/notifications/requests/{id}', { id }).then(onAnswered)}>{t('Dismiss')}</Button>
        </div>
      </div>
    </li>
  );
}

export function Requests() {
  const pages = usePages('notification requests', readRequests, { isLive: true });
  const onAnswered = () => Promise.all([pages.reload(), unread.notifications.reload(), unread.messages.reload()]);
  return (
    <Page title={t('Filtered notifications')} back="/notifications">
      <section id="requests" aria-label={t('Requests')}>
        <PagedList pages={pages} icon="filter" nothing={t('No requests.')}>
          {(request) => <RequestItem key={request.id} request={request} onAnswered={onAnswered} />}
        </PagedList>
      </section>
      <PolicyCard />
    </Page>
  );
}
