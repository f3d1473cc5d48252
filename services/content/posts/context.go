package posts

import (
	"context"
	"slices"

	"grapevine/services/social"
)

// Limits of WithAncestors. Each level is one read, however many posts it has.
const maxContextLevels, maxContextPosts = 25, 200

// WithAncestors returns some posts and those above them in their threads, each once. A thread ends at a post that the viewer
// cannot see, or has muted or filtered out of Home.
func (s *Service) WithAncestors(ctx context.Context, viewer social.Identity, ids []string) (all []*social.Post, _ error) {
	asked := map[string]bool{}
	isNeedless := func(id string) bool {
		if _, isValid := social.SlotOf(id); !isValid || asked[id] || len(asked) == maxContextPosts {
			return true
		}
		asked[id] = true
		return false
	}
	for range maxContextLevels {
		if ids = slices.DeleteFunc(slices.Clone(ids), isNeedless); len(ids) == 0 {
			break
		}
		level, err := s.Select(ctx, viewer, ids, social.PostFilter{Unmuted: true, Context: social.InHome, NoReposts: true})
		if err != nil {
			return nil, err
		}
		ids = nil
		for _, p := range level {
			if p != nil {
				all, ids = append(all, p), append(ids, p.ReplyTo)
			}
		}
	}
	return all, nil
}
