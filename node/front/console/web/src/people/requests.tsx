// PLACEHOLDER: replace this file. Keep its exports' names and props.
import type { User } from '../core/types';

/** The buttons (class "answers") that answer a friend request or a follow request. */
export const FriendRequestAnswers = (_: { user: User; onDone: () => void }) => null;
export const FollowRequestAnswers = (_: { user: User; onDone: () => void }) => null;
