package graph

import (
	"context"
	"errors"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/txn"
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
	request := store.Mutation{Key: schema.Applied(id, who.User), Op: store.Remove, If: store.IfExists}
	follow := store.Mutation{Key: schema.Following(id, who.User), Op: store.Put, Value: schema.Approved}
	err = s.removeOthersRow(ctx, request, follow)
	if !errors.Is(err, store.ErrNotFound) {
		return err
	}
	rows, err := s.between(ctx, follow.Key)
	if err != nil {
		return err
	}
	if !rows[0].Exists() {
		return social.Errorf(social.NotFound, "%.40q has not requested to follow you", other)
	}
	return txn.Reaffirm(ctx, s.rows, follow)
}

// Decline rejects a request to follow the authenticated user, whom ref must name. The requester is
// not notified.
func (s *Service) Decline(ctx context.Context, who social.Identity, ref, other string) error {
	id, err := s.pair(ctx, who, ref, other, "other")
	if err != nil {
		return err
	}
	// An earlier approval may have been stored where it cannot be seen. A follow that can be seen stays.
	request := store.Mutation{Key: schema.Applied(id, who.User), Op: store.Remove}
	unseen := store.Mutation{Key: schema.Following(id, who.User), Op: store.Remove, If: store.IfAbsent}
	if err := s.removeOthersRow(ctx, request, unseen); !errors.Is(err, store.ErrExists) {
		return err
	}
	return s.removeOthersRow(ctx, request)
}

// RemoveFollower removes a follower of the authenticated user, whom ref must name. The follower is
// not notified.
func (s *Service) RemoveFollower(ctx context.Context, who social.Identity, ref, other string) error {
	id, err := s.pair(ctx, who, ref, other, "other")
	if err != nil {
		return err
	}
	return s.removeOthersRow(ctx, store.Mutation{Key: schema.Following(id, who.User), Op: store.Remove})
}

// removeOthersRow removes another account's row and its reverse index row, and applies further
// mutations to that account.
func (s *Service) removeOthersRow(ctx context.Context, removal store.Mutation, further ...store.Mutation) error {
	if err := s.changeOther(ctx, append(further, removal)...); err != nil {
		return err
	}
	_, reverse, _ := schema.Pair(removal.Key)
	s.writeReverse(ctx, store.Mutation{Key: reverse, Op: store.Remove})
	return nil
}

// EndFollow removes a follow or a request, whatever the standing of either account. It is for the rules of
// federation, and checks no permission. These act at any time after their cause, so it ends only what it sees.
func (s *Service) EndFollow(ctx context.Context, follower, followee string) error {
	return s.removeOthersRow(ctx,
		store.Mutation{Key: schema.Following(follower, followee), Op: store.Remove, OnlySeen: true},
		store.Mutation{Key: schema.Applied(follower, followee), Op: store.Remove, OnlySeen: true})
}
