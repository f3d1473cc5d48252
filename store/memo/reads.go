package memo

import (
	"context"
	"slices"
	"sync/atomic"

	"grapevine/store"
)

// computation is a call of Func.Compute. It travels in the context.
type computation struct {
	table     *table   // nil for Track
	targets   []target // sorted by ID
	untracked atomic.Bool
}

type computationKey struct{}

// Observe must be called by the store before it answers reads, so that a change is either seen by a
// read or invalidates its result.
func Observe[Q any](ctx context.Context, queries []Q, asRead func(Q) store.Read) {
	run, ok := ctx.Value(computationKey{}).(*computation)
	if !ok || run.table == nil || run.table.cache == nil {
		return
	}
	for _, q := range queries {
		run.observe(asRead(q))
	}
}

func (run *computation) observe(r store.Read) {
	c := run.table.cache
	id := c.cfg.IDOf(store.Key{Slot: r.Slot, Family: r.Family, Sort: r.Prefix})
	readers := &c.byID[r.Family]
	if i, found := slices.BinarySearchFunc(run.targets, target{id: id}, compareIDs); !found || run.targets[i].slot != r.Slot {
		if !slices.ContainsFunc(run.targets, func(at target) bool { return at.slot == r.Slot }) {
			run.untracked.Store(true)
			return
		}
		readers = &c.bySlot[r.Family]
	}
	if bit := uint64(1) << run.table.number; readers.Load()&bit == 0 {
		readers.Or(bit)
	}
}

// Untracked must be called by the store before it returns rows whose changes may not reach
// Cache.Invalidate. Nothing that is being computed from them is cached.
func Untracked(ctx context.Context) {
	if run, ok := ctx.Value(computationKey{}).(*computation); ok {
		run.untracked.Store(true)
	}
}

// Track is for callers that keep what they read current by the change stream. It returns a context for the
// reads, and a function that reports whether Untracked was called for none of them.
func Track(ctx context.Context) (_ context.Context, tracked func() bool) {
	run := &computation{}
	return context.WithValue(ctx, computationKey{}, run), func() bool { return !run.untracked.Load() }
}
