package policy

import (
	"context"

	"grapevine/services/platform/schema"
)

// Staff returns the ids of the moderators and admins to notify: the last known ones if they cannot be
// read. Some may have lost their role. Callers must not modify the result.
func (s *Service) Staff(ctx context.Context) []string {
	ctx, cancel := context.WithTimeout(ctx, maxAge)
	defer cancel()
	if entries, err := s.Rows.Scan(ctx, schema.Staff()); err == nil {
		s.staff.Store(new(schema.Others(entries)))
	}
	if last := s.staff.Load(); last != nil {
		return *last
	}
	return nil
}
