// During a network split, the server leaves out of its lists what it cannot reach.

import { signal } from '@preact/signals';

/** True from a partial list until a refresh has met none. */
export const isPartial = signal(false);

let count = 0;

/** Notes whether a response is partial, and returns it. */
export function notePartial<T>(response: T) {
  if ((response as { partial?: boolean } | undefined)?.partial) {
    count++;
    isPartial.value = true;
  }
  return response;
}

/** Runs a refresh of everything in view. */
export async function recheckPartial(refresh: () => Promise<unknown>) {
  const before = count;
  await refresh();
  isPartial.value = count > before;
}
