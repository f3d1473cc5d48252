// Shows push messages, and leads from them to their views.

import { type Show, storedMember } from '../shared';
import { isView } from './pages';
import { windows, worker } from './scope';

/** A push message, as the server sends it to Mastodon's apps too. */
interface Message {
  access_token: string;
  notification_id: number;
  body: string;
  icon: string;
}

/** A notification of the Mastodon API, which knows the ID in a message. */
interface Details {
  type: string;
  account: { acct: string; display_name: string };
  status?: { id: string; visibility: string; in_reply_to_account_id: string | null; account: { acct: string } };
}

const patience = 5000;
const inbox = '/notifications';
/** It leads to the community's own, if that has one. */
const appIcon = '/apple-touch-icon.png';

async function read<T>(path: string, token: string): Promise<T | undefined> {
  const options = { headers: { Authorization: `Bearer ${token}` }, cache: 'no-store', signal: AbortSignal.timeout(patience) } as const;
  return fetch(path, options)
    .then((response) => (response.ok ? response.json() : undefined))
    .catch(() => undefined);
}

/** Tells apart what the Mastodon API calls a mention. */
async function kindOf({ type, status }: Details, member: string, token: string) {
  if (type !== 'mention') return type;
  if (status?.visibility === 'direct') return 'direct';
  const id = status?.in_reply_to_account_id ?? '';
  // After a takeover, that API shows Mastodon's numbers.
  const answered = /^\d+$/.test(id) ? await read<{ id: string }>(`/v1/users/${id}`, token) : { id };
  return answered?.id === member ? 'reply' : type;
}

function pathOf({ type, account, status }: Details) {
  if (type === 'admin.report') return '/moderation';
  if (status) return status.visibility === 'direct' ? `/messages/post/${status.id}` : `/@${status.account.acct}/${status.id}`;
  return type === 'follow' || type === 'admin.sign_up' ? `/@${account.acct}` : inbox;
}

export async function showMessage(message: Message) {
  const member = await storedMember();
  if (!member) {
    // The member logged out while the push service could not be told.
    await (await worker.registration.pushManager.getSubscription())?.unsubscribe();
    return;
  }
  const [details, unread] = await Promise.all([
    read<Details>(`/api/v1/notifications/${message.notification_id}`, message.access_token),
    read<{ count: number }>('/v1/notifications/unread', message.access_token),
  ]);
  // The isolates keep a name in its own direction.
  const name = () => `\u2068${details?.account.display_name || details?.account.acct}\u2069`;
  const title = details && member.titles[await kindOf(details, member.id, message.access_token)]?.replace('{name}', name);
  await worker.registration.showNotification(title ?? member.otherTitle, {
    body: message.body,
    icon: message.icon.startsWith(`${location.origin}/`) ? message.icon : appIcon, // another site would learn the member's IP address
    lang: member.language,
    tag: String(message.notification_id), // a message may come twice
    data: details ? pathOf(details) : inbox,
  });
  if (unread && 'setAppBadge' in navigator) await navigator.setAppBadge(unread.count);
}

/** Shows a view in an open tab of the app, which keeps its drafts and its place that way, or else in a new one. */
export async function showView(path: string) {
  const tab = (await windows()).find(({ url }) => isView(new URL(url).pathname));
  tab?.postMessage({ show: path } satisfies Show);
  await (tab ? tab.focus() : worker.clients.openWindow(path));
}
