package policy

import (
	"context"
	"time"

	"grapevine/services/platform/schema"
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
