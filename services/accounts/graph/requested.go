package graph

import (
	"context"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// SentFollowRequests lists the accounts that the authenticated user, whom ref must name, has asked to follow.
func (s *Service) SentFollowRequests(ctx context.Context, who social.Identity, ref string, pageReq social.PageRequest) (social.Page[social.User], error) {
	return s.private(ctx, who, ref, pageReq, lacking(schema.FamilyApplied, schema.Following))
}
