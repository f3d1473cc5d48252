// Unsent input, apart for each account. It survives navigation, closed dialogs, reloads and expired sessions.

import { effect } from '@preact/signals';
import { isKept, keepLogin, logins, viewerID } from './session';
import { restore, save } from './stored';

const prefixOf = (user = viewerID.peek() ?? 'visitor') => `drafts ${user} `;

/** Returns the stored value of a name. Posts are kept in localStorage; other forms only for the life of the tab. */
export function draft<T extends object>(name: string, storage = sessionStorage) {
  const key = prefixOf() + name;
  return {
    get: (): Partial<T> => restore<T>(storage, key) ?? {},
    set: (value: Partial<T> = {}) => save(storage, key, Object.keys(value).length > 0 ? JSON.stringify(value) : undefined),
  };
}

/** Returns the names of an account's drafts in localStorage, by default the member's. */
export const draftNames = (user?: string) =>
  Object.keys(localStorage).flatMap((key) => (key.startsWith(prefixOf(user)) ? key.slice(prefixOf(user).length) : []));

// Earlier releases keep the drafts of one account, which one of them names.
const owner = restore<{ user: string }>(localStorage, 'draft owner')?.user;
if (owner && !isKept(owner)) keepLogin({ id: owner });
for (const storage of [localStorage, sessionStorage]) {
  for (const [key, value] of Object.entries(storage).filter(([key]) => key.startsWith('draft '))) {
    storage.removeItem(key);
    if (key !== 'draft owner') save(storage, key.replace('draft ', prefixOf(owner)), value);
  }
}

effect(() => {
  void [logins.value, viewerID.value];
  for (const storage of [localStorage, sessionStorage]) {
    for (const key of Object.keys(storage)) {
      const [kind, user = ''] = key.split(' ');
      if (kind === 'drafts' && !key.startsWith(prefixOf()) && !isKept(user)) storage.removeItem(key);
    }
  }
});
