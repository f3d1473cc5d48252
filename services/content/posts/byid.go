package posts

import (
	"context"
	"slices"
	"strings"

	"grapevine/services/platform/consistency"
	"grapevine/services/social"
)

// ByID returns up to social.MaxPage posts in the order of ids, each once. It leaves out those that do not exist or that
// the viewer may not see, and fails with store.ErrUnavailable if it cannot tell: the caller may forget what is missing.
func (s *Service) ByID(ctx context.Context, viewer social.Identity, ids []string) ([]*social.Post, error) {
	if len(ids) > social.MaxPage {
		tooMany := social.InvalidField("ids", "must have at most %d IDs", social.MaxPage).WithCode(social.CodeTooManyItems)
		return nil, tooMany.WithLimit(social.MaxPage)
	}
	var asked []string
	for _, id := range ids {
		id = strings.TrimSpace(id) // as after a comma
		if _, isValid := social.SlotOf(id); isValid && !slices.Contains(asked, id) {
			asked = append(asked, id)
		}
	}
	seen, err := s.resolveConfirmed(ctx, viewer, asked)
	if err != nil {
		return nil, err
	}
	if err := s.addMerged(ctx, viewer, asked, seen); err != nil {
		return nil, err
	}
	shown, err := s.show(ctx, viewer, seen)
	return slices.DeleteFunc(shown, func(p *social.Post) bool { return p == nil }), err
}

// resolveConfirmed is confirmed for several posts: it asks a majority for those that it misses.
func (s *Service) resolveConfirmed(ctx context.Context, viewer social.Identity, ids []string) ([]resolved, error) {
	seen, err := s.resolve(ctx, viewer, ids)
	if err != nil {
		return nil, err
	}
	var missing []string
	for i, v := range seen {
		if v.view == nil {
			missing = append(missing, ids[i])
		}
	}
	if len(missing) == 0 {
		return seen, nil
	}
	again, err := s.resolve(consistency.Confirming(ctx), viewer, missing)
	for i, v := range again {
		seen[slices.Index(ids, missing[i])] = v
	}
	return seen, err
}
