package replica

import (
	"context"
	"errors"
	"slices"
	"time"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

// A copy becomes complete only by catching up with a complete one. A partition without any is lost, and is not
// served. This file searches for complete copies, and creates them. See "Lost partitions" in DESIGN.md.

// seekCopies asks a peer for the partitions of which no reachable owner has a complete copy. The peer may be a
// previous owner.
func (ae *antiEntropy) seekCopies(peer p2p.NodeID, place *placement) error {
	var sought []store.Partition
	for i, set := range place.sets {
		isShared := slices.Contains(set.peers, peer) // the round has compared it already
		if place.hold[i] && !isShared && ae.lacksSource(ae.partitions[i], set) {
			sought = append(sought, store.Partition(i))
		}
	}
	return ae.reconcileAll(peer, sought)
}

// lacksSource reports whether a copy has caught up with the reachable owners, and is as incomplete as they are.
func (ae *antiEntropy) lacksSource(p *partition, set *ownerSet) bool {
	if p.ready() {
		return false
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return !p.rec.complete && ae.hasCovered(p, set.owners) && !slices.ContainsFunc(set.owners, p.wasComplete)
}

// CompleteCopies asks all reachable members, and returns for each partition those that have a complete copy,
// including this node. It also returns the members that did not answer. This node must know the ring.
func (ae *antiEntropy) CompleteCopies(ctx context.Context) (holders [][]p2p.NodeID, silent []p2p.NodeID) {
	holders = make([][]p2p.NodeID, len(ae.partitions))
	all := make([]store.Partition, len(ae.partitions))
	for i, p := range ae.partitions {
		if all[i] = store.Partition(i); p.record().complete {
			holders[i] = append(holders[i], ae.cfg.Self)
		}
	}
	for _, peer := range ae.net.peers() {
		for ps := range slices.Chunk(all, wire.MaxVectors) {
			answer, err := ae.exchangeVectors(ctx, peer, ps)
			if err != nil {
				silent = append(silent, peer)
				break
			}
			for _, p := range ps {
				if !slices.Contains(answer.incomplete(), p) {
					holders[p] = append(holders[p], peer)
				}
			}
		}
	}
	return holders, silent
}

// StartEmpty declares this node's copies of lost partitions complete, whether or not it owns them. The owners then
// catch up with those copies, and serve. The caller must have checked that no member has a complete copy.
//
// first are writes to those partitions. No reader sees a partition without them.
func (wp *writePath) StartEmpty(ctx context.Context, lost []store.Partition, first []store.Mutation) error {
	from := map[store.Partition]*causal.Vector{}
	for _, p := range lost {
		from[p] = causal.NewVector()
	}
	return wp.StartFrom(ctx, from, first)
}

// StartFrom is like StartEmpty, for copies that have the staged rows of a backup with these vectors.
func (wp *writePath) StartFrom(
	ctx context.Context, from map[store.Partition]*causal.Vector, first []store.Mutation,
) error {
	if err := wp.StageWrites(ctx, first); err != nil {
		return err
	}
	if err := wp.applier.do(ctx, &startWork{from: from, done: make(chan error, 1)}); err != nil {
		return err
	}
	for p := range from {
		if err := wp.antiEntropy.finishSnapshot(ctx, p); err != nil {
			return err
		}
	}
	return nil
}

// StageWrites writes to this node's copies of lost partitions.
func (wp *writePath) StageWrites(ctx context.Context, writes []store.Mutation) error {
	byPartition := map[store.Partition][]store.Mutation{}
	for _, m := range writes {
		byPartition[wp.partitionOf(m.Key.Slot)] = append(byPartition[wp.partitionOf(m.Key.Slot)], m)
	}
	for _, all := range byPartition {
		for ms := range slices.Chunk(all, firstRowsPerWrite) {
			if err := wp.putHere(ctx, store.Write{Mutations: ms}); err != nil {
				return err
			}
		}
	}
	return nil
}

// firstRowsPerWrite keeps a write of small rows below store.MaxWrite.
const firstRowsPerWrite = 128

// putHere writes to this node's copy, as a hint. It waits for no other, since the owners will catch up with this one.
func (wp *writePath) putHere(ctx context.Context, w store.Write) error {
	p, size, err := wp.admit(&w)
	if err == nil {
		_, err = wp.asHint(ctx, p, w, size, wire.Demand{}, wp.replicator.goalFor(1), time.Time{})
	}
	if errors.Is(err, wire.ErrNotServing) { // this node has just started
		return store.ErrUnavailable
	}
	return err
}

// startWork marks copies as complete.
type startWork struct {
	from    map[store.Partition]*causal.Vector // the writes that each copy is to stand for
	refused error
	done    chan error
}

func (w *startWork) size() int64      { return 0 }
func (w *startWork) finish(err error) { w.done <- errors.Join(err, w.refused) }
func (w *startWork) wait() error      { return <-w.done }

func (w *startWork) add(eb *engineBatch) error {
	for p := range w.from {
		if eb.peek(p).dropping {
			w.refused = store.ErrUnavailable
			return nil
		}
	}
	for p, vector := range w.from {
		rec := eb.record(p)
		rec.complete = true
		rec.inherited.Clear()
		if !vector.Empty() { // like the last page of a snapshot
			(&snapshotPage{partition: p, stable: vector}).progress(eb, nil)
			rec.hadHints = true // so that the owners process all rows
		}
	}
	return nil
}
