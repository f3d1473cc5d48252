// Unsent input. It survives redraws, navigation, closed dialogs, reloads and expired sessions.

const prefix = 'draft ';

// draft returns the stored value of a name. Posts are kept in localStorage; other forms only for the life of the tab.
export const draft = (name, store = sessionStorage) => ({
  get: () => JSON.parse(store.getItem(prefix + name) ?? '{}'),
  set: (value = {}) => (Object.keys(value).length ? store.setItem(prefix + name, JSON.stringify(value)) : store.removeItem(prefix + name)),
});

export function clearDrafts(stores = [localStorage, sessionStorage]) {
  for (const store of stores) Object.keys(store).filter((name) => name.startsWith(prefix)).forEach((name) => store.removeItem(name));
}

// claimDrafts deletes the drafts if they were written by another account.
export function claimDrafts(user) {
  const owner = draft('owner', localStorage);
  if ((owner.get().user ?? user) !== user) clearDrafts();
  owner.set({ user });
}

// Another tab has logged out, or logged in to another account.
addEventListener('storage', ({ key, oldValue }) => { if (key === `${prefix}owner` && oldValue) clearDrafts([sessionStorage]); });

const isStorable = (control) => control.name && !['password', 'file'].includes(control.type) && control.getAttribute('autocomplete') !== 'one-time-code';
const property = (control) => (control.type === 'checkbox' ? 'checked' : 'value');

// autosave restores a form from a draft, and stores each change in it. Secrets are never stored.
export function autosave(form, saved) {
  for (const [name, value] of Object.entries(saved.get())) {
    const control = form.elements[name];
    if (control) control[property(control)] = value;
  }
  form.addEventListener('input', ({ target }) => {
    if (isStorable(target)) saved.set({ ...saved.get(), [target.name]: target[property(target)] });
  });
}
