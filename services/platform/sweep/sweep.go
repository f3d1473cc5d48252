// Package sweep converts or removes outdated rows in the background: those of earlier releases, and those that expire.
// The previous release must be able to read the result.
package sweep

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"time"

	"grapevine/store"
)

const (
	sweepRetry = time.Minute // after an error
	// sweepEvery is the time between two complete sweeps. A later one finds the rows of a restored backup, and
	// those of partitions that changed their leader during an earlier one.
	sweepEvery = 24 * time.Hour
)

// pageRows is the maximum number of rows that are passed to Task.Fix at once.
const pageRows = 500

// Task is one kind of outdated row.
type Task struct {
	Name string // of the rows, for the log
	// Delay is the time until the first sweep.
	Delay    time.Duration
	Families func(store.Family) bool
	// Fix changes those rows of a page that need it, and returns their number. They are in one partition, and may be stale.
	Fix func(ctx context.Context, page []store.Entry) (int, error)
}

// Sweeper runs a Task. All fields are required.
type Sweeper struct {
	Task
	// View is store.Copies.View.
	View func(ctx context.Context, fn func(store.View) error) error
	// Partitions returns the number of partitions.
	Partitions func() int
	// Leads reports whether this node is the partition's first healthy owner.
	Leads  func(store.Partition) bool
	Logger *slog.Logger
}

// Run sweeps until ctx ends.
func (s *Sweeper) Run(ctx context.Context) {
	for wait := s.Delay; sleep(ctx, wait); {
		if fixed, err := s.sweep(ctx); err != nil {
			s.Logger.Debug("could not update outdated rows; will retry", "of", s.Name, "err", err)
			wait = sweepRetry
		} else if wait = sweepEvery; fixed > 0 {
			s.Logger.Info("updated outdated rows", "of", s.Name, "rows", fixed)
		}
	}
}

// sweep fixes the rows in the partitions that this node leads. It rests for as long as it works.
func (s *Sweeper) sweep(ctx context.Context) (fixed int, _ error) {
	for i := range s.Partitions() {
		p := store.Partition(i)
		for after := (store.Key{}); s.Leads(p); {
			began := time.Now()
			var page []store.Entry
			err := s.View(ctx, func(v store.View) error {
				return v.Rows(p, after, s.Families, func(e store.Entry) bool {
					page, after = append(page, e), e.Key
					return len(page) < pageRows
				})
			})
			if err == nil && len(page) > 0 {
				var n int
				n, err = s.Fix(ctx, page)
				fixed += n
			}
			if err != nil || !sleep(ctx, time.Since(began)) {
				return fixed, fmt.Errorf("partition %d: %w", p, cmp.Or(err, ctx.Err()))
			}
			if len(page) < pageRows {
				break
			}
		}
	}
	return fixed, nil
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
