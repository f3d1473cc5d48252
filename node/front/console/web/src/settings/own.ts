// The member's own account.

import { api } from '../core/api';
import { useLoad } from '../core/load';
import { viewer, viewerID } from '../core/session';
import type { User } from '../core/types';

/** Shows a new state of the account everywhere, unless its member has logged out since. */
export function remember(user: User) {
  if (user.id === viewerID.peek()) viewer.value = user;
  return user;
}

/** Reads the account, since another device may have changed it. */
export const useOwnAccount = () => useLoad('own account', async () => remember(await api.get('/v1/users/{user}', { user: 'me' })));
