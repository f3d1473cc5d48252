// The service worker. It answers only for the app's page, its files and pictures; all other requests pass it by.

import { iconsCache, isPicturePath, picturesCache, type Started } from '../shared';
import { answerFile, dropMastodonCaches, install, keepLoaded, prune, retireOthers } from './files';
import { showMessage, showView } from './notifications';
import { answerPage, isView } from './pages';
import { networkOr, worker } from './scope';

function answer(event: FetchEvent) {
  const { request } = event;
  const { origin, pathname, search } = new URL(request.url);
  if (request.method !== 'GET' || origin !== location.origin || request.headers.has('Range')) return undefined;
  if (request.mode === 'navigate') return isView(pathname) ? answerPage(request, pathname) : undefined;
  if (request.destination === 'image' && search.startsWith('?icon=')) {
    return networkOr(request, () => caches.match(request.url, { cacheName: iconsCache, ignoreVary: true }));
  }
  if (request.destination === 'image' && isPicturePath(pathname)) {
    return networkOr(request, () => caches.match(pathname, { cacheName: picturesCache, ignoreVary: true }));
  }
  return answerFile(event, pathname + search);
}

worker.addEventListener('install', (event) => event.waitUntil(install().then(() => worker.skipWaiting())));

worker.addEventListener('activate', (event) =>
  event.waitUntil(Promise.all([retireOthers().then(prune), dropMastodonCaches(), worker.clients.claim()])),
);

worker.addEventListener('fetch', (event) => {
  const response = answer(event);
  if (response) event.respondWith(response);
});

worker.addEventListener('message', (event) => {
  const { loaded }: Started = event.data;
  event.waitUntil(Promise.all([keepLoaded(loaded), prune()]));
});

worker.addEventListener('push', (event) => event.data && event.waitUntil(showMessage(event.data.json())));

worker.addEventListener('notificationclick', (event) => {
  const { data } = event.notification;
  event.notification.close();
  event.waitUntil(showView(typeof data === 'string' ? data : '/notifications'));
});
