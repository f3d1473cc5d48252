package replica

import (
	"context"
	"slices"
	"sync/atomic"
	"time"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

// readPath answers the reads of clients and peers: from the cache, this node's copy or another owner. It first waits
// for the session's writes, a quorum or a takeover, as the request demands.
type readPath struct {
	*base
	copies      *localCopies
	net         *network
	replicator  *replicator
	stream      *changeStream
	antiEntropy *antiEntropy

	vectorQueries vectorQueries
	awaitedOwners atomic.Pointer[[]p2p.NodeID]
}

// sessionWait is the maximum time that an owner waits for a session's write to arrive before the
// request goes to another owner.
const sessionWait = 250 * time.Millisecond

// awaitDemand waits until this node meets the requirements of a read, or returns why it cannot.
func (rp *readPath) awaitDemand(ctx context.Context, p store.Partition, d wire.Demand) error {
	if !rp.copies.serves(p) {
		return wire.ErrNotServing
	}
	if d.None() {
		return nil
	}
	needs, err := d.Vector()
	if err != nil {
		return err
	}
	if err := rp.awaitSession(ctx, p, needs); err != nil {
		return err
	}
	if d.Quorum {
		return rp.fetchQuorum(ctx, p, d.Everyone || d.OneOfTwo && rp.confirmsMissesAlone(ctx, p))
	}
	if d.Coordinator {
		return rp.takeOver(ctx, p, d.Serial)
	}
	return nil
}

// confirmsMissesAlone reports whether an absence needs no majority: if the only other owner may have crashed, or for a
// write that takes one copy, and so has asked each node to decide for itself.
func (rp *readPath) confirmsMissesAlone(ctx context.Context, p store.Partition) bool {
	takesOne := store.RequestOf(ctx).Confirms() && rp.replicator.goalOf(ctx).takesOne
	return takesOne || len(rp.placement.Load().sets[p].owners) == 1
}

// readHere serves a read from this node's rows once its requirements are met. It checks again after
// the read, since the ring may have changed and the copy been dropped while it waited.
func (rp *readPath) readHere(ctx context.Context, p store.Partition, d wire.Demand, read func() error) error {
	if d.Strong {
		return rp.readStrong(ctx, p, func() error { return rp.readHere(ctx, p, wire.Demand{Needs: d.Needs}, read) })
	}
	if err := rp.awaitDemand(ctx, p, d); err != nil {
		return err
	}
	if err := read(); err != nil {
		return err
	}
	if !rp.copies.serves(p) {
		return wire.ErrNotServing
	}
	return nil
}

// Current reports whether a valid cached answer on this node is as good as a local read:
// the node owns the slot, has caught up with its partition, and has applied what the
// context's session wrote there.
func (rp *readPath) Current(ctx context.Context, slot store.Slot) bool {
	p := rp.partitionOf(slot)
	if !rp.copies.serves(p) {
		return false
	}
	r := store.RequestOf(ctx)
	if r == nil {
		return true
	}
	if r.Consistency != store.One {
		return false
	}
	needs := r.Needs(p)
	return len(needs) == 0 || rp.hasSessionWrites(p, wire.VectorOf(needs))
}

// hasSessionWrites reports whether the writes that a session needs are applied here. The ranges in
// needs begin and end with writes of the session and may include other writes in between. If those
// are lost, the last write of the range is enough, or the session would never be served again.
func (rp *readPath) hasSessionWrites(p store.Partition, needs *causal.Vector) bool {
	missing := rp.partitions[p].missing(needs)
	for _, r := range missing.Replicas() {
		last := causal.Dot{Replica: r, Seq: needs.Max(r)}
		if missing.Contains(last) || !rp.areLostBefore(p, last, missing) {
			return false
		}
	}
	return true
}

// areLostBefore reports whether no member has the missing dots of an incarnation that has ended. An incarnation
// that is not in this node's view may be new, if a member has another view.
func (rp *readPath) areLostBefore(id store.Partition, last causal.Dot, missing *causal.Vector) bool {
	place := rp.placement.Load()
	if place.replicas[last.Replica] || rp.net.membership.Diverged() || !rp.net.Steady() {
		return false
	}
	p := rp.partitions[id]
	p.mu.Lock()
	defer p.mu.Unlock()
	return !slices.ContainsFunc(place.sets[id].peers, func(peer p2p.NodeID) bool {
		theirs := p.theirs[peer]
		isOutdated := theirs == nil || !theirs.Contains(last)
		return isOutdated || !theirs.Intersect(missing).Empty()
	})
}

// awaitSession waits until all needs are applied here, for a limited time.
func (rp *readPath) awaitSession(ctx context.Context, p store.Partition, needs *causal.Vector) error {
	if rp.hasSessionWrites(p, needs) {
		return nil
	}
	rp.replicator.requestFlush(p)
	deadline := time.NewTimer(sessionWait)
	defer deadline.Stop()
	for {
		applied := rp.copies.applied.wait()
		if rp.hasSessionWrites(p, needs) {
			return nil
		}
		select {
		case <-applied:
		case <-deadline.C:
			return store.ErrBehind
		case <-ctx.Done():
			return store.ErrBehind
		}
	}
}
