package replica

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/transact"
)

// writePath takes the writes of clients and restores to their coordinator, and coordinates those that arrive here. It
// holds them back after a start until the witness of the last stop has answered.
type writePath struct {
	*base
	copies      *localCopies
	net         *network
	replicator  *replicator
	stream      *changeStream
	applier     *applier
	antiEntropy *antiEntropy
	reads       *readPath

	lastStop      orderlyStop
	awaitingProof atomic.Bool // its witness is reachable, and has not answered yet
	witnessed     witnessed
}

// Write implements store.Rows.
func (wp *writePath) Write(ctx context.Context, w store.Write) (store.Receipt, error) {
	if wp.placement.Load() == nil {
		return store.Receipt{}, store.ErrUnavailable
	}
	p, size, err := wp.admit(&w)
	if err != nil {
		return store.Receipt{}, err
	}
	t, slot := transact.Of(ctx), w.Mutations[0].Key.Slot
	w.Serial = w.Serial || t.Serial(slot) || store.RequestOf(ctx).IsStrong()
	return t.Commit(slot, func(checks []transact.Check) (store.Receipt, error) {
		return wp.write(ctx, p, w, checks, size)
	})
}

func (wp *writePath) write(
	ctx context.Context, p store.Partition, w store.Write, checks []transact.Check, size int,
) (store.Receipt, error) {
	request := store.RequestOf(ctx)
	d := wire.DemandOf(ctx, p)
	asked := wp.replicator.goalOf(ctx)
	if err := wp.awaitContact(ctx, asked); err != nil {
		return store.Receipt{}, err
	}
	g := asked
	if wp.waitsForAll(w) {
		g.durability = store.All
	}
	var order []p2p.NodeID
	conditional := len(checks) > 0 || slices.ContainsFunc(w.Mutations, func(m store.Mutation) bool { return m.If != store.Always })
	if d.Coordinator = !w.Independent || w.Serial || conditional; d.Coordinator {
		order = wp.net.coordinatorOrder(p, w.Serial)
	}
	var receipt store.Receipt
	err := errNoOwnerReachable
	if wp.net.anyOwner(p) {
		receipt, err = job[store.Receipt]{
			net: wp.net, op: OpWrite, partition: p, order: order,
			agreed:      d.Coordinator,
			preferLocal: !d.Coordinator && (request == nil || wp.prefersSelf(ctx, w.Mutations[0].Key.Slot)),
			untimed:     g.durability != store.Default, // the time until there are enough copies says little about the owner
			local: func(ctx context.Context) (store.Receipt, error) {
				return wp.withLease(ctx, w, func(until time.Time, _ time.Duration) (store.Receipt, error) {
					return wp.writeHere(ctx, p, w, checks, size, d, g, until)
				})
			},
			remote: func(ctx context.Context, node p2p.NodeID) (store.Receipt, error) {
				return wp.writeRemote(ctx, node, w, checks, d, g)
			},
		}.run(ctx)
	}
	// A hint holder does not have the rows to validate a transaction.
	if errors.Is(err, errNoOwnerReachable) && len(checks) == 0 && !d.Strong && wp.takesHints(p) {
		receipt, err = wp.withLease(ctx, w, func(until time.Time, _ time.Duration) (store.Receipt, error) {
			return wp.asHint(ctx, p, w, size, d, g, until)
		})
	}
	err = wp.replicator.judgeReceipt(asked, receipt, err)
	if err == nil || errors.Is(err, store.ErrDurability) || errors.Is(err, store.ErrExists) {
		request.Record(receipt)
		request.Committed(receipt)
		wp.stream.afterWrite(ctx, w, receipt, g.durability == store.All)
	}
	return receipt, err
}

// prefersSelf reports whether a client's independent write can stay on this node without ranking the owners.
func (wp *writePath) prefersSelf(ctx context.Context, slot store.Slot) bool {
	return wp.reads.Current(ctx, slot) && wp.cfg.Router.WritesHere()
}

// takesHints reports whether this node may keep a write for the owners of a partition.
func (wp *writePath) takesHints(p store.Partition) bool {
	return !wp.placement.Load().own[p] && !wp.net.membership.Leaving() && !wp.cfg.Edge
}

// admit is checkWrite for a write of this node's services, which Config.Admit may change.
func (wp *writePath) admit(w *store.Write) (store.Partition, int, error) {
	admitted, err := wp.cfg.Admit(w.Mutations)
	if err != nil {
		return 0, 0, err
	}
	w.Mutations = admitted
	return wp.checkWrite(*w)
}

