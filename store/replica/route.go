package replica

import (
	"context"

	"grapevine/crdt"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

// Get implements store.Rows.
func (rp *readPath) Get(ctx context.Context, k store.Key) (crdt.Row, error) {
	if tooLong(k) {
		return crdt.Row{}, store.ErrNotFound
	}
	rows, err := rp.gets().one(ctx, k)
	if err != nil {
		return crdt.Row{}, err
	}
	if !rows[0].Exists() {
		return rp.confirmMiss(ctx, k)
	}
	return rows[0], nil
}

// tooLong reports whether a key exceeds the maximum length, so that no row can have it. Clients may
// request such keys, but a peer would reject the message as malformed.
func tooLong(k store.Key) bool { return len(k.Sort) > store.MaxSort }

// isLocalBackgroundRead reports whether a read is background work of this node on a partition that
// it serves. These are the majority of reads, and are not reported to the Router. The caller must
// check afterwards that the node still serves the partition.
func (rp *readPath) isLocalBackgroundRead(ctx context.Context, p store.Partition) bool {
	return store.RequestOf(ctx) == nil && rp.copies.serves(p)
}

// readOrder returns job.order for a read.
func (rp *readPath) readOrder(p store.Partition, d wire.Demand) []p2p.NodeID {
	if d.Coordinator {
		return rp.net.coordinatorOrder(p, d.Serial)
	}
	return nil
}

// readAt reads the rows b of a partition at its best owner.
func readAt[A any](
	ctx context.Context, rp *readPath, op Op, p store.Partition, d wire.Demand, b basis,
	local func() (A, error), remote func(context.Context, p2p.NodeID, wire.Demand) (A, error),
) (A, error) {
	d.Confirmed = b.hasSlot(store.ConfirmedSlots(ctx)) && !rp.replicator.goalOf(ctx).takesOne
	if d.None() && !d.Confirmed && rp.isLocalBackgroundRead(ctx, p) {
		if a, err := local(); err == nil && rp.copies.serves(p) {
			return a, nil
		}
	}
	return job[A]{
		net: rp.net, op: op, partition: p, order: rp.readOrder(p, d), preferLocal: d.None(),
		local: func(ctx context.Context) (a A, err error) {
			err = rp.readHere(ctx, p, d, func() (err error) {
				a, err = local()
				return err
			})
			if err == nil && d.Confirmed {
				err = rp.replicator.confirmRead(ctx, p, b)
			}
			return a, err
		},
		remote: func(ctx context.Context, node p2p.NodeID) (A, error) { return remote(ctx, node, d) },
	}.run(ctx)
}

// getAt reads keys of one partition at its best owner.
func (rp *readPath) getAt(ctx context.Context, p store.Partition, d wire.Demand, ks []store.Key) ([]crdt.Row, error) {
	return readAt(ctx, rp, OpRead, p, d, basis{keys: ks},
		func() ([]crdt.Row, error) { return rp.copies.getLocal(ks) },
		func(ctx context.Context, node p2p.NodeID, d wire.Demand) ([]crdt.Row, error) {
			return rp.getRemote(ctx, node, p, d, ks)
		})
}

// Scan implements store.Rows.
func (rp *readPath) Scan(ctx context.Context, r store.Range) ([]store.Entry, error) {
	found, err := rp.scans().one(ctx, r)
	if err != nil {
		return nil, err
	}
	return found[0], nil
}

// scanAt scans a range at its best owner.
func (rp *readPath) scanAt(
	ctx context.Context, p store.Partition, d wire.Demand, r store.Range,
) ([]store.Entry, error) {
	return readAt(ctx, rp, OpScan, p, d, basis{ranges: []store.Range{r}},
		func() ([]store.Entry, error) { return rp.copies.scanLocal(r) },
		func(ctx context.Context, node p2p.NodeID, d wire.Demand) ([]store.Entry, error) {
			return rp.scanRemote(ctx, node, p, d, r)
		})
}

// Count implements store.Rows.
func (rp *readPath) Count(ctx context.Context, r store.Range) (int, error) {
	counts, err := rp.counts().one(ctx, r)
	if err != nil {
		return 0, err
	}
	return counts[0], nil
}

// countAt counts ranges of one partition at its best owner.
func (rp *readPath) countAt(ctx context.Context, p store.Partition, d wire.Demand, rs []store.Range) ([]int, error) {
	return readAt(ctx, rp, OpScan, p, d, basis{ranges: rs},
		func() ([]int, error) { return rp.copies.countLocal(rs) },
		func(ctx context.Context, node p2p.NodeID, d wire.Demand) ([]int, error) {
			return rp.countRemote(ctx, node, p, d, rs)
		})
}
