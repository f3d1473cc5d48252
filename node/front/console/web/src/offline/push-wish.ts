import { storedJSON } from '../core/stored';

export interface PushWish {
  user: string;
  /** Types of notification, as the Mastodon API names them. */
  types: string[];
  /** The end of the token that the server sends with. A renewed login must subscribe again, since that one expires. */
  tokenEnd?: string;
}

/** Set while a member wants push notifications in this browser. It outlasts an expired session, so that they resume after logging in. */
export const pushWish = storedJSON<PushWish>('push');
