// Unsent input. It survives navigation, closed dialogs, reloads and expired sessions.

import { restore, save } from './stored';

const prefix = 'draft ';

/** Returns the stored value of a name. Posts are kept in localStorage; other forms only for the life of the tab. */
export const draft = <T extends object>(name: string, storage = sessionStorage) => ({
  get: (): Partial<T> => restore<T>(storage, prefix + name) ?? {},
  set: (value: Partial<T> = {}) => save(storage, prefix + name, Object.keys(value).length > 0 ? JSON.stringify(value) : undefined),
});

/** Returns the names of the drafts in localStorage. */
export const draftNames = () => Object.keys(localStorage).flatMap((name) => (name.startsWith(prefix) ? name.slice(prefix.length) : []));

export function clearDrafts(storages = [localStorage, sessionStorage]) {
  for (const storage of storages) {
    for (const name of Object.keys(storage)) if (name.startsWith(prefix)) storage.removeItem(name);
  }
}

/** Deletes the drafts if they were written by another account. */
export function claimDrafts(user: string) {
  const owner = draft<{ user: string }>('owner', localStorage);
  if ((owner.get().user ?? user) !== user) clearDrafts();
  owner.set({ user });
}

// Another tab has logged out, or logged in to another account.
addEventListener('storage', ({ key, oldValue }) => {
  if (key === `${prefix}owner` && oldValue) clearDrafts([sessionStorage]);
});
