package lists

import (
	"context"
	"errors"

	"grapevine/services/social"
	"grapevine/store"
)

// Import creates a list for the user from one in an archive. made is false if the list already
// existed, so an import can be repeated.
func (s *Service) Import(ctx context.Context, who social.Identity, l social.List) (made bool, err error) {
	if err := s.check(who, l); err != nil {
		return false, err
	}
	if _, isID := social.SlotOf(l.ID); !isID {
		return false, social.InvalidField("id", "must be the id of a list")
	}
	if _, err := s.Imported(ctx, who, l.ID); social.KindOf(err) != social.NotFound {
		return false, err
	}
	l.ID = derived(who, l.ID)
	_, err = s.make(ctx, who, l, func(*store.Write, string) error { return nil })
	if errors.Is(err, store.ErrExists) {
		return false, nil // a concurrent import created it
	}
	return err == nil, err
}

// Imported returns the id of the user's list that an archive refers to: the original list, or the
// one that Import created from it.
func (s *Service) Imported(ctx context.Context, who social.Identity, id string) (string, error) {
	if _, isID := social.SlotOf(id); !isID {
		return "", noList(id)
	}
	var l social.List
	var err error
	for _, id := range []string{derived(who, id), id} {
		if l, err = s.Get(ctx, who, id); social.KindOf(err) != social.NotFound {
			break
		}
	}
	return l.ID, err
}

func derived(who social.Identity, id string) string {
	slot, _ := social.SlotOf(who.User)
	return social.DerivedID(slot, social.TimeOf(id), "import", who.User, id)
}
