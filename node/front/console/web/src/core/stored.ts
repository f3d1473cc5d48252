// Values that the browser keeps, as signals. A change in one tab reaches the others.

import { effect, type Signal, signal } from '@preact/signals';

/** Writes to a storage, which may be full. Everything in it is a convenience that the app can do without. */
export function save(storage: Storage, name: string, text: string | undefined) {
  try {
    if (text) storage.setItem(name, text);
    else storage.removeItem(name);
  } catch {}
}

/** Returns the JSON value under a name, if there is a valid one. */
export function restore<T>(storage: Storage, name: string): T | undefined {
  try {
    return JSON.parse(storage.getItem(name) ?? '') ?? undefined;
  } catch {
    return undefined;
  }
}

function stored<T>(name: string, read: () => T, write: (value: T) => string | undefined): Signal<T> {
  let last = read();
  const value = signal(last);
  effect(() => {
    if (value.value !== last) save(localStorage, name, write(value.value));
    last = value.value;
  });
  addEventListener('storage', ({ key, storageArea }) => {
    if (storageArea !== localStorage || (key !== name && key !== null)) return;
    last = read();
    value.value = last;
  });
  return value;
}

/** Returns a text in localStorage, which is '' while there is none. */
export const storedText = (name: string) => stored(name, () => localStorage.getItem(name) ?? '', String);

/** Returns a JSON value in localStorage. */
export const storedJSON = <T>(name: string) => stored(name, () => restore<T>(localStorage, name), JSON.stringify);
