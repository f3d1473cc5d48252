import type { Bundle } from './bundle';

declare const self: ServiceWorkerGlobalScope;
declare const BUNDLE: Bundle;

export const worker = self;
export const bundle = BUNDLE;

/** Returns the open tabs and windows of this site. */
export const windows = () => worker.clients.matchAll({ type: 'window', includeUncontrolled: true });

/** Returns the response from the network or, if no node answers, the stored one, if there is any. */
export async function networkOr(request: Request, stored: () => Promise<Response | undefined>) {
  const response = await fetch(request).catch(() => Response.error());
  return response.type === 'error' || response.status >= 500 ? ((await stored()) ?? response) : response;
}
