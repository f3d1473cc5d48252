// Tells the service worker who is logged in, and deletes what was kept for anyone else.

import { clear, set } from 'idb-keyval';
import { language, t } from '../core/i18n';
import { viewerID } from '../core/session';
import { pushWish, settleWishes } from './push-wish';
import { pruneQueue } from './queue';
import { hasWorkers } from './register';
import { type Member, memberStore, picturesCache, storedMember } from './shared';

const describe = (id: string): Member => ({
  id,
  language,
  titles: {
    mention: t('{name} mentioned you'),
    reply: t('{name} replied to your post'),
    direct: t('{name} sent you a direct message'),
    favourite: t('{name} liked your post'),
    reblog: t('{name} reposted your post'),
    quote: t('{name} quoted your post'),
    follow: t('{name} followed you'),
    follow_request: t('{name} requested to follow you'),
    poll: t('A poll by {name} has ended'),
    update: t('{name} edited a post you reposted'),
    status: t('{name} published a post'),
    moderation_warning: t('You have a warning from the moderators'),
    'admin.sign_up': t('{name} signed up'),
    'admin.report': t('{name} filed a report'),
  },
  otherTitle: t('New notification'),
});

async function endNotifications() {
  const registration = hasWorkers() ? await navigator.serviceWorker.getRegistration() : undefined;
  if (!registration || !('PushManager' in self)) return;
  for (const notification of await registration.getNotifications()) notification.close();
  await (await registration.pushManager.getSubscription())?.unsubscribe();
}

/** Deletes what a member has read. One failure must not keep the rest. */
async function forgetRead(id: string) {
  for (const name of Object.keys(sessionStorage)) if (name.includes(id) && !name.startsWith('drafts ')) sessionStorage.removeItem(name);
  await Promise.allSettled([clear(memberStore), 'caches' in self && caches.delete(picturesCache), endNotifications()]);
}

/** The account that this tab last knew. Another tab may have deleted the stored one already. */
let last: string | undefined;

/** Brings the browser's storage in line with who is logged in. */
export async function settleMember() {
  const before = last ?? (await storedMember())?.id;
  const id = viewerID.peek();
  last = id;
  settleWishes();
  if (before && before !== id) await forgetRead(before);
  await Promise.all([id && set('member', describe(id), memberStore), pruneQueue()]);
  // Mastodon's web app may have subscribed before a takeover, even for another account.
  if (id && !before && !pushWish.peek()) await endNotifications();
}
