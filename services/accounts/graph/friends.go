package graph

import (
	"context"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// Befriend sends a friend request from the authenticated user, whom ref must name, or accepts the
// other account's request, and returns the resulting state. It is idempotent. It returns Forbidden
// if either account blocks the other.
func (s *Service) Befriend(ctx context.Context, who social.Identity, ref, friend string) (social.Friendship, error) {
	other, err := s.pair(ctx, who, ref, friend, "friend")
	if err != nil {
		return "", err
	}
	if social.IsRemote(other) {
		return "", social.InvalidField("friend", "is on another server, which has no friend requests; follow the account instead")
	}
	rows, err := s.unlessBlocked(ctx, "be friends", who.User, other, schema.Agreed(other, who.User))
	if err != nil {
		return "", err
	}
	state := social.Requested
	if rows[0].Exists() {
		state = social.Friends
	}
	_, err = s.affirm(ctx, schema.Agreed(who.User, other))
	return state, err
}

// Unfriend withdraws a request, declines one, or ends a friendship between the authenticated user,
// whom ref must name, and another account. It does not change follows, and does nothing if there is
// nothing to end.
func (s *Service) Unfriend(ctx context.Context, who social.Identity, ref, friend string) error {
	other, err := s.pair(ctx, who, ref, friend, "other")
	if err != nil {
		return err
	}
	if err := s.change(ctx, removals(schema.Agreed(who.User, other), schema.Asked(who.User, other))...); err != nil {
		return err
	}
	return s.changeOther(ctx, removals(schema.Agreed(other, who.User), schema.Asked(other, who.User))...)
}
