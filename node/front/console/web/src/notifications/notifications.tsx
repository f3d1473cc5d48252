// The list of notifications.

import { useRef, useState } from 'preact/hooks';
import { api } from '../core/api';
import { ignore } from '../core/http';
import { number, t } from '../core/i18n';
import { useEvent } from '../core/live';
import { useLoad, usePages } from '../core/load';
import { section } from '../core/router';
import { type Kind, readNotifications, relationKinds } from '../store/notifications';
import { unread } from '../store/unread';
import { Icon, type IconName } from '../ui/icon';
import { Page, PagedList, Tabs } from '../ui/page';
import { Notices } from '../welcome/notices';
import { NotificationItem, reactionKinds } from './item';
import './notifications.css';

interface Tab {
  href: string;
  label: string;
  kinds?: Kind[];
  icon: IconName;
  nothing: string;
}

const tabs = (): [Tab, ...Tab[]] => [
  {
    href: '/notifications',
    label: t('All'),
    icon: 'bell',
    nothing: t('No notifications yet. Follows, mentions, replies, likes and reposts will appear here.'),
  },
  {
    href: '/notifications/mentions',
    label: t('Mentions'),
    kinds: ['mention', 'reply', 'quote'],
    icon: 'reply',
    nothing: t('No mentions yet.'),
  },
  { href: '/notifications/reactions', label: t('Reactions'), kinds: reactionKinds, icon: 'like', nothing: t('No likes or reposts yet.') },
  { href: '/notifications/people', label: t('People'), kinds: relationKinds, icon: 'people', nothing: t('No new followers or requests.') },
];

/** Leads to the notification policy and its requests, and says how many there are. */
function FilteredLink() {
  const { data } = useLoad('count of notification requests', () => api.get('/v1/notifications/requests'), { isLive: true });
  const count = data?.items.length ? `${number(data.items.length)}${data.next ? '+' : ''}` : undefined;
  return (
    <a class={count ? 'button small' : 'button small quiet'} href="/notifications/requests">
      <Icon name="filter" /> {count ? t('Filtered ({count})', { count }) : t('Filtered')}
    </a>
  );
}

/** Viewing marks notifications as read. The mark covers all kinds, so a tab sets it only if it shows all that is unread. */
async function markRead(page: Awaited<ReturnType<typeof readNotifications>>, isEveryKind: boolean) {
  const [newest] = page.items;
  const isAllSeen = isEveryKind || page.items.filter((n) => !n.isRead).length >= page.unread;
  if (!newest || page.unread === 0 || !isAllSeen || document.hidden || section.peek() !== 'notifications') return;
  await api.post('/v1/notifications/read', { body: { up_to: newest.id } });
  await unread.notifications.reload();
}

/** Returns a function that calls act, at most once at a time. The calls that come meanwhile count as one. */
function useCoalesced(act: () => Promise<void>) {
  const state = useRef({ isAsked: false, isRunning: false }).current;
  return async () => {
    state.isAsked = true;
    if (state.isRunning) return;
    state.isRunning = true;
    while (state.isAsked) {
      state.isAsked = false;
      await act();
    }
    state.isRunning = false;
  };
}

function List({ tab: { href, kinds, icon, nothing }, fresh }: { tab: Tab; fresh: Set<string> }) {
  const pages = usePages(
    href,
    async (cursor) => {
      const page = await readNotifications(kinds, cursor);
      for (const n of page.items) if (!n.isRead) fresh.add(n.id);
      if (!cursor) markRead(page, !kinds).catch(ignore); // the next refresh tries again
      return page;
    },
    { isLive: true },
  );
  // The event is one notification, and only the server knows its group.
  useEvent('notification', useCoalesced(pages.reload));
  return (
    <section id="notifications" aria-label={t('Notifications')}>
      <PagedList pages={pages} icon={icon} nothing={nothing}>
        {(n) => <NotificationItem key={n.key} notification={n} isNew={fresh.has(n.id)} />}
      </PagedList>
    </section>
  );
}

export function Notifications({ tab: name }: { tab: string }) {
  const all = tabs();
  const tab = all.find(({ href }) => href === `/notifications/${name}`) ?? all[0];
  const [fresh] = useState(() => new Set<string>()); // what was unread stays highlighted until the reader leaves
  return (
    <Page
      title={t('Notifications')}
      actions={<FilteredLink />}
      tabs={<Tabs label={t('Kinds of notification')} links={all.map(({ href, label }) => [href, label])} current={tab.href} />}
    >
      <Notices />
      <List key={tab.href} tab={tab} fresh={fresh} />
    </Page>
  );
}
