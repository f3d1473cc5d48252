package replica

import (
	"context"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"grapevine/p2p"
	"grapevine/store"
)

const (
	// courierQueue bounds the messages that wait for a peer. What is dropped is pushed later.
	courierQueue = 128
	// courierRest is how long a courier has nothing to send, at least, before it ends.
	courierRest = time.Minute
	// detourTime is how long batches for a peer go by gossip after a failure, at least.
	detourTime = 10 * time.Second
	// A courier is busy once it has had more than busyRate messages a second, by busyBurst of them.
	busyRate, busyBurst = 200, 16
	// linger is how long it then holds back batches for which nobody waits.
	linger = 20 * time.Millisecond
)

// couriers send batches and acknowledgements, each to one peer, so that neither the applier nor
// another peer waits for a connection that takes seconds to fail.
type couriers struct {
	mu      sync.Mutex
	queues  map[p2p.NodeID]*courier
	detours map[p2p.NodeID]time.Time // since when
}

type courier struct {
	queue  chan envelope
	urgent chan struct{} // signals a message that must not linger
	pace   *rate.Limiter
}

type envelope struct {
	message []byte
	of      *ownerSet // of a batch; nil for acknowledgements
	spare   bool      // no write waits for this copy, unless another fails
	busy    bool      // it came to a busy courier
}

// send queues a message, unless too many wait. Close must be waiting for the caller.
func (s *Store) send(to p2p.NodeID, l envelope) {
	s.couriers.mu.Lock()
	defer s.couriers.mu.Unlock()
	c := s.couriers.queues[to]
	if c == nil {
		c = &courier{make(chan envelope, courierQueue), make(chan struct{}, 1), rate.NewLimiter(busyRate, busyBurst)}
		s.couriers.queues[to] = c
		s.done.Go(func() { s.runCourier(to, c) })
	}
	l.busy = !c.pace.Allow()
	select {
	case c.queue <- l:
	default:
	}
	if !l.spare || len(c.queue) > courierQueue/2 {
		c.urge()
	}
}

func (c *courier) urge() {
	select {
	case c.urgent <- struct{}{}:
	default:
	}
}

// requestFlush asks the other owners of a partition for the batches that they hold back, with an
// acknowledgement of none. It gives way to the messages of writes.
func (s *Store) requestFlush(p store.Partition) {
	s.spawn(func() {
		for _, peer := range s.placement.Load().sets[p].owners {
			if c := s.couriers.of(peer); s.alive(peer) && (c == nil || len(c.queue) < courierQueue/4) {
				s.send(peer, envelope{message: []byte{ackMark, ackCopy}})
			}
		}
	})
}

// of returns the courier to a peer, or nil.
func (c *couriers) of(peer p2p.NodeID) *courier {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.queues[peer]
}

// runCourier sends messages in order. Spare ones that come in quick succession leave together, or
// with the next urgent one, so that the peer takes one packet and one sync for them.
func (s *Store) runCourier(to p2p.NodeID, c *courier) {
	rest := time.NewTicker(courierRest)
	defer rest.Stop()
	for busy := true; ; {
		select {
		case l := <-c.queue:
			busy = true
			if l.spare && l.busy {
				c.linger(s.ctx)
			}
			select {
			case <-c.urgent:
			default:
			}
			s.carry(to, l)
			for range len(c.queue) {
				s.carry(to, <-c.queue)
			}
		case <-rest.C:
			if !busy && s.couriers.retire(to) {
				return
			}
			busy = false
		case <-s.ctx.Done():
			return
		}
	}
}

func (c *courier) linger(ctx context.Context) {
	select {
	case <-time.After(linger):
	case <-c.urgent:
	case <-ctx.Done():
	}
}

// carry sends a message. If that has failed, it uses the protocols that all builds speak.
func (s *Store) carry(to p2p.NodeID, l envelope) {
	switch {
	case !s.couriers.avoid(to) && s.sent(to, protoMessage, l.message):
	case l.of == nil:
		s.sent(to, protoAck, l.message[1:])
	default:
		s.gossip(l.of, s.plain(l.message))
	}
}

func (s *Store) sent(to p2p.NodeID, protocol string, message []byte) bool {
	err := s.cfg.Transport.Send(s.ctx, to, protocol, message)
	if err != nil {
		s.log.Debug("a message was not sent", "protocol", protocol, "peer", to.Short(), "error", err)
		s.couriers.failed(to, time.Now())
	}
	return err == nil
}

func (c *couriers) retire(to p2p.NodeID) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.queues[to].queue) > 0 {
		return false
	}
	delete(c.queues, to)
	return true
}

// direct reports whether batches go to each of their other owners. If one of them is hard to reach,
// or runs a build that takes no messages, they go by gossip, which costs more and finds a way around.
func (s *Store) direct(set *ownerSet) bool {
	return !slices.ContainsFunc(set.peers, func(peer p2p.NodeID) bool { return s.couriers.avoid(peer) || !s.alive(peer) })
}

// spread seals a delivery and sends it. Only gossip may have to wait.
func (s *Store) spread(d *delivery, direct bool) {
	version := byte(plainBatch)
	if direct {
		version = packedBatch
	}
	s.outbox.seal(d, version, time.Now())
	s.metrics.published.Add(float64(len(d.message)))
	if !direct {
		s.gossip(d.topic, d.message)
		return
	}
	quickest := d.topic.quickest.Load()
	for _, peer := range d.topic.peers {
		s.send(peer, envelope{message: d.message, of: d.topic, spare: !d.forAll && quickest != nil && peer != *quickest})
	}
}

func (s *Store) gossip(set *ownerSet, message []byte) {
	if err := s.topics.publish(s.ctx, set, message); err != nil && s.ctx.Err() == nil {
		s.log.Debug("publish failed; the batch will be pushed", "error", err)
	}
}

func (c *couriers) avoid(peer p2p.NodeID) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	_, avoided := c.detours[peer]
	return avoided
}

func (c *couriers) failed(peer p2p.NodeID, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.detours[peer] = now
}

// heard notes that a peer has reached this node.
func (c *couriers) heard(peer p2p.NodeID, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if since, avoided := c.detours[peer]; avoided && now.Sub(since) >= detourTime {
		delete(c.detours, peer)
	}
}
