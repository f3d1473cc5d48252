package posts

import (
	"context"

	"grapevine/services/social"
)

// Withdrawn reports for each deleted post whether Fresh would have returned it to the viewer. Each
// post must have ID, Author, Visibility, LocalOnly, Mentions, Tags and RepostOf set; Mentions are its
// recipients, as in schema.Audience.
func (s *Service) Withdrawn(ctx context.Context, viewer social.Identity, gone []social.Post, f social.PostFilter) ([]bool, error) {
	if len(gone) == 0 {
		return nil, nil
	}
	views, seen := make([]*view, len(gone)), make([]resolved, len(gone))
	for i, p := range gone {
		if p.Visibility == social.Followers {
			p.To = p.Mentions
		}
		views[i] = &view{post: p}
	}
	if err := s.hide(ctx, viewer, views); err != nil {
		return nil, err
	}
	for i, v := range views {
		seen[i].view = v
	}
	if err := s.addOriginals(ctx, viewer, seen); err != nil {
		return nil, err
	}
	if err := s.applyFilter(ctx, viewer, seen, f); err != nil {
		return nil, err
	}
	all := make([]bool, len(gone))
	for i, v := range seen {
		all[i] = v.view != nil
	}
	return all, nil
}
