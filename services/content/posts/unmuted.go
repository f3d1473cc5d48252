package posts

import (
	"context"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// UnmutedLikes is Likes without the accounts that the viewer mutes.
func (s *Service) UnmutedLikes(ctx context.Context, viewer social.Identity, id string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return s.listMarkingUsers(ctx, viewer, schema.FamilyLike, id, pageReq, s.unmutedUsers(viewer))
}

// UnmutedReposts is Reposts without the accounts that the viewer mutes.
func (s *Service) UnmutedReposts(ctx context.Context, viewer social.Identity, id string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return s.listMarkingUsers(ctx, viewer, schema.FamilyRepost, id, pageReq, s.unmutedUsers(viewer))
}

// userLoader returns the users with some ids, with a zero User for each that is not shown.
type userLoader = func(ctx context.Context, ids []string) ([]social.User, error)

// unmutedUsers is like unblocked, but also omits the users whom the viewer mutes.
func (s *Service) unmutedUsers(viewer social.Identity) userLoader {
	load := s.unblocked(viewer)
	if s.relations == nil || viewer.Anonymous() {
		return load
	}
	return func(ctx context.Context, ids []string) ([]social.User, error) {
		muted, err := s.relations.Muted(ctx, viewer.User, ids)
		if err != nil {
			return nil, err
		}
		users, err := load(ctx, ids)
		for i, u := range users {
			if muted[u.ID] {
				users[i] = social.User{}
			}
		}
		return users, err
	}
}
