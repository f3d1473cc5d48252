package graph

import (
	"context"
	"errors"
	"fmt"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// An account approves or removes followers by writing to their slots. Reads check for a follow
// there, so the decision takes effect as soon as the request returns.

// FollowRequests lists the accounts that have requested to follow the authenticated user, whom ref
// must name.
func (s *Service) FollowRequests(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return s.private(ctx, who, ref, pageReq, relation{families: []store.Family{schema.FamilyApplicant}})
}

// Approve lets another account follow the authenticated user, whom ref must name. It fails with
// NotFound unless that account has requested to follow or already follows.
func (s *Service) Approve(ctx context.Context, who social.Identity, ref, other string) error {
	id, err := s.pair(ctx, who, ref, other, "other")
	if err != nil {
		return err
	}
	err = s.removeOthersRow(ctx,
		store.Mutation{Key: schema.Applied(id, who.User), Op: store.Remove, If: store.IfExists},
		store.Mutation{Key: schema.Following(id, who.User), Op: store.Put, Value: schema.Approved})
	if !errors.Is(err, store.ErrNotFound) {
		return err
	}
	rows, err := s.between(ctx, schema.Following(id, who.User))
	if err == nil && !rows[0].Exists() {
		err = social.Errorf(social.NotFound, "%.40q has not requested to follow you", other)
	}
	return err
}

// Decline rejects a request to follow the authenticated user, whom ref must name. The requester is
// not notified.
func (s *Service) Decline(ctx context.Context, who social.Identity, ref, other string) error {
	return s.rejectFollower(ctx, who, ref, other, schema.Applied)
}

// RemoveFollower removes a follower of the authenticated user, whom ref must name. The follower is
// not notified.
func (s *Service) RemoveFollower(ctx context.Context, who social.Identity, ref, other string) error {
	return s.rejectFollower(ctx, who, ref, other, schema.Following)
}

func (s *Service) rejectFollower(ctx context.Context, who social.Identity, ref, other string, key func(user, followee string) store.Key) error {
	id, err := s.pair(ctx, who, ref, other, "other")
	if err != nil {
		return err
	}
	return s.removeOthersRow(ctx, store.Mutation{Key: key(id, who.User), Op: store.Remove})
}

// removeOthersRow removes another account's row and its reverse index row, and applies further
// mutations to that account.
func (s *Service) removeOthersRow(ctx context.Context, removal store.Mutation, further ...store.Mutation) error {
	if err := consistency.WriteEverywhere(ctx, s.rows, store.Write{Mutations: append(further, removal)}); err != nil {
		return fmt.Errorf("write relation %s: %w", removal.Key.Sort, err)
	}
	_, reverse, _ := schema.Pair(removal.Key)
	s.writeReverse(ctx, store.Mutation{Key: reverse, Op: store.Remove})
	return nil
}

// EndFollow removes a follow or a request, whatever the standing of either account. It is for rules of
// other services, and checks no permission.
func (s *Service) EndFollow(ctx context.Context, follower, followee string) error {
	return s.removeOthersRow(ctx,
		store.Mutation{Key: schema.Following(follower, followee), Op: store.Remove}, store.Mutation{Key: schema.Applied(follower, followee), Op: store.Remove})
}
