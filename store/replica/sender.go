package replica

import (
	"sync"
	"time"

	"golang.org/x/time/rate"

	"grapevine/p2p"
	"grapevine/store"
)

const (
	// maxQueuedBytes is the maximum size of a peer's queue. Batches that are dropped are pushed
	// later.
	maxQueuedBytes = 16 << 20
	// senderIdleTime is the minimum time that a sender is idle before it exits.
	senderIdleTime = time.Minute
	// avoidTime is how long background writes avoid a coordinator after a failure.
	avoidTime = 10 * time.Second
	// A node is busy once it has exceeded busyRate messages a second by more than busyBurst
	// messages.
	busyRate, busyBurst = 100, 32
	// linger is how long a busy node delays a copy of a client's write that the client does not
	// wait for. backgroundLinger is how long it delays anything else that no client waits for.
	linger, backgroundLinger = 20 * time.Millisecond, 50 * time.Millisecond
)

// senders send batches and acknowledgements. There is one for each peer, so that neither the
// applier nor another peer waits for a connection that takes seconds to fail.
type senders struct {
	pace *rate.Limiter // each message takes one token

	mu       sync.Mutex
	queues   map[p2p.NodeID]*sender
	failures map[p2p.NodeID]time.Time // when a message to each peer last failed
}

func newSenders() *senders {
	return &senders{
		pace:   rate.NewLimiter(busyRate, 2*busyBurst),
		queues: map[p2p.NodeID]*sender{}, failures: map[p2p.NodeID]time.Time{},
	}
}

// sender is the outgoing queue for one peer. When the first envelope is due, all are sent together.
type sender struct {
	urgent chan struct{} // signals an envelope that is due now
	timer  *time.Timer   // fires at due

	// Guarded by senders.mu.
	queue []envelope
	bytes int
	due   time.Time // zero if the timer is not running
}

type envelope struct {
	message  []byte
	delivery *delivery // nil for acknowledgements
}

// send queues an envelope, unless the queue is full. A busy node may delay it by up to patience.
// The caller must be a goroutine that Close waits for.
func (rep *replicator) send(to p2p.NodeID, e envelope, patience time.Duration) {
	rep.senders.mu.Lock()
	defer rep.senders.mu.Unlock()
	c := rep.senders.queues[to]
	if c == nil {
		c = &sender{urgent: make(chan struct{}, 1), timer: time.NewTimer(senderIdleTime)}
		c.timer.Stop()
		rep.senders.queues[to] = c
		rep.done.Go(func() { rep.runSender(to, c) })
	}
	if c.bytes < maxQueuedBytes {
		c.queue, c.bytes = append(c.queue, e), c.bytes+len(e.message)+envelopeBytes
	}
	switch now := time.Now(); {
	case patience == 0 || c.bytes >= bundleBytes || rep.senders.pace.TokensAt(now) > busyBurst:
		c.wake()
	case c.due.IsZero() || now.Add(patience).Before(c.due):
		c.due = now.Add(patience)
		c.timer.Reset(patience)
	}
}

// envelopeBytes is the memory that a queued envelope needs besides its message.
const envelopeBytes = 64

func (c *sender) wake() {
	select {
	case c.urgent <- struct{}{}:
	default:
	}
}

// requestFlush asks the other owners of a partition to send their delayed batches now. The request
// is an empty acknowledgement.
func (rep *replicator) requestFlush(p store.Partition) {
	rep.spawn(func() {
		for _, peer := range rep.placement.Load().sets[p].owners {
			if rep.net.alive(peer) {
				rep.send(peer, envelope{message: []byte{ackMark, ackCopy}}, 0)
			}
		}
	})
}

// flush sends a peer's delayed envelopes now.
func (c *senders) flush(peer p2p.NodeID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if to := c.queues[peer]; to != nil {
		to.wake()
	}
}

// take empties the queue of a sender.
func (c *senders) take(from *sender) []envelope {
	c.mu.Lock()
	defer c.mu.Unlock()
	queue := from.queue
	from.queue, from.bytes, from.due = nil, 0, time.Time{}
	from.timer.Stop()
	select {
	case <-from.urgent:
	default:
	}
	return queue
}

// runSender sends envelopes in order.
func (rep *replicator) runSender(to p2p.NodeID, c *sender) {
	rest := time.NewTicker(senderIdleTime)
	defer rest.Stop()
	for used := true; ; {
		select {
		case <-c.urgent:
		case <-c.timer.C:
		case <-rest.C:
			if !used && rep.senders.retire(to) {
				return
			}
			used = false
			continue
		case <-rep.ctx.Done():
			return
		}
		used = true
		for queue := rep.senders.take(c); len(queue) > 0; {
			bundle, n := encodeBundle(queue)
			rep.senders.pace.Allow()
			if err := rep.net.links.Send(rep.ctx, to, protoBundle, bundle); err != nil { // its batches will be pushed
				rep.log.Debug("a message was not sent", "peer", to.Short(), "error", err)
				rep.senders.failed(to, time.Now())
			}
			queue = queue[n:]
		}
	}
}

func (c *senders) retire(to p2p.NodeID) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if len(c.queues[to].queue) > 0 {
		return false
	}
	delete(c.queues, to)
	return true
}

// failedLately reports whether a message to a peer has failed within avoidTime.
func (c *senders) failedLately(peer p2p.NodeID, now time.Time) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	since, failed := c.failures[peer]
	return failed && now.Sub(since) < avoidTime
}

func (c *senders) failed(peer p2p.NodeID, now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.failures[peer] = now
}
