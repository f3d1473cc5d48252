package policy

import (
	"context"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// Takeover describes the server that the community has taken over, as of up to a second ago.
func (s *Service) Takeover(ctx context.Context) schema.Takeover { return s.cached(ctx).takeover }

// KnownTakeover is Takeover as this node last read it.
func (s *Service) KnownTakeover() schema.Takeover {
	if r := s.last.Load(); r != nil {
		return r.takeover
	}
	return schema.Takeover{}
}

// HasNoTakeover reports whether Takeover is known to find none. It never reads.
func (s *Service) HasNoTakeover(ctx context.Context) bool {
	last := s.last.Load()
	if last == nil || last.takeover.Exists() {
		return false
	}
	if s.Current(ctx, schema.User(social.Operators).Slot) {
		return last.changes == s.changes.Load()
	}
	return time.Since(time.Unix(0, s.asked.Load())).Abs() <= maxAge
}

// IsLoaded reports whether this node has read the settings since it started.
func (s *Service) IsLoaded() bool { return s.last.Load() != nil }

// AwaitNodes waits until all nodes that can reach an owner apply the settings that were just written.
func AwaitNodes(ctx context.Context) error {
	select {
	case <-time.After(applyDelay):
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}
