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
  batch(() => {
    token.value = seen.value = '';
    viewer.value = undefined;
  });
}
