package users

import (
	"context"
	"errors"

	"grapevine/services/platform/consistency"
	"grapevine/services/social"
	"grapevine/store"
)

// Reclaim claims a name for an account that is being restored, unless it has the claim. It fails with Conflict if
// another account has the name. The account must get the name within a minute.
func (s *Service) Reclaim(ctx context.Context, name, user string) error {
	if !validName(name) {
		return social.InvalidField("username", "must be 1 to %d characters from a-z, 0-9 and _", social.MaxUsername)
	}
	holder, err := s.claimant(store.ConfirmReads(consistency.Majority(ctx)), name)
	if holder == user || err != nil && social.KindOf(err) != social.NotFound {
		return err
	}
	if _, err := s.claim(ctx, name, user, ""); !errors.Is(err, store.ErrDurability) {
		return err
	}
	return nil
}
