package changes

import (
	"context"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/store"
)

const (
	// markLife is how long a schema.NeverPublic row is kept: much longer than the day for which
	// change logs keep the deletion.
	markLife    = 7 * 24 * time.Hour
	sweepEvery  = 6 * time.Hour
	marksAtOnce = 500
)

// Sweep removes old schema.NeverPublic rows until ctx ends. held reads this node's rows of an
// indexed family, and leads reports whether this node is the leader for a slot.
func (s *Service) Sweep(ctx context.Context, held func(store.IndexRange) ([]store.Entry, error), leads func(store.Slot) bool) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(sweepEvery):
		}
		for after, more := "", true; more && ctx.Err() == nil; {
			marks, err := held(store.IndexRange{Family: schema.FamilyNeverPublic, After: after, Limit: marksAtOnce})
			for _, e := range marks {
				if after = e.Key.Sort; err == nil && s.cfg.Now().Sub(since(e.Row)) > markLife && leads(e.Key.Slot) {
					_, err = s.cfg.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{{Key: e.Key, Op: store.Remove}}})
				}
			}
			if err != nil {
				s.cfg.Logger.Debug("could not remove expired deletion markers; will retry", "error", err)
			}
			more = err == nil && len(marks) == marksAtOnce
		}
	}
}
