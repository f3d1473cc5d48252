// The server's time. Use it for whatever is sent to the server or compared with its times, since a device's clock may be wrong.

import { storedJSON } from './stored';

/** How far the server is ahead, in milliseconds. It is stored for what is written offline. */
const lead = storedJSON<number>('clock');

/** Allows for Date having whole seconds, and for nodes that differ. */
const tolerance = 3000;

/** Is like Date.now. A component that calls it follows corrections. */
export const serverNow = () => Date.now() + (lead.value ?? 0);

/** Corrects the clock if a response is dated before its request, whose time is the device's, or after its arrival. */
export function setClock({ headers }: Response, askedAt: number) {
  if (/max-age=[1-9]/.test(headers.get('Cache-Control') ?? '')) return; // it may be from a cache
  const date = Date.parse(headers.get('Date') ?? '');
  const onDevice = date - (lead.peek() ?? 0);
  if (onDevice < askedAt - tolerance || onDevice > Date.now() + tolerance) lead.value = date - Date.now();
}
