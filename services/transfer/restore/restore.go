// Package restore has the rules for what comes back from a backup. It holds work that came due before a
// restore until the operator decides on it, and restores single accounts into a cluster that is in use.
// DESIGN.md explains both.
package restore

import (
	"context"
	"log/slog"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/services/social"
	"grapevine/store"
)

// atOnce is the number of rows that one request works on concurrently.
const atOnce = 16

// Store is the replicated store.
type Store interface {
	store.Rows
	store.Pacer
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
	Now func() time.Time
	Log *slog.Logger
}

// ExpireTies returns the task that removes the expired schema.Ties and schema.LastState of deleted accounts.
func (s *Service) ExpireTies() tasks.Task {
	run := func(ctx context.Context, pass *tasks.Pass) error {
		return pass.Each(ctx, schema.FamilyTies, func(e store.Entry) error {
			if s.Now().Sub(e.Row.Time().Time()) <= schema.TiesRetention {
				return nil
			}
			return s.write(ctx, schema.RemoveAsRead(e.Key, e.Row))
		})
	}
	return tasks.Task{
		Name: "expire_deleted_accounts", Scope: tasks.Partition, Period: 6 * time.Hour, Delay: time.Minute, Destroys: true,
		Run: run,
	}
}

func (s *Service) write(ctx context.Context, ms ...store.Mutation) error {
	_, err := s.Store.Write(ctx, store.Write{Serial: true, Mutations: ms})
	return err
}
