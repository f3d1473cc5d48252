package simulation

import (
	"context"
	"slices"
	"time"

	"grapevine/crdt/causal"
	"grapevine/node"
	"grapevine/store"
	"grapevine/store/blocks"
)

// coordinated records every write that a node coordinated and synced.
func (w *world) coordinated(p *peer, at store.Partition, d causal.Dot, rows []store.Entry) {
	if f := w.ledger.coordinate(store.Seen{Partition: at, Dot: d}, rows); f != nil {
		w.trace.fail(f.invariant, "%s makes %s", p.id, f.detail)
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.node != nil {
		w.noteClockError(time.Since(p.node.Clock().Now()).Abs())
	}
	for _, e := range rows {
		w.noteClockError(time.Until(e.Row.Time().Time()))
	}
	if p.doomed {
		w.trace.event("  %s crashes with the only copy of %v", p.id, d)
		p.doomed = false
		p.life.end()
		w.net.Crash(p.id)
	}
}

func (w *world) noteClockError(d time.Duration) {
	for known := w.clockError.Load(); int64(d) > known && !w.clockError.CompareAndSwap(known, int64(d)); {
		known = w.clockError.Load()
	}
}

// crashWriting makes a node crash when the next write that it coordinates is on its disk, and on no other.
func (w *world) crashWriting(a Action) { w.peer(a.Node).doom(true) }

func (p *peer) doom(doomed bool) {
	if p != nil {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.doomed = doomed && p.life != nil
	}
}

// stopCrashed stops what is left of the nodes that have crashed in a write.
func (w *world) stopCrashed() {
	for _, p := range w.peers {
		if !p.up() {
			w.stop(p)
		}
	}
}

func (w *world) crash(a Action) {
	if p := w.peer(a.Node); p != nil {
		w.stop(p)
	}
}

func (w *world) blackout(Action) {
	for _, p := range w.peers {
		w.stop(p)
	}
	w.restartAll()
}

func (w *world) restart(a Action) {
	p := w.peer(a.Node)
	if p.doom(false); p != nil && !p.up() {
		w.start(p)
	}
}

func (w *world) restartAll() {
	for _, p := range w.peers {
		if !p.gone && !p.up() {
			w.start(p)
		}
	}
}

// loseDisk replaces the disk of a machine by an empty one, unless no other disk belongs
// to the cluster.
func (w *world) loseDisk(a Action) {
	p := w.peer(a.Node)
	if p == nil || w.others(p) == 0 {
		return
	}
	w.stop(p)
	w.lose(p)
	p.disk, p.blocks, p.member = w.newDisk(p), new(blocks.Memory), false
	w.forgetSeenBirths(p)
}

// rollBack restores a disk to its state a number of commits earlier.
func (w *world) rollBack(a Action) {
	p := w.peer(a.Node)
	if p == nil || w.others(p) == 0 {
		return
	}
	w.stop(p)
	w.lose(p)
	p.disk, p.blocks, p.member = p.disk.Rollback(uint64(max(a.N, 0))), new(blocks.Memory), false
	w.forgetSeenBirths(p)
}

func (w *world) fill(a Action) { w.setFull(a, true) }
func (w *world) free(a Action) { w.setFull(a, false) }

func (w *world) setFull(a Action, full bool) {
	if p := w.peer(a.Node); p != nil {
		p.disk.FillToReserve(full)
		p.disk.Fill(full && a.Node%2 == 0) // the reserve is used up too
		p.blocks.Fill(full)
	}
}

func (w *world) slowDisk(a Action) {
	if p := w.peer(a.Node); p != nil {
		p.disk.Slow(time.Duration(max(a.N, 0)) * time.Millisecond)
	}
}

func (w *world) skew(a Action) {
	if p := w.peer(a.Node); p != nil {
		p.skew.Store(int64(time.Duration(a.N) * time.Second))
	}
}

func (w *world) join(Action) {
	if len(w.peers) < maxNodes {
		w.add()
	}
}

// startLostEmpty gives up the partitions of which no disk has a complete copy, as an operator would. Unless a disk
// was lost there must be none, so they then stay unavailable and fail the check.
func (w *world) startLostEmpty() {
	var nodes []*node.Node
	var owner *node.Node // of a lost partition
	for _, p := range w.peers {
		if n, _ := p.running(); n != nil && n.Store().Ring() != nil {
			nodes = append(nodes, n)
		} else if !p.gone {
			return
		}
	}
	for _, n := range nodes {
		for _, p := range n.Store().Status() {
			if p.Lost {
				owner = n
			}
		}
	}
	if owner == nil || w.ledger.now() == 0 {
		return
	}
	var lost []store.Partition
	for p := range store.Partition(1 << partitionBits) {
		lost = append(lost, p)
	}
	for _, n := range nodes { // each, because they may not all reach one another yet
		holders, _ := n.Store().CompleteCopies(context.Background())
		lost = slices.DeleteFunc(lost, func(p store.Partition) bool { return len(holders[p]) > 0 })
	}
	if len(lost) > 0 {
		err := owner.Store().StartEmpty(context.Background(), lost, nil)
		w.trace.event("  %s starts partitions %v empty: %v", owner.ID(), lost, err)
	}
}
