package replica

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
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
	elsewhere, err := rp.askAbout(ctx, others, p) // first, since a hint is dropped once the owners have it
	if err != nil {
		return false
	}
	owned, err := rp.askAbout(ctx, owners, p)
	isBehind := func(owner p2p.NodeID) bool { return !owned[owner].ready(p) }
	return err == nil && !slices.ContainsFunc(owners, isBehind) && owned.writes(0).Covers(elsewhere.writes(0))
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
	isDown := func(owner p2p.NodeID) bool { return !rp.net.alive(owner) }
	heard, err := rp.askAbout(ctx, slices.DeleteFunc(slices.Clone(rp.placement.Load().sets[p].owners), isDown), p)
	maps.DeleteFunc(heard, func(_ p2p.NodeID, a *answer) bool { return !a.ready(p) })
	for _, a := range heard {
		if !a.vectors[0].Covers(writes) {
			return false
		}
	}
	return err == nil && len(heard) > 0
}

// askAbout is askEach for one partition and one attempt.
func (rp *readPath) askAbout(ctx context.Context, nodes []p2p.NodeID, p store.Partition) (answers, error) {
	ctx, cancel := context.WithTimeout(ctx, readAttempt)
	defer cancel()
	return rp.askEach(ctx, nodes, vecsRequest{Partitions: []store.Partition{p}})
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
