package trends

import (
	"context"

	"grapevine/services/platform/lookup"
	"grapevine/services/platform/scatter"
)

// removed returns the ids of the trends that moderators have removed. While these cannot be read, the
// last known ones apply.
func (s *Service) removed(ctx context.Context) map[string]bool {
	if s.rows == nil {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, scatter.QueryTimeout)
	defer cancel()
	if all, err := lookup.RemovedTrends(ctx, s.rows); err == nil {
		ids := make(map[string]bool, len(all))
		for _, t := range all {
			ids[t.ID] = true
		}
		s.lastRemoved.Store(ids)
	}
	ids, _ := s.lastRemoved.Load().(map[string]bool)
	return ids
}

// Unmoderated returns a Service whose lists include the trends that moderators have removed.
func (s *Service) Unmoderated() *Service { return &Service{nodes: s.nodes, posts: s.posts} }
