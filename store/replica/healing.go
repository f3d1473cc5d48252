package replica

import (
	"context"
	"errors"
	"maps"
	"math"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/watermark"
)

// After a split, a node follows the items of the other side into their lists. Each step waits only for what existed
// when it began, so new writes cannot keep it from ending. store/watermark/DESIGN.md has the argument.

// The pause between two questions of a step doubles from minHealingPause to maxHealingPause.
const minHealingPause, maxHealingPause = 50 * time.Millisecond, time.Second

// runHealing ends each split once its writes are listed.
func (rp *readPath) runHealing() {
	changed, stop := rp.stream.split.changed.subscribe()
	defer stop()
	for {
		if rp.stream.healing(rp.awaitHealed) {
			_ = rp.antiEntropy.applier.do(rp.ctx, barrier(make(chan error, 1))) // for putSplit, or else the next commit
		}
		select {
		case <-changed:
		case <-rp.ctx.Done():
			return
		}
	}
}

// awaitHealed waits until the lists that this node reads have all items of a split, or ctx ends.
func (rp *readPath) awaitHealed(ctx context.Context) {
	marks := rp.stream.watermarks
	marks.Await(ctx, watermark.Posts, marks.Now(), true) // until the peers have noticed too, and write no more hints
	// Newer writes queue up behind a backlog, for longer than the watermarks wait. So the wait for a long one is
	// repeated, for as long as it halves.
	for last := time.Duration(math.MaxInt64); ctx.Err() == nil; {
		began := time.Now()
		if !rp.awaitListed(ctx) {
			continue
		}
		took := time.Since(began)
		if took < watermark.Horizon/2 || took > last/2 {
			break
		}
		last = took
	}
	marks.Await(ctx, watermark.Notifications, marks.Now(), true) // until this node's caches have them
}

// awaitListed waits until all earlier writes and their consequences are on their owners. It returns false if it must
// begin again, or ctx has ended.
func (rp *readPath) awaitListed(ctx context.Context) bool {
	leaders := rp.awaitArrival(ctx)
	for range watermark.Notifications {
		var waiting errgroup.Group
		for node, ps := range leaders {
			waiting.Go(func() error { return rp.awaitFanout(ctx, node, ps) })
		}
		if waiting.Wait() != nil {
			sleep(ctx, minHealingPause)
			return false
		}
		leaders = rp.awaitArrival(ctx)
	}
	return ctx.Err() == nil
}

// repeatUntil calls isDone until it reports true, or ctx ends.
func repeatUntil(ctx context.Context, isDone func() bool) {
	for pause := minHealingPause; !isDone() && sleep(ctx, pause); {
		pause = min(2*pause, maxHealingPause)
	}
}

// awaitArrival waits until the reachable owners serve all writes that any reachable node has now. It returns the
// partitions by the first of those owners.
func (rp *readPath) awaitArrival(ctx context.Context) map[p2p.NodeID][]store.Partition {
	leaders := map[p2p.NodeID][]store.Partition{}
	owed := map[store.Partition]*causal.Vector{} // nil until all nodes have answered
	for p := range rp.partitions {
		owed[store.Partition(p)] = nil
	}
	repeatUntil(ctx, func() bool {
		for ps := range slices.Chunk(slices.Sorted(maps.Keys(owed)), wire.MaxVectors) {
			heard, err := rp.askEveryNode(ctx, ps)
			if err != nil {
				return false
			}
			for i, p := range ps {
				held := heard.writes(i)
				if owed[p] != nil { // without newer writes, and without those that only a failed node has
					held = held.Intersect(owed[p])
				}
				leader, hasArrived := arrival(rp.Ring().Owners(p), heard, i, held)
				if owed[p] = held; hasArrived {
					delete(owed, p)
					leaders[leader] = append(leaders[leader], p)
				}
			}
		}
		return len(owed) == 0
	})
	delete(leaders, "")
	return leaders
}

// arrival reports whether the owners that have answered serve some writes of the ith partition, and returns the first
// that does, if any. It leaves out a copy that is new, or on a full disk: that can take hours, and serves no reads.
func arrival(owners []p2p.NodeID, heard answers, i int, writes *causal.Vector) (leader p2p.NodeID, hasArrived bool) {
	for _, owner := range slices.Backward(owners) {
		a := heard[owner]
		if a == nil {
			continue
		}
		switch p := a.partitions[i]; {
		case a.ready(p) && a.vectors[i].Covers(writes):
			leader = owner
		case a.ready(p), !a.keeps(p) && !slices.Contains(a.incomplete(), p):
			return "", false
		}
	}
	return leader, true
}

// askEveryNode returns the state of some partitions on all reachable nodes that may have writes, including this one.
func (rp *readPath) askEveryNode(ctx context.Context, ps []store.Partition) (answers, error) {
	nodes, place := []p2p.NodeID{rp.cfg.Self}, rp.placement.Load()
	for _, m := range place.ring.View().Members() {
		if m.Node != rp.cfg.Self && (place.members[m.Node] && rp.net.alive(m.Node) || rp.net.handsOver(m)) {
			nodes = append(nodes, m.Node)
		}
	}
	return rp.askEach(ctx, nodes, vecsRequest{Partitions: ps})
}

// derivedReply has two positions in a node's change log. Both are 0 unless Serves is set.
type derivedReply struct {
	Serves  bool   `cbor:"1,keyasint"` // all partitions of the request
	Last    uint64 `cbor:"2,keyasint"`
	Derived uint64 `cbor:"3,keyasint"` // see Config.Derived
}

func (rp *readPath) handleDerived(_ context.Context, _ p2p.NodeID, ps []store.Partition) (derivedReply, error) {
	for _, p := range ps {
		if int(p) >= len(rp.partitions) {
			return derivedReply{}, wire.ErrMalformed
		}
		if !rp.copies.serves(p) {
			return derivedReply{}, nil
		}
	}
	return derivedReply{true, rp.copies.changes.Last(), rp.cfg.Derived(ps)}, nil
}

// awaitFanout waits until a node has written the consequences of all changes that it has now, in some partitions. It
// returns store.ErrUnavailable if the node stops serving them.
func (rp *readPath) awaitFanout(ctx context.Context, node p2p.NodeID, ps []store.Partition) (failed error) {
	last := uint64(math.MaxUint64)
	repeatUntil(ctx, func() bool {
		var reply derivedReply
		var err error
		if node == rp.cfg.Self {
			reply, err = rp.handleDerived(ctx, node, ps)
		} else {
			err = rp.net.attempt(ctx, node, protoDerived, ps, &reply)
		}
		switch {
		case errors.Is(err, wire.ErrNotServing): // the previous release, whose fan-out shows only in its reports
			rp.stream.watermarks.Await(ctx, watermark.Derived, rp.cfg.Now(), true)
			return true
		case err != nil && rp.net.alive(node):
			return false
		case !reply.Serves:
			failed = store.ErrUnavailable
			return true
		}
		last = min(last, reply.Last)
		return reply.Derived >= last
	})
	return failed
}
