package replica

import (
	"context"
	"encoding/binary"
	"errors"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/backup"
	"grapevine/store/replica/internal/wire"
)

// Export reads a point-in-time snapshot of a partition. See backup.Export.
func (wp *writePath) Export(
	ctx context.Context, p store.Partition, asIs bool, begin func(*causal.Vector) error, row func(store.Entry) error,
) error {
	return backup.Export(ctx, backupHost{wp}, p, asIs, begin, row)
}

// Restore writes the rows of a backup, as backup.Restore describes.
func (wp *writePath) Restore(ctx context.Context, rows []store.Entry) (restored, copies int, err error) {
	return backup.Restore(ctx, backupHost{wp}, rows)
}

// backupHost implements backup.Source, backup.Cluster and backup.Owner.
type backupHost struct{ *writePath }

func (h backupHost) Serves(p store.Partition) bool           { return h.copies.serves(p) }
func (h backupHost) Vector(p store.Partition) *causal.Vector { return h.partitions[p].snapshot() }

func (h backupHost) FetchQuorum(ctx context.Context, p store.Partition) error {
	return h.reads.fetchQuorum(ctx, p, false)
}

func (h backupHost) Rows(p store.Partition, visit func(store.Entry) error) error {
	first, last := h.Ring().Slots(p)
	return h.engine.View(func(snapshot store.Snapshot) error { return eachRow(snapshot, first, last, visit) })
}

// eachRow calls visit for the visible rows in a range of slots.
func eachRow(snapshot store.Snapshot, first, last store.Slot, visit func(store.Entry) error) error {
	var failed error
	err := snapshot.Scan([]byte{spaceData}, dataPrefix(nil, first, 0), false, func(key, value []byte) bool {
		if store.Slot(binary.BigEndian.Uint16(key[1:])) > last {
			return false
		}
		var e store.Entry
		if e, failed = readEntry(key, value); failed != nil {
			return false
		}
		if e.Row.Exists() {
			failed = visit(e)
		}
		return failed == nil
	})
	return errors.Join(failed, err)
}

func (h backupHost) Forward(ctx context.Context, request backup.Request) (backup.Reply, error) {
	return job[backup.Reply]{
		net: h.net, op: OpWrite, partition: request.Partition, order: h.net.coordinatorOrder(request.Partition, true),
		agreed:  true,
		untimed: true, // much larger than other writes
		local: func(ctx context.Context) (backup.Reply, error) {
			return backup.Coordinate(ctx, h, request)
		},
		remote: func(ctx context.Context, node p2p.NodeID) (reply backup.Reply, err error) {
			ctx, cancel := context.WithTimeout(ctx, writeAttempt)
			defer cancel()
			err = h.net.call(ctx, node, protoRestore, request, &reply)
			if interrupted(err) || errors.Is(err, context.DeadlineExceeded) {
				err = store.ErrUncertain
			}
			return reply, err
		},
	}.run(ctx)
}

func (h backupHost) handleRestore(ctx context.Context, _ p2p.NodeID, request backup.Request) (backup.Reply, error) {
	return backup.Coordinate(ctx, h, request)
}

func (h backupHost) Prepare(ctx context.Context, p store.Partition) error {
	if err := h.reads.awaitDemand(ctx, p, wire.Demand{Quorum: true}); err != nil {
		return err
	}
	return h.awaitProof(ctx, p)
}

func (h backupHost) Commit(ctx context.Context, p store.Partition, step backup.Step, size, durability int) (rows, copies int, err error) {
	local := newLocalWrite(p, store.Write{}, size)
	local.restore = &step
	if err := h.applier.submit(ctx, local); err != nil {
		return 0, 0, err
	}
	<-local.done
	if local.err != nil || len(local.delta.rows) == 0 {
		return 0, 0, local.err
	}
	g := h.replicator.goalFor(durability)
	receipt, err := h.replicator.waitCopies(ctx, store.Receipt{Copies: 1}, local.delivery, g)
	return len(local.delta.rows), receipt.Copies, err
}

// restore applies a step of a restore under a new dot. The delta has no rows if all births exist
// already.
func (eb *engineBatch) restore(p store.Partition, step backup.Step) (delta, error) {
	dot := eb.nextDot(p)
	rows, newest, err := step.Changes(dot, func(k store.Key) (crdt.Row, error) {
		stored, err := eb.read(k)
		return stored.row, err
	})
	if err != nil || len(rows) == 0 {
		return delta{partition: p}, err
	}
	eb.ap.clock.Observe(newest) // so that later writes get later timestamps
	d := delta{partition: p, dot: dot, time: eb.ap.clock.Now(), rows: rows}
	eb.clock = d.time
	return d, eb.apply(&d)
}
