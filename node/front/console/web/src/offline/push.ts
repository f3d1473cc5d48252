// The Web Push subscription of this browser. The server keeps one for each login, and ends it with the login.

import { call, hasStatus, ignore } from '../core/http';
import { t } from '../core/i18n';
import { token, viewerID } from '../core/session';
import { pushWish } from './push-wish';
import { activeWorker, hasWorkers } from './register';

const path = '/api/v1/push/subscription';
const tokenEnd = () => token.peek().slice(-8);

export const canPush = () => hasWorkers() && 'PushManager' in self && 'Notification' in self;

/** Returns a text in a response of the Mastodon API, which the OpenAPI document does not describe. */
function textAt(value: unknown, ...names: string[]) {
  const found = names.reduce((inner, name) => (inner instanceof Object ? Reflect.get(inner, name) : undefined), value);
  return typeof found === 'string' ? found : '';
}

const decode = (key: string) => Uint8Array.from(atob(key.replaceAll('-', '+').replaceAll('_', '/')), (c) => c.charCodeAt(0));

/** Reports whether a subscription is for a key of the server, which changes with the cluster's secret. */
const isFor = ({ options }: PushSubscription, key: string) =>
  new Uint8Array(options.applicationServerKey ?? new ArrayBuffer(0)).join() === decode(key).join();

const current = async () => (await navigator.serviceWorker.getRegistration())?.pushManager.getSubscription();

async function subscribeBrowser(key: string) {
  try {
    const { pushManager } = await activeWorker();
    const existing = await pushManager.getSubscription();
    if (existing && isFor(existing, key)) return existing;
    await existing?.unsubscribe();
    return await pushManager.subscribe({ userVisibleOnly: true, applicationServerKey: decode(key) });
  } catch {
    throw new Error(t('This browser could not reach its push service. Check its settings, and try again.'));
  }
}

/** Subscribes to some types of notification, in place of any before. The member must have given permission. */
export async function subscribe(types: string[]) {
  const user = viewerID.peek();
  const key = textAt(await call('GET', '/api/v2/instance'), 'configuration', 'vapid', 'public_key');
  const { endpoint, keys } = (await subscribeBrowser(key)).toJSON();
  if (!user || user !== viewerID.peek()) return;
  const alerts = Object.fromEntries(types.map((type) => [type, true]));
  await call('POST', path, { subscription: { endpoint, keys, standard: true }, data: { alerts } });
  if (user === viewerID.peek()) pushWish.value = { user, types, tokenEnd: tokenEnd() };
}

export async function unsubscribe() {
  pushWish.value = undefined;
  // Either is enough: the server drops a subscription that the push service no longer knows.
  await Promise.any([call('DELETE', path), current().then((subscription) => subscription?.unsubscribe())]).catch(ignore);
}

/** Subscribes again if the server or the browser has lost the subscription, or if the login or the server's key is new. */
export async function resume() {
  const wish = pushWish.peek();
  if (!wish || wish.user !== viewerID.peek() || !canPush() || Notification.permission !== 'granted') return;
  const known = await call('GET', path).catch((error) => (hasStatus(error, 404) ? undefined : Promise.reject(error)));
  const own = await current();
  const isIntact = own?.endpoint === textAt(known, 'endpoint') && isFor(own, textAt(known, 'server_key')) && wish.tokenEnd === tokenEnd();
  if (!isIntact && pushWish.peek() === wish) await subscribe(wish.types);
}
