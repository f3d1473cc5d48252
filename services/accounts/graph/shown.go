package graph

import (
	"context"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// FollowingFor is Following as a viewer sees it. The list is empty if the user blocks the viewer.
// Unless it is the viewer's own, it leaves out accounts that the viewer blocks, mutes or is blocked by.
func (s *Service) FollowingFor(ctx context.Context, viewer social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return s.listFor(ctx, viewer, ref, pageReq, relation{families: []store.Family{schema.FamilyFollowing}})
}

// FollowersFor is Followers as a viewer sees it, by the rules of FollowingFor.
func (s *Service) FollowersFor(ctx context.Context, viewer social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return s.listFor(ctx, viewer, ref, pageReq, relation{families: []store.Family{schema.FamilyFollower}})
}

func (s *Service) listFor(ctx context.Context, viewer social.Identity, ref string, pageReq social.PageRequest, r relation) (social.Page[social.User], error) {
	none := social.Page[social.User]{Items: []social.User{}}
	if _, err := paging.Verify(pageReq); err != nil {
		return none, err
	}
	user, err := s.users.Resolve(ctx, ref)
	if err != nil {
		return none, err
	}
	if hidden, err := s.hidesFollows(ctx, viewer, user); err != nil || hidden && !r.isFeatured() {
		return none, err
	}
	if viewer.Anonymous() || viewer.User == user {
		return s.list(ctx, user, pageReq, r)
	}
	if blocked, err := s.isBlockedBy(ctx, viewer.User, user); err != nil || blocked {
		return none, err
	}
	shown := relation{families: r.families, holds: func(rows []crdt.Row) bool {
		return !rows[0].Exists() && !rows[1].Exists() && !schema.IsMuting(rows[2], s.now()) && (r.holds == nil || r.holds(rows[3:]))
	}}
	for _, key := range []func(reader, other string) store.Key{schema.Block, schema.BlockedBy, schema.Mute} {
		shown.keys = append(shown.keys, func(_, id string) store.Key { return key(viewer.User, id) })
	}
	shown.keys = append(shown.keys, r.keys...)
	return s.list(ctx, user, pageReq, shown)
}

// Blockers returns those of the accounts with these ids that block the user.
func (s *Service) Blockers(ctx context.Context, who social.Identity, ids []string) ([]string, error) {
	return s.among(ctx, who.User, having(schema.BlockedBy), ids)
}

// isBlockedBy reports whether another account blocks a user. Either row may arrive first.
func (s *Service) isBlockedBy(ctx context.Context, user, other string) (bool, error) {
	rows, err := s.between(ctx, schema.BlockedBy(user, other), schema.Block(other, user))
	return slices.ContainsFunc(rows, crdt.Row.Exists), err
}

// Discoverable returns the users that a directory shows to a viewer: not those that are not discoverable or
// that moderators limit, and none that the viewer mutes, blocks or is blocked by.
func (s *Service) Discoverable(ctx context.Context, viewer social.Identity, users []social.User) ([]social.User, error) {
	ids := idsOf(users)
	blocked, err := s.Blocked(ctx, viewer.User, ids)
	if err != nil {
		return nil, err
	}
	muted, err := s.Muted(ctx, viewer.User, ids)
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(slices.Clone(users), func(u social.User) bool {
		return !u.Discoverable() || u.Standing != "" || blocked[u.ID] || muted[u.ID]
	}), nil
}

func idsOf(users []social.User) []string {
	ids := make([]string, len(users))
	for i, u := range users {
		ids[i] = u.ID
	}
	return ids
}
