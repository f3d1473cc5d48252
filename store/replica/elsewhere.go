package replica

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/ring"
)

// OwnersHaveAll reports whether every earlier write of a slot's partition is on one of its owners, and all of them
// serve it. Only then does a row that all owners lack exist nowhere: any member may have it as a hint, or as a previous
// owner. It asks every member, and returns false if one does not answer.
func (rp *readPath) OwnersHaveAll(ctx context.Context, slot store.Slot) bool {
	place := rp.placement.Load()
	if place == nil || !rp.net.reachesAll() || rp.net.membership.Diverged() {
		return false
	}
	p := rp.partitionOf(slot)
	owners := place.ring.Owners(p)
	var others []p2p.NodeID
	for _, m := range place.ring.View().Members() {
		if (place.members[m.Node] || rp.net.handsOver(m)) && !slices.Contains(owners, m.Node) {
			others = append(others, m.Node)
		}
	}
	elsewhere, err := rp.writesOn(ctx, others, p, false) // first, since a hint is dropped once the owners have it
	if err != nil {
		return false
	}
	owned, err := rp.writesOn(ctx, owners, p, true)
	return err == nil && owned.Covers(elsewhere)
}

// OwnersHave reports whether reads of a partition find those of some writes that this node has. Unless it serves the
// partition, they go to its owners, so it asks all that are reachable.
func (rp *readPath) OwnersHave(ctx context.Context, p store.Partition, dots []causal.Dot) bool {
	if rp.copies.serves(p) {
		return true
	}
	writes := causal.NewVector()
	for _, d := range dots {
		if rp.partitions[p].has(d) {
			writes.Add(d)
		}
	}
	if writes.Empty() {
		return true
	}
	ctx, cancel := context.WithTimeout(ctx, readAttempt)
	defer cancel()
	isServed := false
	for _, owner := range rp.placement.Load().sets[p].owners {
		if !rp.net.alive(owner) {
			continue
		}
		a, err := rp.antiEntropy.exchangeVectors(ctx, owner, []store.Partition{p})
		if err != nil || a.ready(p) && !a.vectors[0].Covers(writes) {
			return false
		}
		isServed = isServed || a.ready(p)
	}
	return isServed
}

// CatchUpAfterFailover fetches what the other reachable owners of a slot have, if this node is an owner and the usual
// coordinator has failed. It does so once after each change of reachability, and returns store.ErrUnavailable until
// that has succeeded.
func (rp *readPath) CatchUpAfterFailover(ctx context.Context, slot store.Slot) error {
	place, changes := rp.placement.Load(), rp.net.livenessChanges.Load()
	if place == nil {
		return nil
	}
	p := rp.partitionOf(slot)
	if !rp.copies.serves(p) || rp.partitions[p].stoodIn.Load() == changes {
		return nil
	}
	if owners := place.ring.Coordinators(p, place.ring.Zone(rp.cfg.Self)); !rp.net.alive(owners[0]) {
		ctx, cancel := context.WithTimeout(ctx, readAttempt)
		defer cancel()
		for _, peer := range owners {
			if peer == rp.cfg.Self || !rp.net.alive(peer) {
				continue
			}
			answer, err := rp.antiEntropy.exchangeVectors(ctx, peer, []store.Partition{p})
			if err == nil && !rp.partitions[p].missing(answer.vectors[0]).Empty() {
				err = rp.antiEntropy.catchUpWith(ctx, peer, p, answer.vectors[0])
			}
			if err != nil && rp.net.alive(peer) {
				return fmt.Errorf("%w: catch up with %s: %w", store.ErrUnavailable, peer, err)
			}
		}
	}
	rp.partitions[p].stoodIn.Store(changes)
	return nil
}

// mayMissConfirmed reports whether so many members are unreachable that they can have all copies of a confirmed write,
// as hint holders or previous owners.
func (nw *network) mayMissConfirmed() bool {
	missing := 0
	return !nw.noMember(func(m ring.Member) bool {
		if nw.isMissing(m) {
			missing++
		}
		return missing > 1
	})
}

// writesOn returns the writes of a partition that any of some nodes has.
func (rp *readPath) writesOn(
	ctx context.Context, nodes []p2p.NodeID, p store.Partition, mustServe bool,
) (*causal.Vector, error) {
	ctx, cancel := context.WithTimeout(ctx, readAttempt)
	defer cancel()
	var (
		asking errgroup.Group
		mu     sync.Mutex
	)
	all := causal.NewVector()
	for _, node := range nodes {
		asking.Go(func() error {
			has, serves := rp.partitions[p].snapshot(), rp.copies.serves(p)
			if node != rp.cfg.Self {
				answer, err := rp.antiEntropy.exchangeVectors(ctx, node, []store.Partition{p})
				if err != nil {
					return err
				}
				has, serves = answer.vectors[0], answer.ready(p)
			}
			if mustServe && !serves {
				return wire.ErrNotServing
			}
			mu.Lock()
			defer mu.Unlock()
			all.Merge(has)
			return nil
		})
	}
	return all, asking.Wait()
}
