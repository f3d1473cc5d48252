package simulation

import (
	"context"
	"fmt"
	"slices"
	"time"

	"grapevine/node/clock"
	"grapevine/p2p/simnet"
	"grapevine/store"
	"grapevine/store/ring"
	"grapevine/testnet/internal/people"
	"grapevine/testnet/internal/readers"
)

const (
	// settleTime is the time within which a cluster without faults must settle.
	settleTime = 3 * time.Minute
	settlePoll = 500 * time.Millisecond
	// healedDelay is the maximum delay of a message while the cluster settles.
	healedDelay = 20 * time.Millisecond
)

func (w *world) quiet(a Action) { time.Sleep(time.Duration(max(a.N, 0)) * time.Second) }

// check ends all faults, starts every node that has a disk, waits until the cluster has
// settled, and compares it with what was promised.
func (w *world) check(Action) {
	w.heal(Action{})
	defer w.speedUp()()
	w.correctClocks()
	w.restartAll()
	w.forgetDeparted()
	w.awaitClients()
	if w.trace.failed() != nil {
		return
	}
	if f := w.settle(); f != nil {
		w.trace.fail(f.invariant, "after %v without faults: %s", settleTime, f.detail)
		return
	}
	if w.federation != nil {
		w.federation.judge()
	}
	if (w.finishJobs() || w.federation != nil) && w.trace.failed() == nil {
		if f := w.settle(); f != nil {
			w.trace.fail(f.invariant, "after all jobs were done: %s", f.detail)
		}
	}
	if w.trace.failed() != nil {
		return
	}
	w.trace.event("  the cluster is whole")
	if w.judgeRows(); w.trace.failed() != nil {
		return
	}
	if w.judgeCaches(); w.trace.failed() != nil {
		return
	}
	w.judgeIndexes()
	w.judgePeople()
	w.judgeApps()
	w.judgeRevoked()
	if w.audience != nil {
		w.audience.Judge(context.Background())
	}
	if w.judgeFollower(); w.trace.failed() != nil {
		return
	}
	disks := min(copies, w.ring().members())
	if w.judgeFiles(disks); w.trace.failed() != nil {
		return
	}
	if w.judgeObjects(); w.trace.failed() != nil {
		return
	}
	w.ledger.secure(disks)
	w.shrunkTo, w.forgotten, w.harmed = 0, nil, nil
	w.faults.atCheck = w.faults.weight.Load()
	w.noteWhole()
	w.crowd.Journal.Add(people.Entry{Action: people.Settled, Copies: disks})
}

func (w *world) judgeIndexes() {
	for _, p := range w.peers {
		if n, _ := p.running(); n != nil {
			if err := n.Store().CheckIndexes(); err != nil {
				w.trace.fail(IndexesMatchRows, "%s: %v", p.id, err)
			}
		}
	}
}

// correctClocks sets all system clocks right, since a node with a wrong one does not serve.
func (w *world) correctClocks() {
	for _, p := range w.peers {
		p.skew.Store(0)
	}
}

// wrongClocks reports a node whose time is not yet the true one.
func (w *world) wrongClocks() *fault {
	for _, p := range w.peers {
		if n, _ := p.running(); n != nil && (time.Since(n.Clock().Now()).Abs() > 100*time.Millisecond || n.Clock().Problem() != nil) {
			return &fault{readers.DatedRight, fmt.Sprintf("the time of %s is %s behind", p.id, time.Since(n.Clock().Now()))}
		}
	}
	return nil
}

// speedUp frees all disks, makes them and all links fast, and calls off the crashes that wait for a write. It returns
// the function that restores the schedule's network conditions.
func (w *world) speedUp() (restore func()) {
	w.net.SetAll(simnet.Conditions{MinDelay: minDelay, MaxDelay: healedDelay})
	for _, p := range w.peers {
		p.disk.Fill(false)
		p.disk.FillToReserve(false)
		p.blocks.Fill(false)
		p.disk.Slow(0)
		w.net.SetUplink(p.id, 0)
		p.doom(false)
	}
	return func() { w.net.SetAll(w.options.Conditions()) }
}

// awaitClients waits until all clients have finished their queued calls.
func (w *world) awaitClients() {
	var idle []chan struct{}
	for _, queue := range w.queues() {
		done := make(chan struct{})
		queue <- func() { close(done) }
		idle = append(idle, done)
	}
	for _, done := range idle {
		<-done
	}
}

// settle waits until the cluster has settled. It returns the reason if it has not within
// settleTime, else nil.
func (w *world) settle() *fault {
	began, deadline := time.Now(), time.Now().Add(settleTime)
	for {
		w.removeDeparted()
		w.startLostEmpty()
		f := w.unsettled()
		if f != nil && f.invariant == readers.DatedRight && time.Since(began) < clock.JumpDelay {
			deadline = time.Now().Add(settleTime) // most clocks were wrong, so their correction is a jump
		}
		if f == nil || time.Now().After(deadline) {
			return f
		}
		time.Sleep(settlePoll)
	}
}

// unsettled returns why the cluster has not settled, or nil if it has: all nodes are
// active and agree on the ring, all owners are equal and complete, and no replication
// metadata is left.
func (w *world) unsettled() *fault {
	for _, look := range []func() *fault{w.wrongClocks, w.unequalRings, w.unequalOwners, w.missingCopies, w.leftoverMetadata} {
		if f := look(); f != nil {
			return f
		}
	}
	return nil
}

