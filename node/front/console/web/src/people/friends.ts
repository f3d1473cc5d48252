// Friendship, and the removal of followers.

import { api } from '../core/api';
import type { Relation } from '../core/types';
import { changeRelation, relationTo } from '../store/relations';

export const followEachOther = (r: Relation) => r.following && r.followed_by;

/** Agrees with the server's lists and counts of friends. A relation's own member, friends, only tells of an accepted request. */
export const areFriends = (r: Relation) => r.friends || followEachOther(r);

/** Sends a friend request, or accepts one. */
export function befriend(friend: string) {
  const change = relationTo(friend)?.asked ? { asked: false, friends: true } : { requested: true };
  return changeRelation(friend, change, () => api.post('/v1/users/{user}/friends', { user: 'me', body: { friend } }));
}

/** Declines a friend request, cancels one, or undoes its acceptance. */
export const unfriend = (other: string) =>
  changeRelation(other, { asked: false, requested: false, friends: false }, () =>
    api.delete('/v1/users/{user}/friends/{other}', { user: 'me', other }),
  );

export const removeFollower = (other: string) =>
  changeRelation(other, { followed_by: false }, () => api.delete('/v1/users/{user}/followers/{other}', { user: 'me', other }));
