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
	ctx context.Context, p store.Partition, w store.Write, size int, d wire.Demand, durability int, until time.Time,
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
	local := newLocalWrite(p, w, size)
	local.asHint, local.lacksSession, local.until = true, !wp.reads.hasSessionWrites(p, needs), until
	if err := wp.applier.submit(ctx, local); err != nil {
		return store.Receipt{}, err
	}
	<-local.done
	if local.err != nil && !errors.Is(local.err, store.ErrExists) {
		return store.Receipt{}, local.err
	}
	wp.metrics.hints.Inc()
	receipt := store.Receipt{Partition: p, Dot: local.delta.dot, Copies: 1}
	if local.err != nil || len(local.delta.rows) == 0 {
		return receipt, local.err
	}
	return wp.replicator.waitCopies(ctx, receipt, local.delivery, durability)
}

// holderState is the state of a request to hold a delivery.
type holderState uint8

const (
	asked holderState = iota
	holding
	refused
)

// requestHintHolders asks more nodes to hold a delivery while owners are unreachable, so that a
// write gets the requested number of copies. It reports whether it asked any new node.
func (rep *replicator) requestHintHolders(d *delivery, missing int) bool {
	chosen := rep.chooseHintHolders(d, missing)
	for _, peer := range chosen {
		rep.spawn(func() { rep.askToHold(d, peer) })
	}
	return len(chosen) > 0
}

func (rep *replicator) chooseHintHolders(d *delivery, missing int) []p2p.NodeID {
	var able []p2p.NodeID
	for _, m := range rep.placement.Load().ring.View().Members() {
		isActivePeer := m.State == ring.Active && m.Node != rep.cfg.Self
		if isActivePeer && rep.net.alive(m.Node) && !slices.Contains(d.set.peers, m.Node) {
			able = append(able, m.Node)
		}
	}
	able = rep.net.ordered(OpWrite, able)
	d.mu.Lock()
	defer d.mu.Unlock()
	var chosen []p2p.NodeID
	for _, peer := range able {
		if _, before := d.hintHolders[peer]; before || len(chosen) == missing {
			continue
		}
		if d.hintHolders == nil {
			d.hintHolders = map[p2p.NodeID]holderState{}
		}
		d.hintHolders[peer] = asked
		chosen = append(chosen, peer)
	}
	return chosen
}

// askToHold asks one node to hold a delivery. If the node does not, the write is
// acknowledged with fewer copies.
func (rep *replicator) askToHold(d *delivery, peer p2p.NodeID) {
	ctx, cancel := context.WithTimeout(rep.ctx, maxAckTimeout)
	defer cancel()
	err := context.DeadlineExceeded
	select {
	case <-d.sealed:
		_, err = rep.net.links.Call(ctx, peer, protoHold, d.message)
	case <-ctx.Done():
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if err == nil {
		d.hintHolders[peer] = holding
	} else {
		d.hintHolders[peer] = refused
		rep.log.Debug("a peer did not store a hint", "peer", peer.Short(), "error", err)
	}
	d.wake()
}
