package timeline

// Releases up to rules version 4 stored home timelines. This file removes those rows.

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/store"
)

const (
	sweepRetry = time.Minute
	// sweepEvery is the time between two complete sweeps. A later one finds the rows of a restored backup, and
	// those of partitions that changed their leader during an earlier one.
	sweepEvery = 24 * time.Hour
)

// Sweeper removes the rows of stored home timelines. All fields are required.
type Sweeper struct {
	Rows store.Rows
	// View is store.Copies.View.
	View func(ctx context.Context, fn func(store.View) error) error
	// Partitions returns the number of partitions.
	Partitions func() int
	// Leads reports whether this node is the partition's first healthy owner.
	Leads func(store.Partition) bool
	// Upgraded reports whether every node is known to run a release that does not need the rows.
	Upgraded func() bool
	Logger   *slog.Logger
}

// Run sweeps until ctx ends.
func (s *Sweeper) Run(ctx context.Context) {
	for wait := sweepRetry; sleep(ctx, wait); {
		if wait = sweepRetry; !s.Upgraded() {
			continue
		}
		if removed, err := s.sweep(ctx); err != nil {
			s.Logger.Debug("could not remove stored home timelines; will retry", "err", err)
		} else if wait = sweepEvery; removed > 0 {
			s.Logger.Info("removed the stored home timelines of an earlier release", "rows", removed)
		}
	}
}

// sweep removes the rows in the partitions that this node leads. It rests for as long as it works.
func (s *Sweeper) sweep(ctx context.Context) (removed int, _ error) {
	for i := range s.Partitions() {
		p := store.Partition(i)
		for after := (store.Key{}); s.Leads(p); {
			began := time.Now()
			var w store.Write
			err := s.View(ctx, func(v store.View) error {
				return v.Rows(p, after, schema.IsStoredHome, func(e store.Entry) bool {
					w.Mutations, after = append(w.Mutations, store.Mutation{Key: e.Key, Op: store.Remove}), e.Key
					return len(w.Mutations) < pageRows
				})
			})
			if err == nil && len(w.Mutations) > 0 {
				_, err = s.Rows.Write(ctx, w)
			}
			if err != nil || !sleep(ctx, time.Since(began)) {
				return removed, fmt.Errorf("partition %d: %w", p, cmp.Or(err, ctx.Err()))
			}
			if removed += len(w.Mutations); len(w.Mutations) < pageRows {
				break
			}
		}
	}
	return removed, nil
}

// sleep waits for d, and reports false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	timer := time.NewTimer(d)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
