// Package restore has the rules for what comes back from a backup. It holds work that came due before a
// restore until the operator decides on it, and restores single accounts into a cluster that is in use.
// DESIGN.md explains both.
package restore

import (
	"context"
	"log/slog"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// atOnce is the number of rows that one request works on concurrently.
const atOnce = 16

// Store is the replicated store.
type Store interface {
	store.Rows
	// Restore writes those rows of a backup that do not exist, with their times, and counts them.
	Restore(ctx context.Context, rows []store.Entry) (restored, copies int, err error)
	// ScanIndexHeld reads this node's rows of an indexed family.
	ScanIndexHeld(store.IndexRange) ([]store.Entry, error)
	// Steady reports whether all members are reachable.
	Steady() bool
}

// Service restores accounts and manages overdue work. All its fields are required. It is safe for concurrent use.
// Only operators may call it.
type Service struct {
	Store Store
	Users interface {
		Reclaim(ctx context.Context, name, user string) error
		LinkedAccount(ctx context.Context, identity string) (social.User, error)
		Restored(credential store.Entry) (_ store.Entry, readable bool)
	}
	Graph interface {
		Follow(ctx context.Context, who social.Identity, follower, followee string) error
	}
	Buckets interface {
		Claim(ctx context.Context, owner, name string) error
	}
	Jobs interface {
		EndHold(ctx context.Context, job store.Key, due time.Time, drop bool) (bool, error)
	}
	// Leads reports whether this node is the leader for a slot.
	Leads func(store.Slot) bool
	Now   func() time.Time
	Log   *slog.Logger
}

// sweepEvery is the time between two looks for expired schema.Ties.
const sweepEvery = 6 * time.Hour

// Run removes the expired schema.Ties and schema.LastState of deleted accounts until ctx ends.
func (s *Service) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(sweepEvery):
		}
		if err := s.Sweep(ctx); err != nil && ctx.Err() == nil {
			s.Log.Debug("could not remove the expired records of deleted accounts; will retry", "error", err)
		}
	}
}

// Sweep does once what Run does.
func (s *Service) Sweep(ctx context.Context) error {
	const chunk = 100
	for after := ""; ; {
		entries, err := s.Store.ScanIndexHeld(store.IndexRange{Family: schema.FamilyTies, After: after, Limit: chunk})
		for _, e := range entries {
			if after = e.Key.Sort; err == nil && s.Now().Sub(e.Row.Time().Time()) > schema.TiesRetention && s.Leads(e.Key.Slot) {
				err = s.write(ctx, schema.RemoveAsRead(e.Key, e.Row))
			}
		}
		if err != nil || len(entries) < chunk {
			return err
		}
	}
}

func (s *Service) write(ctx context.Context, ms ...store.Mutation) error {
	_, err := s.Store.Write(ctx, store.Write{Serial: true, Mutations: ms})
	return err
}
