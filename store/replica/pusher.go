package replica

import (
	"context"
	"sync"
	"time"

	"grapevine/p2p"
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

func (rep *replicator) pushTo(peer p2p.NodeID, deliveries []*delivery) {
	group, ctx := groupWithLimit(rep.ctx, pushers)
	for _, d := range deliveries {
		if ctx.Err() != nil {
			break // a push has failed; the next round tries again
		}
		group.Go(func() error { return rep.push(ctx, d, peer) })
	}
	if err := group.Wait(); err != nil {
		rep.senders.failed(peer, time.Now())
		rep.log.Debug("push failed", "peer", peer.Short(), "error", err)
	}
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
	if err != nil {
		return localError(err)
	}
	lags := len(reply) != 1 || reply[0] != ackCopy
	rep.outbox.acked(d.batch.number, peer, lags, began, time.Now(), rep.net.alive)
	return nil
}
