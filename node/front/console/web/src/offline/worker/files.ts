// The app's files. Each version has a cache, which stays for as long as a tab may run that version.

import { bundle, networkOr, windows } from './scope';

const prefix = 'app ';
const current = prefix + bundle.version;
const maxEarlier = 3;
const parallel = 3; // of a browser's six connections

/** Where an earlier version's cache lists the tabs that were open when it was replaced. */
const tabsKey = '/tabs';

const versions = async () => (await caches.keys()).filter((name) => name.startsWith(prefix));
const isImmutable = (url: string) => url.startsWith('/console/hashed/') || url.startsWith('/console/console.css?');
const withoutHash = (url: string) => url.replace(/-[\w-]{8}(\.\w+)$/, '$1');

/** Returns a file of any version. */
const stored = (url: string) => caches.match(url, { ignoreVary: true }).catch(() => undefined);

/** Returns the app's page. */
export const storedPage = () => caches.match('/', { cacheName: current, ignoreVary: true }).catch(() => undefined);

async function keep(url: string) {
  const cache = await caches.open(current);
  if (await cache.match(url, { ignoreVary: true })) return;
  const response = (isImmutable(url) && (await stored(url))) || (await fetch(url, { integrity: bundle.required[url], priority: 'low' }));
  if (!response.ok) throw new Error(`${url} has status ${response.status}`);
  await cache.put(url, response);
}

/** Returns the optional files whose predecessors were used, such as the reader's language. */
async function usedBefore() {
  const requests = await Promise.all((await versions()).map(async (name) => (await caches.open(name)).keys()));
  const used = new Set(requests.flat().map(({ url }) => withoutHash(new URL(url).pathname)));
  return bundle.optional.filter((url) => used.has(withoutHash(url)));
}

/** Stores this version. During a rolling upgrade a node may answer with another one; then it fails, and the browser tries again later. */
export async function install() {
  const page = await fetch('/', { cache: 'no-cache' });
  const text = await page.clone().text();
  if (!page.ok || !bundle.entries.every((url) => text.includes(url))) throw new Error('the page is from another version');
  const urls = [...Object.keys(bundle.required), ...(await usedBefore())].values();
  await Promise.all(
    Array.from({ length: parallel }, async () => {
      for (const url of urls) await keep(url);
    }),
  );
  const cache = await caches.open(current);
  await cache.delete(tabsKey); // it is there after a downgrade
  await cache.put('/', page);
}

/** Stores the optional files among some that a page has loaded without the worker. */
export const keepLoaded = (urls: string[]) => Promise.allSettled(bundle.optional.filter((url) => urls.includes(url)).map(keep));

/** Notes which tabs may still need the versions that this one replaces. */
export async function retireOthers() {
  const tabs = (await windows()).map(({ id }) => id);
  for (const name of await versions()) {
    const cache = await caches.open(name);
    if (name !== current && !(await cache.match(tabsKey))) await cache.put(tabsKey, Response.json(tabs));
  }
}

/** Deletes the retired versions whose tabs are gone. */
export async function prune() {
  const open = new Set((await windows()).map(({ id }) => id));
  const others = (await versions()).filter((name) => name !== current).reverse();
  for (const [i, cacheName] of others.entries()) {
    // One without a list is being installed.
    const tabs: string[] | undefined = await (await caches.match(tabsKey, { cacheName }))?.json();
    if (tabs && (i >= maxEarlier || !tabs.some((id) => open.has(id)))) await caches.delete(cacheName);
  }
}

/** Deletes what Mastodon's worker has left from before a takeover. Its copy of the page has the member's token. */
export async function dropMastodonCaches() {
  for (const name of await caches.keys()) if (/^(m?mastodon|workbox)-/.test(name)) await caches.delete(name);
}

async function storedOrFetched(event: FetchEvent, url: string) {
  const found = await stored(url);
  if (found) return found;
  const response = await fetch(event.request);
  const copy = response.status === 200 && bundle.optional.includes(url) && response.clone();
  if (copy) event.waitUntil(caches.open(current).then((cache) => cache.put(url, copy)));
  return response;
}

/** Returns the response to a request for one of the app's files, or undefined for any other request. */
export function answerFile(event: FetchEvent, url: string) {
  if (isImmutable(url)) return storedOrFetched(event, url);
  return url in bundle.required ? networkOr(event.request, () => stored(url)) : undefined;
}
