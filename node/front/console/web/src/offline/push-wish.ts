import { isKept, viewerID } from '../core/session';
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

/** A browser has one subscription, so the wishes of other accounts wait until those are in use. */
const otherWishes = storedJSON<PushWish[]>('other-push');

/** Turns push notifications off for some accounts. */
export function dropWishes(users: string[]) {
  if (users.includes(pushWish.peek()?.user ?? '')) pushWish.value = undefined;
  otherWishes.value = otherWishes.peek()?.filter(({ user }) => !users.includes(user));
}

export function settleWishes() {
  const all = [...(otherWishes.peek() ?? []), pushWish.peek()].flatMap((wish) => (wish && isKept(wish.user) ? wish : []));
  const others = [...new Map(all.map((wish) => [wish.user, wish])).values()].filter(({ user }) => user !== viewerID.peek());
  pushWish.value = all.findLast(({ user }) => user === viewerID.peek());
  otherWishes.value = others.length > 0 ? others : undefined;
}
