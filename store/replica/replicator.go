package replica

import (
	"context"
	"encoding/binary"
	"time"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/watermark"
)

// replicator sends the writes that this node has coordinated to the other owners, and counts their copies.
type replicator struct {
	*base
	net *network

	outbox    *outbox        // set by Open, once the clock is loaded
	throttled chan *delivery // wait for the window
	senders   *senders
}

func newReplicator(b *base, net *network) *replicator {
	return &replicator{base: b, net: net, throttled: make(chan *delivery, 16), senders: newSenders()}
}

// replicate passes the writes that this node coordinated to the senders, as one batch per owner set,
// or to runThrottled if they have to wait. It sets their deliveries before the writers are
// notified that they are durable.
func (rep *replicator) replicate(group []work, span *watermark.Span) {
	place := rep.placement.Load()
	var fresh []*delivery
	for _, w := range group {
		l, ok := w.(*localWrite)
		if !ok || l.err != nil || len(l.delta.rows) == 0 {
			continue
		}
		set := place.sets[l.partition]
		if len(set.peers) == 0 {
			continue
		}
		d, isNew := rep.outbox.add(set, l, rep.newBatch)
		l.delivery = d
		if isNew {
			d.span, fresh = span.Share(), append(fresh, d)
		}
	}
	for _, d := range fresh {
		if rep.outbox.hasRoom() {
			rep.dispatch(d)
			continue
		}
		select {
		case rep.throttled <- d:
		case <-rep.ctx.Done():
			return
		}
	}
}

func (rep *replicator) newBatch() batch {
	return batch{coordinator: rep.cfg.Self, ring: rep.placement.Load().ring.Digest()}
}

// resend sends writes of a partition once more, as one batch. It returns nil if this node is the only owner.
func (rep *replicator) resend(p store.Partition, deltas []delta) *delivery {
	set := rep.placement.Load().sets[p]
	if len(set.peers) == 0 {
		return nil
	}
	d := rep.outbox.addWhole(set, rep.newBatch(), deltas)
	rep.spawn(func() { rep.dispatch(d) })
	return d
}

// copied records that another disk has a sealed delivery. That must precede the replies to its writes.
func (rep *replicator) copied(d *delivery) {
	for _, w := range d.writes {
		rep.partitions[w.Partition].copied(w.Dot)
	}
}

// runThrottled sends deliveries in order, within the window.
func (rep *replicator) runThrottled() {
	for {
		select {
		case d := <-rep.throttled:
			rep.outbox.waitWindow(rep.ctx)
			rep.dispatch(d)
		case <-rep.ctx.Done():
			return
		}
	}
}

// dispatch seals a delivery and sends it to the reachable owners. The others catch up by anti-entropy.
func (rep *replicator) dispatch(d *delivery) {
	rep.outbox.seal(d, time.Now())
	rep.metrics.published.Add(float64(len(d.message)))
	fastest := d.set.fastest.Load()
	for _, peer := range d.set.peers {
		var patience time.Duration
		switch {
		case !rep.net.alive(peer):
			continue
		case d.urgency == background:
			patience = backgroundLinger
		case d.urgency == onePeer && fastest != nil && peer != *fastest && rep.reliesOn(*fastest):
			patience = linger
		}
		rep.send(peer, envelope{d.message, d}, patience)
	}
}

// reliesOn reports whether a peer is likely to acknowledge a write first again, so that the other copies can wait.
func (rep *replicator) reliesOn(fastest p2p.NodeID) bool {
	return !rep.outbox.isSlow(fastest) && rep.net.alive(fastest)
}

// handleAck processes a message with the kind of the acknowledgements and the numbers of
// the batches. One without numbers is from requestFlush.
func (rep *replicator) handleAck(_ context.Context, from p2p.NodeID, message []byte) ([]byte, error) {
	if len(message)%8 != 1 || message[0] > ackLagging {
		return nil, rep.net.malformed(from, wire.ErrMalformed)
	}
	now, lags := time.Now(), message[0] == ackLagging
	if len(message) == 1 {
		rep.senders.flush(from)
	}
	for message = message[1:]; len(message) > 0; message = message[8:] {
		if err := rep.acked(binary.BigEndian.Uint64(message), from, lags, time.Time{}, now); err != nil {
			return nil, err
		}
	}
	return nil, nil
}

// acked records a peer's acknowledgement. A peer that lags has the copy, but serves nothing from it yet.
//
// If the peer answers a push, pushed is when that began. The wait before it must not count as
// latency, or every lost message would lengthen the timeout for the next one.
func (rep *replicator) acked(number uint64, from p2p.NodeID, lags bool, pushed, now time.Time) error {
	d := rep.outbox.noteLatency(number, pushed, now)
	if d == nil {
		return nil
	}
	if lags { // it has the batch, but derives nothing from it yet
		if err := rep.standInFor(from, d); err != nil {
			return err
		}
	}
	rep.copied(d)
	rep.outbox.acked(d, from, lags, now, rep.net.alive)
	return nil
}

// standInFor has this node's fan-out take on the partitions of a delivery that a peer leads. That must happen before
// the watermarks can pass the delivery.
func (rep *replicator) standInFor(peer p2p.NodeID, d *delivery) error {
	b, err := decodeBatch(d.message, rep.partitionOf)
	if err != nil {
		return err
	}
	for _, delta := range b.deltas {
		if rep.net.isLeader(peer, delta.partition) {
			rep.cfg.StandIn(delta.partition)
		}
	}
	return nil
}
