package replica

import (
	"context"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/stream"
	"grapevine/store/replica/internal/wire"
)

// cachedGroups returns the row groups of a write that nodes may cache.
func (cs *changeStream) cachedGroups(w store.Write) (groups []stream.Group) {
	for _, m := range w.Mutations {
		if cs.cfg.Cached(m.Key.Family) {
			groups = append(groups, stream.GroupOf(m.Key))
		}
	}
	return groups
}

// flushRequest asks an owner to flush row groups as soon as it has applied a write.
type flushRequest struct {
	Groups []stream.Group       `cbor:"1,keyasint"`
	After  wire.PartitionDemand `cbor:"2,keyasint"`
}

func (wp *writePath) handleFlushAfter(
	ctx context.Context, from p2p.NodeID, request flushRequest,
) (none struct{}, err error) {
	if err := wp.reads.awaitDemands(ctx, []wire.PartitionDemand{request.After}); err != nil {
		return none, err
	}
	if _, err := wp.stream.publisher.HandleFlush(ctx, from, request.Groups); err != nil {
		return none, err
	}
	return none, ctx.Err() // a lease may outlast the deadline, which began before the write arrived
}

// waitCopiesAndFlush is waitCopies for a write to all owners. It asks them to flush at the same time, which
// saves a round trip. Unless all of them do, the receipt leaves the flush to afterWrite.
func (wp *writePath) waitCopiesAndFlush(
	ctx context.Context, receipt store.Receipt, d *delivery, w store.Write, g goal,
) (store.Receipt, error) {
	written := causal.NewVector()
	written.AddRange(receipt.Dot.Replica, causal.Range{First: receipt.Dot.Seq, Last: receipt.Dot.Seq})
	after := wire.PartitionDemand{Partition: receipt.Partition, Demand: wire.Demand{Needs: written.Append(nil)}}
	request := flushRequest{wp.stream.cachedGroups(w), after}
	place := wp.placement.Load()
	owners := place.ring.Owners(receipt.Partition)
	unreachable := func(owner p2p.NodeID) bool { return !wp.net.alive(owner) }
	if len(request.Groups) == 0 || slices.ContainsFunc(owners, unreachable) {
		return wp.replicator.waitCopies(ctx, receipt, d, g)
	}
	within, cancel := context.WithTimeout(ctx, stream.LeaseTime)
	defer cancel()
	var flushes errgroup.Group
	for _, owner := range owners {
		flushes.Go(func() error {
			if owner != wp.cfg.Self {
				return wp.net.call(within, owner, protoFlushAfter, request, new(struct{}))
			}
			_, err := wp.handleFlushAfter(within, owner, request)
			return err
		})
	}
	receipt, err := wp.replicator.waitCopies(ctx, receipt, d, g)
	receipt.Flushed = flushes.Wait() == nil && wp.placement.Load() == place // a new owner was not asked
	return receipt, err
}

// afterWrite runs after a write that this node requested. It makes this node's next reads of the
// partition renew their lease first. For a write to all owners, it also waits until no node serves
// the old rows from its cache.
func (cs *changeStream) afterWrite(ctx context.Context, w store.Write, receipt store.Receipt, toAll bool) {
	p := cs.partitionOf(w.Mutations[0].Key.Slot)
	if r := store.RequestOf(ctx); r != nil && r.Brief && !cs.stores(p) {
		cs.subscriber.Wrote(p)
	}
	if toAll && !receipt.Flushed {
		cs.flushOwners(ctx, p, cs.cachedGroups(w))
	}
}

// flushOwners waits until every node that may cache the row groups either has all changes known to the
// partition's reachable owners, or has stopped using its cache.
func (cs *changeStream) flushOwners(ctx context.Context, p store.Partition, groups []stream.Group) {
	if len(groups) == 0 {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, stream.LeaseTime)
	defer cancel()
	var owners sync.WaitGroup
	for _, owner := range cs.placement.Load().ring.Owners(p) {
		switch {
		case owner == cs.cfg.Self:
			owners.Go(func() { _, _ = cs.publisher.HandleFlush(ctx, owner, groups) })
		case cs.net.alive(owner):
			// If the owner fails, its subscribers' leases expire.
			owners.Go(func() { _ = cs.net.call(ctx, owner, protoFlush, groups, new(struct{})) })
		}
	}
	owners.Wait()
}
