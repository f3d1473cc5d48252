package replica

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

const (
	aloneGrace     = 3 * time.Second  // after this, an isolated owner serves its own copy
	silenceTimeout = 10 * time.Second // how long to wait for an owner that is alive but does not answer
)

// generationsOf returns the current generation of each partition's copy (see
// partition.generation).
func (ae *antiEntropy) generationsOf(ps []store.Partition) []int {
	out := make([]int, len(ps))
	for i, p := range ps {
		out[i] = ae.partitions[p].currentGeneration()
	}
	return out
}

// noteCovered records that this node has everything that a peer had in some partitions. generations
// holds the generation of each copy when the peer was asked; incomplete lists the partitions whose
// copy on the peer was never complete.
func (ae *antiEntropy) noteCovered(
	peer p2p.NodeID, ps []store.Partition, generations []int, incomplete []store.Partition,
) {
	for i, id := range ps {
		ae.partitions[id].cover(peer, !slices.Contains(incomplete, id), generations[i])
	}
}

// openCaughtUp opens partitions to reads once this node has covered the vector of
// every reachable owner. An owner that reaches no other for a while serves what it has,
// as each side of a split network must, unless its copy has never been complete.
func (ae *antiEntropy) openCaughtUp() {
	place, peers := ae.placement.Load(), sync.OnceValue(ae.net.peers)
	w := &completeWork{done: make(chan error, 1)}
	for i, p := range ae.partitions {
		generation := p.currentGeneration()
		if place.hold[i] && !p.ready() && ae.mayOpen(p, place.sets[i].owners, peers(), place.own[i]) {
			w.partitions = append(w.partitions, store.Partition(i))
			w.generations = append(w.generations, generation)
		}
	}
	if len(w.partitions) == 0 {
		return
	}
	if err := ae.applier.submit(ae.ctx, w); err != nil {
		return // closing
	}
	if err := <-w.done; err != nil {
		ae.log.Warn("cannot record which partitions are complete", "error", err)
		return
	}
	for i, id := range w.partitions {
		if w.opened[i] {
			ae.partitions[id].open(w.generations[i])
		}
	}
	ae.progress.raise()
}

// mayOpen reports whether a copy has caught up, given the other owners and all reachable members. If it finds
// that the partition is lost, it records that.
func (ae *antiEntropy) mayOpen(p *partition, owners, peers []p2p.NodeID, own bool) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !ae.hasCovered(p, owners) {
		return false
	}
	metOwner := len(owners) == 0 || slices.ContainsFunc(owners, p.hasMet)
	switch {
	case p.rec.complete:
		alone := own && time.Since(p.since) > aloneGrace
		return metOwner || alone
	case slices.ContainsFunc(owners, p.wasComplete):
		return true
	case !metOwner || !ae.hasCovered(p, peers): // each previous owner may have writes that the others lack
		return false
	case p.whole:
		return true
	}
	metAll := !slices.ContainsFunc(owners, func(o p2p.NodeID) bool { return !p.hasMet(o) })
	if metAll && !p.lost.Swap(true) {
		ae.progress.raise()
	}
	return false
}

// hasCovered reports whether a copy has caught up with those of the nodes that answer. The caller holds p.mu.
func (ae *antiEntropy) hasCovered(p *partition, nodes []p2p.NodeID) bool {
	return !slices.ContainsFunc(nodes, func(n p2p.NodeID) bool {
		return !p.hasMet(n) && ae.net.alive(n) && !ae.syncing.silentFor(n, time.Now(), silenceTimeout)
	})
}

// completeWork records that copies are complete.
type completeWork struct {
	partitions  []store.Partition
	generations []int  // per partition
	opened      []bool // per partition: still assigned to this node, and not marked stale since
	done        chan error
}

func (w *completeWork) size() int64      { return 0 }
func (w *completeWork) finish(err error) { w.done <- err }
func (w *completeWork) add(eb *engineBatch) error {
	w.opened = make([]bool, len(w.partitions))
	for i, p := range w.partitions {
		if !eb.stores(p) || eb.ap.partitions[p].currentGeneration() != w.generations[i] {
			continue
		}
		if rec := eb.peek(p); !rec.complete || rec.hinted > 0 {
			rec = eb.record(p)
			rec.hadHints = rec.hadHints || rec.hinted > 0
			rec.complete, rec.hinted = true, 0 // any hints are now the owner's own rows
			rec.inherited.Clear()
		}
		w.opened[i] = true
	}
	return nil
}

// CatchUp implements store.Copies.
func (ae *antiEntropy) CatchUp(ctx context.Context, ps []store.Partition) {
	asked := map[p2p.NodeID][]store.Partition{}
	for _, p := range ps {
		for _, o := range ae.placement.Load().sets[p].owners {
			if ae.net.alive(o) {
				asked[o] = append(asked[o], p)
			}
		}
	}
	var all sync.WaitGroup
	for peer, ps := range asked {
		all.Go(func() { ae.catchUpAll(ctx, peer, ps) })
	}
	all.Wait()
}

func (ae *antiEntropy) catchUpAll(ctx context.Context, peer p2p.NodeID, ps []store.Partition) {
	for chunk := range slices.Chunk(ps, wire.MaxVectors) {
		answer, err := ae.exchangeVectors(ctx, peer, chunk)
		if err != nil {
			return // the peer's writes arrive later
		}
		for i, p := range chunk {
			if answer.ready(p) && ae.catchUpWith(ctx, peer, p, answer.vectors[i]) != nil {
				return
			}
		}
	}
}

// busyRetry is how long a quorum read waits before it checks again whether another fetch
// has ended.
const busyRetry = 10 * time.Millisecond

// catchUpWith fetches a peer's writes to a partition that this node lacks.
func (ae *antiEntropy) catchUpWith(
	ctx context.Context, peer p2p.NodeID, p store.Partition, theirs *causal.Vector,
) error {
	for {
		err := ae.fetch(ctx, peer, p, theirs)
		if !errors.Is(err, errBusy) {
			return err
		}
		applied := ae.copies.applied.wait()
		select {
		case <-applied:
		case <-time.After(busyRetry):
		case <-ctx.Done():
			return ctx.Err()
		}
	}
}
