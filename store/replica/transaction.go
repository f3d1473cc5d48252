package replica

import (
	"context"
	"errors"
	"slices"
	"strings"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/memo"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/transact"
)

// standsIn reports whether this node believes that another one is the partition's coordinator.
func (rp *readPath) standsIn(p store.Partition, serial bool) bool {
	return rp.net.coordinatorOrder(p, serial)[0] != rp.cfg.Self
}

// failedOver reports whether an owner has failed since this node last took the partition over.
func (rp *readPath) failedOver(p store.Partition) bool {
	return rp.partitions[p].tookOver.Load() != rp.net.livenessChanges.Load() &&
		slices.ContainsFunc(rp.placement.Load().sets[p].owners, func(node p2p.NodeID) bool { return !rp.net.alive(node) })
}

// takeOver fetches the writes that another coordinator may have acknowledged, before this node acts as a partition's
// coordinator. It does not fail if no owner is reachable: each side of a split decides for itself.
func (rp *readPath) takeOver(ctx context.Context, p store.Partition, serial bool) (err error) {
	switch changes := rp.net.livenessChanges.Load(); {
	case rp.standsIn(p, serial): // each time, since the coordinator may be serving others; it may also be silent
		err = rp.fetchQuorum(ctx, p, false)
	case rp.failedOver(p):
		if err = rp.fetchQuorum(ctx, p, true); err == nil && ctx.Err() == nil {
			rp.partitions[p].tookOver.Store(changes)
		}
	}
	if errors.Is(err, store.ErrUnavailable) {
		return nil
	}
	return err
}

// inTransaction answers a batch of which the transaction covers some reads. It sends those to the coordinator,
// and records their results.
func (m batchRead[Q, A]) inTransaction(ctx context.Context, t *transact.Transaction, qs []Q) ([]A, error) {
	return split(ctx, qs, func(q Q) bool { return t.Covers(m.slot(q)) }, func(ctx context.Context, covered []Q) ([]A, error) {
		as, err := m.atCoordinator(ctx, covered)
		for i := 0; i < len(as) && err == nil; i++ {
			t.Record(m.check(covered[i], as[i]))
		}
		return as, err
	}, m.anywhere)
}

// atCoordinator reads queries of one slot from its coordinator.
func (m batchRead[Q, A]) atCoordinator(ctx context.Context, qs []Q) ([]A, error) {
	slot := m.slot(qs[0])
	if m.rp.placement.Load() == nil {
		return nil, store.ErrUnavailable
	}
	p, serial := m.rp.partitionOf(slot), transact.Of(ctx).Serial(slot)
	if m.rp.stores(p) {
		m.rp.replicator.confirmReadsAt(ctx, m.rp.cfg.Self, p)
	}
	if m.rp.Current(ctx, slot) && !m.rp.standsIn(p, serial) && !m.rp.failedOver(p) {
		return m.anywhere(ctx, qs) // this node's rows, through the cache
	}
	memo.Observe(ctx, qs, m.asRead)
	d := wire.DemandOf(ctx, p)
	d.Coordinator, d.Serial = true, serial
	as, err := m.at(m.rp, ctx, p, d, qs)
	return as, noteGap(ctx, err)
}

// validate returns store.ErrConflict if a read of a transaction would have another result now.
func (eb *engineBatch) validate(checks []transact.Check) error {
	if fault.SkipValidation.IsOn() {
		return nil
	}
	for _, c := range checks {
		switch holds, err := eb.holds(c); {
		case err != nil:
			return err
		case !holds:
			eb.ap.metrics.conflicts.Inc()
			return store.ErrConflict
		}
	}
	return nil
}

func (eb *engineBatch) holds(c transact.Check) (bool, error) {
	if c.Kind == store.ReadRow {
		k := store.Key{Slot: c.Slot, Family: c.Family, Sort: c.Prefix}
		r, err := eb.read(k)
		return transact.RowCheck(k, r.row) == c, err
	}
	// The snapshot lacks the writes that share this commit. Rather than merge them into the scan, count them as changes.
	if slices.ContainsFunc(eb.stale, func(k store.Key) bool {
		return k.Slot == c.Slot && k.Family == c.Family && strings.HasPrefix(k.Sort, c.Prefix)
	}) {
		return false, nil
	}
	if c.Kind == store.ReadCount {
		n, err := countRange(eb.snapshot, c.Range)
		return transact.CountCheck(c.Range, n) == c, err
	}
	found, err := scanRange(eb.snapshot, c.Range)
	return transact.RangeCheck(c.Range, found) == c, err
}
