package posts

import (
	"context"
	"fmt"

	"grapevine/services/platform/paging"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// Saved lists the posts that who has liked or bookmarked and may still see, the latest like or
// bookmark first. The cursors are positions, not post ids, but look and sort like ids. Since, if
// not empty, is a position at which the list ends; it is not included.
func (s *Service) Saved(ctx context.Context, who social.Identity, mark social.MarkKind, since string, pageReq social.PageRequest) (social.Page[*social.Post], error) {
	postAt := map[string]string{} // by position
	return paging.Timeline[*social.Post]{
		Scan: func(ctx context.Context, after string, older bool, limit int) (positions []string, _ error) {
			if !older {
				after = max(after, since)
			}
			entries, err := s.rows.Scan(ctx, schema.Saved(archivedMarks[mark].family, who.User, after, older, limit))
			if err != nil {
				return nil, fmt.Errorf("list %ss of %s: %w", mark, who.User, err)
			}
			for _, e := range entries {
				if at, post := schema.SplitSaved(e.Key); at > since {
					postAt[at], positions = post, append(positions, at)
				}
			}
			return positions, nil
		},
		Load: func(ctx context.Context, positions []string) ([]*social.Post, error) {
			ids := make([]string, len(positions))
			for i, at := range positions {
				ids[i] = postAt[at]
			}
			return s.Views(ctx, who, ids)
		},
		Hidden: func(shown *social.Post) bool { return shown == nil },
	}.Page(ctx, pageReq)
}
