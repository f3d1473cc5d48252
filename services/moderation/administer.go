package moderation

import (
	"context"

	"grapevine/services/social"
	"grapevine/store"
)

// The methods in this file are for other services that admins manage.

// CheckAdmin fails with Forbidden unless who is an admin or the operator.
func (s *Service) CheckAdmin(ctx context.Context, who social.Identity) error {
	_, err := s.staff(ctx, who, social.RoleAdmin)
	return err
}

// Administer writes an admin's changes to the slot of social.Operators, together with their audit log entry.
func (s *Service) Administer(ctx context.Context, who social.Identity, act social.Act, reason string, ms ...store.Mutation) error {
	by, err := s.staff(ctx, who, social.RoleAdmin)
	if err != nil {
		return err
	}
	return s.commit(ctx, s.entry(by, act, social.Operators, reason), ms...)
}
