package moderation

import (
	"context"

	"grapevine/services/social"
	"grapevine/store"
)

// Administer lets another service change rows in the slot of social.Operators for an admin. It
// checks the role, calls change, and writes its mutations together with an entry of the audit log.
func (s *Service) Administer(ctx context.Context, who social.Identity, act social.Act, reason string, change func() ([]store.Mutation, error)) error {
	by, err := s.staff(ctx, who, social.RoleAdmin)
	if err != nil {
		return err
	}
	ms, err := change()
	if err != nil {
		return err
	}
	return s.commit(ctx, s.entry(by, act, social.Operators, reason), ms...)
}
