package replica

import (
	"context"
	"sync"
	"time"

	"grapevine/p2p"
)

// runPusher sends batches again to the peers that have not acknowledged them in time. It
// sleeps while nothing is pending.
func (s *Store) runPusher() {
	var pushes sync.WaitGroup
	defer pushes.Wait()
	for {
		select {
		case <-s.outbox.kick:
		case <-s.ctx.Done():
			return
		}
		for {
			late, again := s.outbox.overdue(time.Now(), s.alive)
			if again == 0 {
				break
			}
			s.pushAll(late, &pushes)
			if !sleep(s.ctx, again) {
				return
			}
		}
	}
}

// pushAll starts to send late deliveries, to each peer separately, so that one that does
// not answer delays no other. It skips peers to which an earlier push is still in
// progress.
func (s *Store) pushAll(late []*delivery, pushes *sync.WaitGroup) {
	owed := map[p2p.NodeID][]*delivery{}
	for _, d := range late {
		for _, peer := range d.outstanding(s.alive) {
			owed[peer] = append(owed[peer], d)
		}
	}
	for peer, deliveries := range owed {
		if s.outbox.beginPush(peer) {
			pushes.Go(func() {
				defer s.outbox.endPush(peer)
				s.pushTo(peer, deliveries)
			})
		}
	}
}

func (s *Store) pushTo(peer p2p.NodeID, deliveries []*delivery) {
	group, ctx := groupWithLimit(s.ctx, pushers)
	for _, d := range deliveries {
		if ctx.Err() != nil {
			break // a push has failed; the next round tries again
		}
		group.Go(func() error { return s.push(ctx, d, peer) })
	}
	if err := group.Wait(); err != nil {
		s.senders.failed(peer, time.Now())
		s.log.Debug("push failed", "peer", peer.Short(), "error", err)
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

func (s *Store) push(ctx context.Context, d *delivery, peer p2p.NodeID) error {
	if d.hasAck(peer) {
		return nil
	}
	ctx, cancel := context.WithTimeout(ctx, maxAckTimeout)
	defer cancel()
	s.metrics.pushed.Inc()
	began := time.Now()
	reply, err := s.links.Call(ctx, peer, protoPush, d.message)
	if err != nil {
		return localError(err)
	}
	lags := len(reply) != 1 || reply[0] != ackCopy
	s.outbox.acked(d.batch.number, peer, lags, began, time.Now(), s.alive)
	return nil
}
