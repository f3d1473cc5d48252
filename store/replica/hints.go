package replica

import (
	"context"
	"errors"
	"slices"
	"time"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/ring"
)

// maxHints is the maximum size, in bytes, of the writes that a node keeps for unreachable owners.
const maxHints = 256 << 20

// asHint accepts a write to a partition whose owners are all unreachable: a hint. Its
// rows are stored as a copy that does not count. Anti-entropy transfers them to the
// owners when these return, and the copy is dropped once all owners have them.
//
// A hint holder cannot wait for the session's writes on other nodes, so it refuses a write
// that depends on them.
func (wp *writePath) asHint(
	ctx context.Context, p store.Partition, w store.Write, size int, d wire.Demand, g goal, until time.Time,
) (store.Receipt, error) {
	if wp.copies.hintBytes()+int64(size) > maxHints {
		return store.Receipt{}, store.ErrUnavailable
	}
	needs, err := d.Vector()
	if err != nil {
		return store.Receipt{}, err
	}
	if err := wp.awaitProof(ctx, p); err != nil {
		return store.Receipt{}, err
	}
	local, earlier := newLocalWrite(p, w, size), wp.partitions[p].unconfirmedDots()
	local.asHint, local.lacksSession, local.until = true, !wp.reads.hasSessionWrites(p, needs), until
	if err := wp.applier.submit(ctx, local); err != nil {
		return store.Receipt{}, err
	}
	<-local.done
	if local.err != nil && !errors.Is(local.err, store.ErrExists) {
		return store.Receipt{}, local.err
	}
	wp.metrics.hints.Inc()
	return wp.acknowledge(ctx, local, earlier, g)
}

// hintHolder is a node that was asked to hold a delivery.
type hintHolder struct {
	state holderState
	since time.Time // when it was asked
}

type holderState uint8

const (
	asked holderState = iota
	holding
	refused
)

const (
	// maxSlowHolders is how many hint holders may be late before no further one is asked. This node's own link is then
	// the likely cause, and more copies would only fill it.
	maxSlowHolders = 3
	// holdAttempts is how often a node is asked. It refuses while it drops an earlier hint of the partition.
	holdAttempts = 3
)

// gather asks further nodes to hold a delivery, if those that have it or may be expected to answer soon are fewer than
// wanted. It returns the copies, and a channel that is closed when they may have changed.
func (rep *replicator) gather(d *delivery, wanted int, patience time.Duration) (tally, <-chan struct{}) {
	d.mu.Lock()
	t, progress := d.tally(rep.net.alive, patience), d.progress
	d.mu.Unlock()
	if t.disks+t.prompt >= wanted {
		return t, progress
	}
	able := rep.possibleHolders(d.set)
	var chosen []p2p.NodeID
	defer func() {
		for _, peer := range chosen {
			rep.spawn(func() { rep.askToHold(d, peer) })
		}
	}()
	d.mu.Lock()
	defer d.mu.Unlock()
	t = d.tally(rep.net.alive, patience) // another write of the delivery may have asked meanwhile
	for _, peer := range able {
		if t.disks+t.prompt >= wanted || t.open-t.prompt >= len(d.set.peers)+maxSlowHolders {
			break
		}
		if _, before := d.hintHolders[peer]; before {
			continue
		}
		if d.hintHolders == nil {
			d.hintHolders = map[p2p.NodeID]hintHolder{}
		}
		d.hintHolders[peer], chosen = hintHolder{asked, time.Now()}, append(chosen, peer)
		t.open++
		t.prompt++
	}
	return t, d.progress
}

// possibleHolders returns the reachable members outside an owner set, the best first. Those that are joining or
// leaving come last.
func (rep *replicator) possibleHolders(set *ownerSet) []p2p.NodeID {
	var active, others []p2p.NodeID
	for _, m := range rep.placement.Load().ring.View().Members() {
		switch {
		case m.State == ring.Gone || m.Node == rep.cfg.Self || slices.Contains(set.peers, m.Node):
		case !rep.net.alive(m.Node):
		case m.State == ring.Active:
			active = append(active, m.Node)
		default:
			others = append(others, m.Node)
		}
	}
	return append(rep.net.ordered(OpWrite, active), others...)
}

// askToHold asks one node to hold a delivery.
func (rep *replicator) askToHold(d *delivery, peer p2p.NodeID) {
	state := holding
	if err := rep.hold(d, peer); err != nil {
		state = refused
		rep.log.Debug("a peer did not store a hint", "peer", peer.Short(), "error", err)
	} else {
		rep.copied(d)
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.hintHolders[peer] = hintHolder{state: state}
	d.wake()
}

func (rep *replicator) hold(d *delivery, peer p2p.NodeID) error {
	ctx, cancel := context.WithTimeout(rep.ctx, secondCopyWait)
	defer cancel()
	select {
	case <-d.sealed:
	case <-ctx.Done():
		return ctx.Err()
	}
	for attempt := 1; ; attempt++ {
		_, err := rep.net.links.Call(ctx, peer, protoHold, d.message)
		isFinal := err == nil || attempt == holdAttempts || errors.Is(localError(err), store.ErrNoSpace)
		if isFinal || !sleep(ctx, recountEvery) {
			return err
		}
	}
}
