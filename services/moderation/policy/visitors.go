package policy

import (
	"context"

	"grapevine/services/social"
)

// AdmitVisitor returns social.ErrMembersOnly if people without an account may not read the community.
func (s *Service) AdmitVisitor(ctx context.Context) error {
	if s.cached(ctx).MembersOnly {
		return social.ErrMembersOnly
	}
	return nil
}
