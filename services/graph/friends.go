package graph

import (
	"context"
	"fmt"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Befriend requests a friendship from the user of a ref, who must be who, to another, or
// accepts the other's request, and returns the resulting state. Repeating it has no
// effect. It returns Forbidden if either blocks the other.
func (s *Service) Befriend(ctx context.Context, who social.Identity, ref, friend string) (social.Friendship, error) {
	other, err := s.pair(ctx, who, ref, friend, "friend")
	if err != nil {
		return "", err
	}
	rows, err := s.unlessBlocked(ctx, "be friends", who.User, other, schema.Agreed(who.User, other), schema.Agreed(other, who.User))
	if err != nil {
		return "", err
	}
	state := social.Requested
	if rows[1].Exists() {
		// who may have just ended the friendship that the other agreed to.
		over, err := s.ending(ctx, who.User, other)
		if err != nil {
			return "", err
		}
		if !over {
			state = social.Friends
		}
	}
	return state, s.agree(ctx, other, schema.Agreed(who.User, other), rows[0].Exists())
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

// Unfriend withdraws a request, declines one, or ends a friendship between the user of a
// ref, who must be who, and another. It does not change follows, and does nothing if
// there is nothing to end.
func (s *Service) Unfriend(ctx context.Context, who social.Identity, ref, friend string) error {
	other, err := s.pair(ctx, who, ref, friend, "other")
	if err != nil {
		return err
	}
	own := []store.Key{schema.Agreed(who.User, other), schema.Asked(who.User, other)}
	return s.end(ctx, who.User, other, schema.EndsFriendship, own, schema.Agreed(other, who.User))
}

// end removes the user's own rows that exist. If there is any relation between the two
// accounts, it also records an ending, by which fan-out removes the other's rows.
func (s *Service) end(ctx context.Context, user, other string, e schema.Ending, own []store.Key, theirs ...store.Key) error {
	ms, err := s.endings(ctx, user, other, e, own, theirs)
	if err != nil {
		return err
	}
	if len(ms) == 0 {
		// Sent even if it changes nothing, so that the reply states the number of copies.
		ms = []store.Mutation{{Key: own[0], Op: store.Remove}}
	}
	return s.change(ctx, ms...)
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

// Relation returns the relation of the user of a ref, who must be who, to another.
func (s *Service) Relation(ctx context.Context, who social.Identity, ref, other string) (social.Relation, error) {
	id, err := s.pair(ctx, who, ref, other, "other")
	if err != nil {
		return social.Relation{}, err
	}
	rows, err := s.between(ctx, relating(who.User, id)...)
	if err != nil {
		return social.Relation{}, err
	}
	return relationOf(rows), nil
}

// Relations returns the relations of who to the accounts of the ids, in their order,
// leaving out those that do not exist.
func (s *Service) Relations(ctx context.Context, who social.Identity, ids []string) ([]social.Related, error) {
	users, err := s.users.GetMany(ctx, ids)
	if err != nil || len(users) == 0 {
		return nil, err
	}
	var keys []store.Key
	for _, u := range users {
		keys = append(keys, relating(who.User, u.ID)...)
	}
	rows, err := s.between(ctx, keys...)
	if err != nil {
		return nil, err
	}
	all := make([]social.Related, len(users))
	for i, u := range users {
		all[i] = social.Related{User: u, Relation: relationOf(rows[i*len(rows)/len(users):])}
	}
	return all, nil
}

// relating returns the keys of the rows that say how a user relates to another.
func relating(user, other string) []store.Key {
	return []store.Key{
		schema.Following(user, other), schema.Follower(user, other), schema.Agreed(user, other), schema.Asked(user, other),
		schema.Block(user, other), schema.Mute(user, other), schema.Applied(user, other), schema.Applicant(user, other),
	}
}

// relationOf returns what the rows of relating say.
func relationOf(rows []crdt.Row) social.Relation {
	agreed, asked := rows[2].Exists(), rows[3].Exists()
	return social.Relation{
		Following: rows[0].Exists(), FollowedBy: rows[1].Exists(),
		Friends: agreed && asked, Requested: agreed && !asked, Asked: asked && !agreed,
		Blocking: rows[4].Exists(), Muting: rows[5].Exists(), FollowRequested: rows[6].Exists(), FollowAsked: rows[7].Exists(),
	}
}
