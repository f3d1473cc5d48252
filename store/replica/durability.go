package replica

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"time"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/replica/internal/wire"
)

// defaultCopies is W: the durable copies that a write waits for if its client requests no number.
const defaultCopies = 2

// How long a write waits for copies other than the coordinator's. Those that are missing then are still delivered.
const (
	secondCopyWait = 8 * time.Second // for the one that confirms it, which a slow link may delay
	durableWait    = 3 * time.Second // for the others
	// replyTime is the part of a caller's time that is left for the reply, so that the caller learns the outcome.
	replyTime = 500 * time.Millisecond
)

// goal says which copies a write waits for.
type goal struct {
	durability int  // as in store.Request
	takesOne   bool // the client or the operator accepts one copy, even if another may come
}

// goalOf returns the goal of a context's request.
func (rep *replicator) goalOf(ctx context.Context) goal {
	if r := store.RequestOf(ctx); r != nil {
		return rep.goalFor(r.Durability)
	}
	return rep.goalFor(store.Default)
}

func (rep *replicator) goalFor(durability int) goal {
	takesOne := durability == 1 || rep.cfg.MinCopies() == 1 || fault.ConfirmOneCopy.IsOn()
	return goal{durability: durability, takesOne: takesOne}
}

// wantedCopies returns how many copies a write waits for.
func (rep *replicator) wantedCopies(g goal) int {
	copies := rep.placement.Load().ring.Copies()
	switch g.durability {
	case store.Default:
		return min(defaultCopies, copies)
	case store.All:
		return copies
	default:
		return g.durability
	}
}

// minCopies returns how many copies confirm a write that requests no number.
func (rep *replicator) minCopies(g goal) int {
	if g.takesOne || rep.placement.Load().isSmall {
		return 1
	}
	return defaultCopies
}

// leastCopies returns how many copies confirm a write.
func (rep *replicator) leastCopies(g goal) int {
	if g.durability == store.Default {
		return rep.minCopies(g)
	}
	return rep.wantedCopies(g)
}

// Confirms reports whether a number of durable copies confirms a write of a context's request. isOpen is as for judge.
func (wp *writePath) Confirms(ctx context.Context, copies int, isOpen bool) bool {
	return wp.placement.Load() != nil && wp.replicator.judge(wp.replicator.goalOf(ctx), copies, isOpen) == nil
}

// CheckWritable returns store.ErrAlone if a write of a context's request needs a second storage node, and this node
// knows that it reaches none.
func (wp *writePath) CheckWritable(ctx context.Context) error {
	if wp.placement.Load() == nil {
		return store.ErrUnavailable
	}
	return wp.replicator.refuseIfAlone(wp.replicator.goalOf(ctx))
}

func (rep *replicator) refuseIfAlone(g goal) error {
	if rep.minCopies(g) > 1 && rep.isAlone() {
		return store.ErrAlone
	}
	return nil
}

// isAlone reports whether fewer than two members of the ring are reachable, including this node.
func (rep *replicator) isAlone() bool {
	reached := 0
	for member := range rep.placement.Load().members {
		if reached += one(rep.net.alive(member)); reached == 2 {
			return false
		}
	}
	return true
}

// judge returns store.ErrDurability unless a number of copies confirms a write. isOpen says that a reachable node
// may still store one: a small ring confirms with one copy only if there is no other.
func (rep *replicator) judge(g goal, copies int, isOpen bool) error {
	awaitsSecond := isOpen && !g.takesOne && copies < min(rep.wantedCopies(g), defaultCopies)
	switch {
	case copies < rep.minCopies(g) || awaitsSecond:
		return store.ErrOneCopy
	case copies < rep.leastCopies(g):
		return store.ErrDurability
	}
	return nil
}

// judgeReceipt returns the result of a write for the goal of its request. The coordinator may have waited for all
// owners instead, or may have a lower minimum.
func (rep *replicator) judgeReceipt(g goal, receipt store.Receipt, err error) error {
	isFound := errors.Is(err, store.ErrExists)
	switch {
	case errors.Is(err, store.ErrOneCopy):
		return err
	case errors.Is(err, store.ErrDurability), err == nil && !receipt.Dot.IsZero():
		if g.durability == store.All {
			return err // the copies may include a hint
		}
		return rep.judge(g, receipt.Copies, false)
	case errors.Is(err, wire.ErrUnconfirmed), isFound && receipt.Copies < rep.minCopies(g):
		return errUnconfirmed
	}
	return err
}

// tally is the state of a delivery's copies.
type tally struct {
	disks      int // that have it, including this node's
	owners     int // this node, and the owners that have it and are caught up
	openOwners int // reachable owners that may still store it
	open       int // those, future owners and hint holders
	prompt     int // the open ones that were sent it only recently
}

// tally counts the copies. The caller holds mu.
func (d *delivery) tally(alive func(p2p.NodeID) bool, patience time.Duration) tally {
	t, age := tally{disks: 1, owners: 1}, time.Since(d.began)
	for _, peer := range d.set.peers {
		isOwner := slices.Contains(d.set.owners, peer)
		isCaughtUp, acked := d.acked[peer]
		hasRefused := slices.Contains(d.refusers, peer)
		switch {
		case acked:
			t.disks++
			t.owners += one(isOwner && isCaughtUp)
		case alive(peer) && (!hasRefused || age < maxAckTimeout): // it may soon have this node's ring
			t.open++
			t.openOwners += one(isOwner)
			t.prompt += one(!hasRefused && age < patience)
		}
	}
	for peer, h := range d.hintHolders {
		switch {
		case h.state == holding:
			t.disks++
		case h.state == asked && alive(peer):
			t.open++
			t.prompt += one(time.Since(h.since) < patience)
		}
	}
	return t
}

// recountEvery is how often a write that waits for long looks for further hint holders.
const recountEvery = 100 * time.Millisecond

// waitCopies waits until a write has the durable copies of its goal, or cannot get them in time. Any disk counts, but
// an owner that is caught up is worth a short wait, since only such a copy is read if this node fails.
func (rep *replicator) waitCopies(ctx context.Context, r store.Receipt, d *delivery, g goal) (store.Receipt, error) {
	if d == nil { // this node is the only owner
		return r, rep.judge(g, r.Copies, false)
	}
	wanted, toAll := rep.wantedCopies(g), g.durability == store.All
	second, disks := min(wanted, defaultCopies), wanted
	if toAll {
		disks = second
	}
	patience := rep.outbox.patience()
	for {
		t, progress := rep.gather(d, disks, patience)
		if r.Copies = t.disks; toAll {
			r.Copies = max(t.owners, min(t.disks, second))
		}
		waited, limit := time.Since(d.began), durableWait
		if t.disks < second && !g.takesOne {
			limit = secondCopyWait
		}
		if deadline, ok := ctx.Deadline(); ok && deadline.Sub(d.began) > 2*replyTime {
			limit = min(limit, deadline.Sub(d.began)-replyTime)
		}
		awaitsOwner := t.owners < wanted && t.openOwners > 0 && (toAll || waited < patience)
		if t.disks >= disks && !awaitsOwner || t.open == 0 || waited >= limit || ctx.Err() != nil {
			err := rep.judge(g, r.Copies, t.open > 0)
			if toAll && t.owners < wanted {
				err = cmp.Or(err, store.ErrDurability)
			}
			return r, err
		}
		if d.wakesSoon() {
			<-progress
			continue
		}
		select {
		case <-progress:
		case <-time.After(min(recountEvery, limit-waited)):
		case <-ctx.Done():
		}
	}
}
