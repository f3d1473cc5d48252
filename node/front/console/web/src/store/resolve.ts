// Looking up accounts and posts, also on other servers.

import { api } from '../core/api';
import { hasStatus } from '../core/http';
import { viewerID } from '../core/session';
import { isFederating } from './community';
import { holdUsers } from './users';

/** Reports whether a text is an address or a URL that the viewer can look up on other servers. */
export const canResolve = (text: string) =>
  isFederating.value && Boolean(viewerID.value) && /^(@?[^\s@/]+@[^\s@/]+|https:\/\/\S+)$/i.test(text);

/** Returns the account with an ID or an @name. For an unknown address, it asks that server. */
export async function findUser(ref: string) {
  const account = await api.get('/v1/users/{user}', { user: ref }).catch(async (error) => {
    const found = hasStatus(error, 404) && ref.startsWith('@') && canResolve(ref) && (await api.get('/v1/resolve', { q: ref })).user;
    if (!found) throw error;
    return api.get('/v1/users/{user}', { user: found.id });
  });
  holdUsers([account]);
  return account;
}
