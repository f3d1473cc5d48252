package graph

import (
	"context"
	"fmt"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
	"grapevine/services/social"
	"grapevine/store"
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
	rows, err := s.unlessBlocked(ctx, "be friends", who.User, other, schema.Agreed(who.User, other), schema.Agreed(other, who.User))
	if err != nil {
		return "", err
	}
	state := social.Requested
	if rows[1].Exists() {
		// The user may have just ended the friendship that the other account agreed to.
		over, err := s.ending(ctx, who.User, other)
		if err != nil {
			return "", err
		}
		if !over {
			state = social.Friends
		}
	}
	_, err = s.agree(ctx, other, schema.Agreed(who.User, other), rows[0].Exists())
	return state, err
}

// ending reports whether a user ended a relation to which another had agreed, and fan-out
// has not processed that yet.
func (s *Service) ending(ctx context.Context, user, other string) (bool, error) {
	acts, err := s.rows.Scan(ctx, schema.EndedBetween(user, other, 1))
	if err != nil {
		return false, fmt.Errorf("read ended friendships of %s: %w", user, err)
	}
	return len(acts) > 0, nil
}

// Unfriend withdraws a request, declines one, or ends a friendship between the authenticated user,
// whom ref must name, and another account. It does not change follows, and does nothing if there is
// nothing to end.
func (s *Service) Unfriend(ctx context.Context, who social.Identity, ref, friend string) error {
	other, err := s.pair(ctx, who, ref, friend, "other")
	if err != nil {
		return err
	}
	own := []store.Key{schema.Agreed(who.User, other), schema.Asked(who.User, other)}
	return s.end(ctx, who.User, other, schema.EndsFriendship, own, schema.Agreed(other, who.User))
}

// end removes the user's own rows. If the two accounts have any relation, it also records an
// ending, which makes fan-out remove the other account's rows.
func (s *Service) end(ctx context.Context, user, other string, e schema.Ending, own []store.Key, theirs ...store.Key) error {
	return txn.Run(ctx, user, func(tx context.Context) error {
		ms, err := s.endings(tx, user, other, e, own, theirs)
		if err != nil {
			return err
		}
		if len(ms) == 0 {
			// Sent even if it changes nothing, so that the reply states the number of copies.
			ms = []store.Mutation{{Key: own[0], Op: store.Remove}}
		}
		return s.change(tx, ms...)
	})
}

// endings returns the mutations of end.
func (s *Service) endings(ctx context.Context, user, other string, e schema.Ending, own, theirs []store.Key) ([]store.Mutation, error) {
	rows, err := s.between(ctx, append(own, theirs...)...)
	if err != nil {
		return nil, err
	}
	var ms []store.Mutation
	ends := false
	for i, row := range rows {
		// One account's row is enough: the other's may not have arrived here yet.
		ends = ends || row.Exists()
		if row.Exists() && i < len(own) {
			ms = append(ms, store.Mutation{Key: own[i], Op: store.Remove})
		}
	}
	if ends {
		act := social.NewID(uint16(schema.User(user).Slot), s.now())
		ms = append(ms, store.Mutation{Key: schema.Ended(user, other, act), Op: store.Put, Value: schema.EncodeEnding(e)})
	}
	return ms, nil
}
