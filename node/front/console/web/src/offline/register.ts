// Installs the service worker. Browsers have none on plain HTTP; there the app works, but does not open offline.

import { ignore } from '../core/http';
import { navigate } from '../core/router';
import { workerURL } from '../core/scripts';
import type { Show, Started } from './shared';

/** How long the first view has the network to itself, in milliseconds. */
const headStart = 3000;
const updateInterval = 3_600_000;

export const hasWorkers = () => 'serviceWorker' in navigator;

/** Installs the worker unless that is done, and resolves once it is active. */
export async function activeWorker() {
  const registration = await navigator.serviceWorker.register(workerURL('/sw.js'));
  const { active, installing } = registration;
  if (active || !installing) return navigator.serviceWorker.ready;
  const failed = new Promise<never>((_, reject) => {
    installing.addEventListener('statechange', () => installing.state === 'redundant' && reject(new Error('no service worker')));
  });
  return Promise.race([navigator.serviceWorker.ready, failed]);
}

function report() {
  const loaded = performance.getEntriesByType('resource').map(({ name }) => name.replace(location.origin, ''));
  navigator.serviceWorker.controller?.postMessage({ loaded } satisfies Started);
}

export function startWorker() {
  if (!hasWorkers()) return;
  const { serviceWorker } = navigator;
  serviceWorker.onmessage = ({ data }: MessageEvent<Show>) => navigate(data.show);
  serviceWorker.oncontrollerchange = report;
  report();

  const install = () => activeWorker().catch(ignore); // the next check tries again
  setTimeout(() => ('requestIdleCallback' in self ? requestIdleCallback(install, { timeout: headStart }) : install()), headStart);
  // Browsers look for a new version when a page loads, which an installed app rarely does.
  setInterval(() => install().then((registration) => registration?.update().catch(ignore)), updateInterval);
}
