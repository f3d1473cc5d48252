// The pictures of the stored copy of Home, and the community's icons. The service worker serves them while no node does.

import { ignore } from '../core/http';
import { Recent } from '../core/recent';
import { iconsCache, isPicturePath, picturesCache } from './shared';

const maxPictures = 300;
const maxBytes = 400_000;

/** The paths of the pictures that this tab has loaded lately. */
const seen = new Recent<true>(maxPictures);

/** Calls a function whenever a picture has loaded. */
export function onPicture(act: () => void) {
  function note({ target }: Event) {
    if (!(target instanceof HTMLImageElement)) return;
    seen.set(new URL(target.src).pathname, true);
    act();
  }
  document.addEventListener('load', note, { capture: true });
}

/** Makes the cache hold the community's own icons, and no earlier ones. */
export async function keepIcons(urls: string[]) {
  if (!('caches' in self) || (urls.length === 0 && !(await caches.has(iconsCache)))) return;
  const cache = await caches.open(iconsCache);
  const missing = new Set(urls.map((url) => location.origin + url));
  for (const request of await cache.keys()) if (!missing.delete(request.url)) await cache.delete(request);
  await cache.addAll([...missing]);
}

/** Makes the cache hold those of some pictures that the reader has seen, and no others. It downloads nothing. */
export async function keepPictures(urls: (string | undefined)[], isWanted: () => boolean) {
  if (!('caches' in self)) return;
  // The path is the key, because a signature changes from day to day.
  const byPath = urls.flatMap((url): [string, string][] => (url ? [[url.replace(/\?.*/, ''), url]] : []));
  const wanted = new Map([...new Map(byPath)].filter(([path]) => isPicturePath(path)).slice(0, maxPictures));
  if (!isWanted() || (wanted.size === 0 && !(await caches.has(picturesCache)))) return;
  const cache = await caches.open(picturesCache);
  for (const request of await cache.keys()) {
    if (!wanted.delete(new URL(request.url).pathname)) await cache.delete(request);
  }
  for (const [path, url] of wanted) {
    if (!seen.has(path)) continue;
    const response = await fetch(url, { cache: 'only-if-cached', mode: 'same-origin' }).catch(ignore);
    const picture = response?.ok && (await response.blob());
    if (picture && picture.size <= maxBytes) await cache.put(path, new Response(picture));
    seen.delete(path);
  }
}