// checkWrite returns the partition and the approximate size of a write, or an error if it
// is invalid. It sorts the fields.
func (wp *writePath) checkWrite(w store.Write) (store.Partition, int, error) {
	if len(w.Mutations) == 0 {
		return 0, 0, errors.New("replica: empty write")
	}
	p := wp.partitionOf(w.Mutations[0].Key.Slot)
	size := 0
	if repeats(w.Mutations) {
		return 0, 0, errors.New("replica: a write names a key twice")
	}
	for _, m := range w.Mutations {
		if wp.partitionOf(m.Key.Slot) != p {
			return 0, 0, errors.New("replica: a write spans partitions")
		}
		if m.Key.Family.IsIndex() {
			return 0, 0, errors.New("replica: a write names a row of an index")
		}
		if len(m.Key.Sort) > store.MaxSort {
			return 0, 0, errors.New("replica: a write names a key that is too long")
		}
		if m.Op < store.Put || m.Op > store.Remove {
			return 0, 0, fmt.Errorf("replica: this build has no operation %d", m.Op)
		}
		size += len(m.Key.Sort) + len(m.Value) + 96
		slices.SortFunc(m.Fields, func(a, b store.FieldValue) int { return int(a.ID) - int(b.ID) })
		for i, f := range m.Fields {
			if i > 0 && m.Fields[i-1].ID == f.ID {
				return 0, 0, errors.New("replica: a write names a field twice")
			}
			size += len(f.Value) + 48
		}
	}
	if size > store.MaxWrite {
		return 0, 0, store.ErrTooLarge
	}
	return p, size, nil
}

// repeats reports whether a key occurs twice. The keys of large writes arrive sorted.
func repeats(ms []store.Mutation) bool {
	for i := 1; i < len(ms); i++ {
		if ms[i-1].Key.Compare(ms[i].Key) >= 0 {
			seen := make(map[store.Key]struct{}, len(ms))
			for _, m := range ms {
				seen[m.Key] = struct{}{}
			}
			return len(seen) < len(ms)
		}
	}
	return false
}

// writeHere coordinates a write, unless its lease ends first.
func (wp *writePath) writeHere(
	ctx context.Context, p store.Partition, w store.Write, checks []transact.Check, size int, d wire.Demand,
	g goal, until time.Time,
) (store.Receipt, error) {
	if !wp.placement.Load().own[p] {
		return store.Receipt{}, wire.ErrNotServing
	}
	if err := wp.replicator.refuseIfAlone(g); err != nil {
		return store.Receipt{}, err
	}
	if d.Strong {
		return wp.writeStrong(ctx, p, w, checks, size, d, g, until)
	}
	// A row that this node has not received cannot be updated, and conditions on it would
	// be evaluated wrongly, so wait as a read would.
	if err := wp.reads.awaitDemand(ctx, p, wire.Demand{Needs: d.Needs}); err != nil {
		return store.Receipt{}, err
	}
	if d.Coordinator {
		if err := wp.reads.takeOver(ctx, p, w.Serial); err != nil {
			return store.Receipt{}, err
		}
	}
	if err := wp.awaitProof(ctx, p); err != nil {
		return store.Receipt{}, err
	}
	wp.applier.noteClient()
	wanted, earlier := wp.replicator.wantedCopies(g), wp.partitions[p].unconfirmedDots()
	local, err := wp.commitHere(ctx, p, w, checks, size, wanted, until)
	// The row may have been acknowledged by other owners, and still be on its way here.
	if err == nil && errors.Is(local.err, store.ErrNotFound) && wp.reads.fetchQuorum(ctx, p, false) == nil {
		local, err = wp.commitHere(ctx, p, w, checks, size, wanted, until)
	}
	if err != nil {
		return store.Receipt{}, err
	}
	return wp.acknowledge(ctx, local, earlier, g)
}

// acknowledge returns the result of a write that the applier has finished, once it has its copies, and so have the
// writes that it relies on. earlier has the dots that were unconfirmed before it.
func (wp *writePath) acknowledge(
	ctx context.Context, local *localWrite, earlier *causal.Vector, g goal,
) (receipt store.Receipt, err error) {
	p, b := local.partition, basis{mutations: local.write.Mutations, reads: local.checks}
	receipt = store.Receipt{Partition: p, Dot: local.delta.dot, Copies: 1}
	switch isFound := errors.Is(local.err, store.ErrExists); {
	case errors.Is(local.err, store.ErrNotFound):
		return store.Receipt{}, cmp.Or(wp.replicator.confirmRows(ctx, p, b, g), local.err)
	case local.err != nil && !isFound:
		return store.Receipt{}, local.err
	case len(local.delta.rows) == 0:
		receipt.Copies, err = wp.replicator.confirmUnchanged(ctx, p, b, g)
		if err = unwritten(err); isFound && errors.Is(err, store.ErrDurability) {
			err = nil // it would pass for a write of this request
		}
		return receipt, cmp.Or(err, local.err)
	}
	store.RequestOf(ctx).Committed(receipt)
	if g.durability == store.All && !local.asHint {
		receipt, err = wp.waitCopiesAndFlush(ctx, receipt, local.delivery, local.write, g)
	} else {
		receipt, err = wp.replicator.waitCopies(ctx, receipt, local.delivery, g)
	}
	if receipt.Copies > 1 && wp.replicator.confirmEarlier(ctx, p, earlier, b, g) != nil {
		receipt.Copies, err = 1, store.ErrOneCopy
	}
	return receipt, err
}

// commitHere hands a write to the applier, and waits for the result. Once queued, the write happens even
// if its client gives up.
func (wp *writePath) commitHere(
	ctx context.Context, p store.Partition, w store.Write, checks []transact.Check, size, copies int, until time.Time,
) (*localWrite, error) {
	local := newLocalWrite(p, w, size)
	if local.checks, local.until = checks, until; copies <= 2 {
		local.urgency = onePeer
	}
	if err := wp.applier.submit(ctx, local); err != nil {
		return nil, err
	}
	<-local.done
	return local, nil
}