func (w *world) unequalRings() *fault {
	var first *ring.Ring
	for _, p := range w.peers {
		n, _ := p.running()
		switch {
		case n == nil && !p.gone:
			return &fault{Starts, fmt.Sprintf("%s is down", p.id)}
		case n == nil:
			continue
		case !n.Active():
			return &fault{CopiesRestored, fmt.Sprintf("%s is not an active member", p.id)}
		}
		if r := n.Store().Ring(); first == nil {
			first = r
		} else if r.Digest() != first.Digest() {
			return &fault{Converged, fmt.Sprintf("%s sees another ring", p.id)}
		}
		if m, _ := first.View().Member(p.id); m.Changing || m.Role() != (ring.Role{Weight: p.weight, Zone: p.zone}) {
			return &fault{Converged, fmt.Sprintf("%s does not have its weight and zone: %+v", p.id, m)}
		}
		if next := first.View().NextCopies(); next != 0 {
			return &fault{CopiesRestored, fmt.Sprintf("the change to %d copies has not ended", next)}
		}
	}
	return nil
}

// state is what all owners of a partition must agree on.
type state struct{ dots, vector, rows uint64 }

func (w *world) unequalOwners() *fault {
	agreed := map[store.Partition]state{}
	for _, p := range w.peers {
		n, _ := p.running()
		if n == nil {
			continue
		}
		for _, s := range n.Store().Status() {
			if !slices.Contains(s.Owners, p.id) {
				continue
			}
			digest, _, err := n.Store().Digest(s.ID)
			if err != nil {
				return &fault{Converged, err.Error()}
			}
			mine := state{s.Writes, s.VectorSum, digest}
			if other, ok := agreed[s.ID]; ok && other != mine {
				return &fault{Converged, fmt.Sprintf("partition %d: %s holds %x, another %x", s.ID, p.id, mine, other)}
			}
			agreed[s.ID] = mine
		}
	}
	return nil
}

// missingCopies finds a partition in which too few owners have caught up.
func (w *world) missingCopies() *fault {
	serving := map[store.Partition]int{}
	r := w.ring()
	for _, p := range w.peers {
		n, _ := p.running()
		if n == nil {
			continue
		}
		for _, s := range n.Store().Status() {
			if slices.Contains(s.Owners, p.id) && s.CaughtUp {
				serving[s.ID]++
			}
		}
	}
	for i := range r.Partitions() {
		if want := min(r.Copies(), r.members()); serving[store.Partition(i)] < want {
			return &fault{CopiesRestored, fmt.Sprintf("partition %d has %d copies that serve, of %d", i, serving[store.Partition(i)], want)}
		}
	}
	return nil
}

// leftoverMetadata finds metadata that must be gone once all owners have every write.
func (w *world) leftoverMetadata() *fault {
	for _, p := range w.peers {
		n, _ := p.running()
		if n == nil {
			continue
		}
		// The mark that ends a lost birth is kept, because an old disk might still return with that birth.
		lost := int64(w.ledger.harmedRows())
		if t := n.Store().Totals(); t.LogEntries != 0 || t.Marks > lost || t.HintBytes != 0 || t.Moved != 0 {
			return &fault{LogsEmpty, fmt.Sprintf("%s still has %+v", p.id, t)}
		}
	}
	return nil
}

// ringView is a ring that can count its owning members.
type ringView struct{ *ring.Ring }

func (r ringView) members() int {
	n := 0
	for _, m := range r.View().Members() {
		if m.State == ring.Active && m.Weight > 0 {
			n++
		}
	}
	return n
}

// ring returns the ring of some running node.
func (w *world) ring() ringView {
	for _, p := range w.peers {
		if n, _ := p.running(); n != nil && n.Store().Ring() != nil {
			return ringView{n.Store().Ring()}
		}
	}
	panic("simulation: no node has a ring")
}

// judgeRows compares all rows that were ever written with the model, reading each on one
// of its owners.
func (w *world) judgeRows() {
	r := w.ring()
	for i := range r.Partitions() {
		id := store.Partition(i)
		keys := w.ledger.ofPartition(r.PartitionOf, id)
		if len(keys) == 0 {
			continue
		}
		owner := w.owner(r, id)
		n, _ := owner.running()
		rows, err := n.Store().GetMany(context.Background(), keys)
		if err != nil {
			w.trace.fail(CopiesRestored, "partition %d cannot be read on its owner %s: %v", i, owner.id, err)
			return
		}
		for j, k := range keys {
			if f := w.ledger.judge(k, rows[j]); f != nil {
				w.trace.fail(f.invariant, "%s on %s", f.detail, owner.id)
				return
			}
		}
	}
}

// cacheLease is the longest that a node serves a cached row without hearing from its owner.
const cacheLease = time.Second

// judgeCaches compares what requests read on each node with what the owners have. It leaves all
// rows in all caches, for the actions that follow.
func (w *world) judgeCaches() {
	keys := make([]store.Key, rows)
	for i := range keys {
		keys[i] = key(i + 1)
	}
	time.Sleep(cacheLease)
	for _, p := range w.peers {
		n, l := p.running()
		if n == nil {
			continue
		}
		cached, err := l.rows.GetMany(store.WithRequest(context.Background(), &store.Request{Brief: true}), idsOf(keys...))
		stored, failed := n.Store().GetMany(context.Background(), keys)
		for i := 0; i < len(keys) && err == nil && failed == nil; i++ {
			if got, want := describe(cached[i]), describe(stored[i]); got != want && (cached[i].Exists() || stored[i].Exists()) {
				w.trace.fail(CachesCurrent, "%s serves %s as %s, but its owners have %s", p.id, keys[i].Sort, got, want)
			}
		}
	}
}

func (w *world) owner(r ringView, id store.Partition) *peer {
	for _, p := range w.peers {
		if p.up() && r.Owns(p.id, id) {
			return p
		}
	}
	panic("simulation: a partition without an owner that runs")
}
