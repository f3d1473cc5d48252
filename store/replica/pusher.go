package replica

import (
	"context"
	"errors"
	"sync"
	"time"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

// runPusher sends batches again to the peers that have not acknowledged them in time. It
// sleeps while nothing is pending.
func (rep *replicator) runPusher() {
	var pushes sync.WaitGroup
	defer pushes.Wait()
	for {
		select {
		case <-rep.outbox.kick:
		case <-rep.ctx.Done():
			return
		}
		for {
			late, again := rep.outbox.overdue(time.Now(), rep.net.alive)
			if again == 0 {
				break
			}
			rep.pushAll(late, &pushes)
			if !sleep(rep.ctx, again) {
				return
			}
		}
	}
}

// pushAll starts to send late deliveries, to each peer separately, so that one that does
// not answer delays no other. It skips peers to which an earlier push is still in
// progress.
func (rep *replicator) pushAll(late []*delivery, pushes *sync.WaitGroup) {
	owed := map[p2p.NodeID][]*delivery{}
	for _, d := range late {
		for _, peer := range d.outstanding(rep.net.alive) {
			owed[peer] = append(owed[peer], d)
		}
	}
	for peer, deliveries := range owed {
		if rep.outbox.beginPush(peer) {
			pushes.Go(func() {
				defer rep.outbox.endPush(peer)
				rep.pushTo(peer, deliveries)
			})
		}
	}
}

// pushTo leaves the deliveries that the peer has refused before until last, since a failure ends the round.
func (rep *replicator) pushTo(peer p2p.NodeID, deliveries []*delivery) {
	var others, refused []*delivery
	for _, d := range deliveries {
		if d.wasRefusedBy(peer) {
			refused = append(refused, d)
		} else {
			others = append(others, d)
		}
	}
	err := rep.pushEach(peer, others)
	if err == nil {
		err = rep.pushEach(peer, refused)
	}
	if err != nil {
		rep.senders.failed(peer, time.Now())
		rep.log.Debug("push failed", "peer", peer.Short(), "error", err)
	}
}

func (rep *replicator) pushEach(peer p2p.NodeID, deliveries []*delivery) error {
	group, ctx := groupWithLimit(rep.ctx, pushers)
	for _, d := range deliveries {
		if ctx.Err() != nil {
			break // a push has failed; the next round tries again
		}
		group.Go(func() error { return rep.push(ctx, d, peer) })
	}
	return group.Wait()
}

// beginPush marks a peer as being pushed to. It returns false if it already is.
func (o *outbox) beginPush(peer p2p.NodeID) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.pushing[peer] {
		return false
	}
	o.pushing[peer] = true
	return true
}

func (o *outbox) endPush(peer p2p.NodeID) {
	o.mu.Lock()
	defer o.mu.Unlock()
	delete(o.pushing, peer)
}

func (rep *replicator) push(ctx context.Context, d *delivery, peer p2p.NodeID) error {
	if d.hasAck(peer) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, maxAckTimeout)
	defer cancel()
	rep.metrics.pushed.Inc()
	began := time.Now()
	reply, err := rep.net.links.Call(ctx, peer, protoPush, d.message)
	err = localError(err)
	if isRefusal(err) && !d.wasRefusedBy(peer) {
		err = rep.standInFor(peer, d)
		d.refused(peer)
		return err // without the refusal, so the round goes on: the peer may take other batches
	}
	if err != nil {
		return err
	}
	lags := len(reply) != 1 || reply[0] != ackCopy
	return rep.acked(d.batch.number, peer, lags, began, time.Now())
}

// isRefusal reports whether a peer has answered that it cannot store a batch: it does not own a partition any more, or
// not yet, or its disk is full. It must then catch up before it serves those rows.
func isRefusal(err error) bool {
	return errors.Is(err, wire.ErrNotServing) || errors.Is(err, store.ErrNoSpace)
}
