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

// getAt reads keys of one partition at its best owner.
func (rp *readPath) getAt(ctx context.Context, p store.Partition, d wire.Demand, ks []store.Key) ([]crdt.Row, error) {
	if d.None() && rp.isLocalBackgroundRead(ctx, p) {
		if rows, err := rp.copies.getLocal(ks); err == nil && rp.copies.serves(p) {
			return rows, nil
		}
	}
	return job[[]crdt.Row]{
		net: rp.net, op: OpRead, partition: p, order: rp.readOrder(p, d), preferLocal: d.None(),
		local: func(ctx context.Context) (rows []crdt.Row, err error) {
			err = rp.readHere(ctx, p, d, func() (err error) {
				rows, err = rp.copies.getLocal(ks)
				return err
			})
			return rows, err
		},
		remote: func(ctx context.Context, node p2p.NodeID) ([]crdt.Row, error) {
			return rp.getRemote(ctx, node, p, d, ks)
		},
	}.run(ctx)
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
	if d.None() && rp.isLocalBackgroundRead(ctx, p) {
		if out, err := rp.copies.scanLocal(r); err == nil && rp.copies.serves(p) {
			return out, nil
		}
	}
	return job[[]store.Entry]{
		net: rp.net, op: OpScan, partition: p, order: rp.readOrder(p, d), preferLocal: d.None(),
		local: func(ctx context.Context) (out []store.Entry, err error) {
			err = rp.readHere(ctx, p, d, func() (err error) {
				out, err = rp.copies.scanLocal(r)
				return err
			})
			return out, err
		},
		remote: func(ctx context.Context, node p2p.NodeID) ([]store.Entry, error) {
			return rp.scanRemote(ctx, node, p, d, r)
		},
	}.run(ctx)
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
	return job[[]int]{
		net: rp.net, op: OpScan, partition: p, order: rp.readOrder(p, d), preferLocal: d.None(),
		local: func(ctx context.Context) (counts []int, err error) {
			err = rp.readHere(ctx, p, d, func() (err error) {
				counts, err = rp.copies.countLocal(rs)
				return err
			})
			return counts, err
		},
		remote: func(ctx context.Context, node p2p.NodeID) ([]int, error) {
			return rp.countRemote(ctx, node, p, d, rs)
		},
	}.run(ctx)
}
