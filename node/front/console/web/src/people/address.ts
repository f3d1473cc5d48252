// How accounts are named in sentences, and to other servers.

import type { User } from '../core/types';
import { community } from '../store/community';

/** The host in the addresses of members. */
export function ownHost() {
  const { handle_domain, federation_domain } = community.value.settings;
  return handle_domain ?? federation_domain ?? location.host;
}

/** Returns @name@host. The username of a remote account has its host already. */
export const addressOf = (user: User) => (user.origin ? `@${user.username}` : `@${user.username}@${ownHost()}`);

/** Returns @name for use in a sentence: it runs from left to right, also in Arabic. */
export const atName = (username: string) => `\u2066@${username}\u2069`;
