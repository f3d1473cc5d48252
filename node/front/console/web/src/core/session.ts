// Who is logged in. The browser keeps a login for all its tabs.

import { batch, computed, effect, untracked } from '@preact/signals';
import { storedJSON, storedText } from './stored';
import type { User } from './types';

export const token = storedText('token');

/** The latest Grapevine-Session header. Sending it back lets members read their own writes on any node. */
export const seen = storedText('seen');

/** The account that is logged in. */
export const viewer = storedJSON<User>('me');

export const viewerID = computed(() => viewer.value?.id);
export const isAdmin = computed(() => viewer.value?.role === 'admin');
export const isStaff = computed(() => isAdmin.value || viewer.value?.role === 'moderator');

export interface Login {
  id: string;
  /** Set while it is logged in, and another account is in use. */
  inactive?: { token: string; seen: string; user: User };
}

/** The accounts whose drafts and unsent posts the browser keeps. */
export const logins = storedJSON<Login[]>('logins');

export const isKept = (id: string) => id === viewerID.peek() || Boolean(logins.peek()?.some((login) => login.id === id));

export function keepLogin(login: Login) {
  logins.value = [...(logins.peek() ?? []).filter(({ id }) => id !== login.id), login];
}

/** Calls forget whenever the account that was logged in no longer is. Whatever caches a member's data must use it. */
export function onViewerChange(forget: () => void) {
  let last = viewerID.value;
  effect(() => {
    if (viewerID.value === last) return;
    last = viewerID.value;
    untracked(forget);
  });
}

/** Forgets the login. Drafts remain, so that an expired session does not lose them. */
export function endSession() {
  const id = viewerID.peek();
  if (id && !logins.peek()?.some((login) => login.id === id)) keepLogin({ id });
  batch(() => {
    token.value = seen.value = '';
    viewer.value = undefined;
  });
}
