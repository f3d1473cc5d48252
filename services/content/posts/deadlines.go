package posts

import (
	"context"
	"slices"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/store/watermark"
)

const (
	deadlineInterval = time.Second
	deadlineGrace    = 10 * time.Second // time allowed for the leader, after which any owner closes a poll
	deadlinesAtOnce  = 500
)

// HeldRows is the part of the store that background work needs.
type HeldRows interface {
	// ScanIndexHeld reads rows of an indexed family from this node's disk.
	ScanIndexHeld(store.IndexRange) ([]store.Entry, error)
}

// ClosePolls removes the deadline rows of polls that have ended, until ctx ends. Fan-out then
// notifies their authors and voters. leads reports whether this node leads the partition of a slot.
// Failures are retried a second later.
func (s *Service) ClosePolls(ctx context.Context, held HeldRows, leads func(store.Slot) bool) {
	tick := time.NewTicker(deadlineInterval)
	defer tick.Stop()
	var ending *watermark.Span // the notifications of a poll are dated by its end
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		next, _ := held.ScanIndexHeld(store.IndexRange{Family: schema.FamilyPollDeadline, Limit: 1})
		if len(next) > 0 && !schema.Deadline(next[0].Key).After(s.now()) {
			next, _ = held.ScanIndexHeld(store.IndexRange{Family: schema.FamilyPollDeadline, Limit: deadlinesAtOnce})
		}
		for _, e := range next {
			if overdue := s.now().Sub(schema.Deadline(e.Key)); overdue >= deadlineGrace || overdue >= 0 && leads(e.Key.Slot) {
				_, _ = s.rows.Write(ctx, store.Write{Mutations: []store.Mutation{{Key: e.Key, Op: store.Remove, If: store.IfExists}}})
			}
		}
		ending.End()
		ending = nil
		if slices.ContainsFunc(next, s.endsSoon) {
			ending = s.watermarks.Begin(watermark.Closing)
		}
	}
}

// endsSoon reports whether the next tick will close the poll of a deadline.
func (s *Service) endsSoon(deadline store.Entry) bool {
	left := schema.Deadline(deadline.Key).Sub(s.now())
	return left > 0 && left <= deadlineInterval
}
