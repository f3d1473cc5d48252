package replica

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"
	"time"

	"grapevine/p2p"
	"grapevine/store"
)

// A node can be cut off for seconds before its failure detector says so, and its peers go on without it meanwhile. Its
// own calls show it sooner. See "Failed links and pauses" in DESIGN.md.

const (
	// contactTime is how long the last reply from any peer counts once a call has failed.
	contactTime = readAttempt / 2
	// contactGap is longer than the time between two rounds of anti-entropy, and shorter than watermarks wait for a node.
	contactGap = 1500 * time.Millisecond
	// contactPause is the time between two attempts to get a reply.
	contactPause = 100 * time.Millisecond
)

// contact is a transport that records whether any peer answers. Its times count from started.
type contact struct {
	p2p.Transport
	started  time.Time
	probing  chan struct{} // full while a write calls the members
	answered atomic.Int64  // the last call that got a reply
	missed   atomic.Int64  // the last that did not
	regained atomic.Int64  // the last reply after a contactGap
}

// Call implements p2p.Transport.
func (c *contact) Call(ctx context.Context, to p2p.NodeID, protocol string, request []byte) ([]byte, error) {
	reply, err := c.Transport.Call(ctx, to, protocol, request)
	now := int64(time.Since(c.started))
	switch _, isRefusal := errors.AsType[*p2p.RemoteError](err); {
	case err == nil || isRefusal:
		if c.isSilentFor(contactGap) {
			c.regained.Store(now)
		}
		c.answered.Store(now)
	case !errors.Is(err, context.Canceled):
		c.missed.Store(now)
	}
	return reply, err
}

// isSilentFor reports whether the last call has failed, and the last reply is older than d.
func (c *contact) isSilentFor(d time.Duration) bool {
	answered := c.answered.Load()
	return c.missed.Load() > answered && time.Since(c.started)-time.Duration(answered) > d
}

// Direct returns the transport for other calls that precede a write. Their failures show that this node may be cut off.
func (nw *network) Direct() p2p.Transport { return nw.contact }

// awaitContact holds a write back while this node may be alone, for as long as it would wait for its second copy.
func (wp *writePath) awaitContact(ctx context.Context, g goal) error {
	contact := wp.net.contact
	if wp.replicator.minCopies(g) < 2 || !contact.isSilentFor(contactTime) {
		return wp.replicator.refuseIfAlone(g)
	}
	ctx, cancel := context.WithTimeout(ctx, secondCopyWait)
	defer cancel()
	select {
	case contact.probing <- struct{}{}:
		wp.probe(ctx)
		<-contact.probing
	case <-ctx.Done():
	}
	if contact.isSilentFor(contactTime) {
		return store.ErrAlone
	}
	return wp.replicator.refuseIfAlone(g)
}

// probe calls the members that are believed alive, until any peer has replied or none is left.
func (wp *writePath) probe(ctx context.Context) {
	isOpen := func() bool { return wp.net.contact.isSilentFor(contactTime) && !wp.replicator.isAlone() }
	ctx, cancel := context.WithCancel(ctx)
	var calls sync.WaitGroup
	defer calls.Wait()
	defer cancel()
	for member := range wp.placement.Load().members {
		if member == wp.cfg.Self {
			continue
		}
		calls.Go(func() {
			for isOpen() && ctx.Err() == nil {
				if wp.net.alive(member) {
					_, _ = wp.antiEntropy.exchangeVectors(ctx, member, nil) // the transport records the result
				}
				if isOpen() {
					sleep(ctx, contactPause)
				}
			}
			cancel()
		})
	}
	for isOpen() && sleep(ctx, contactPause) {
	}
}

// inContactSince returns when this node was last paused, or may have been cut off.
func (wp *writePath) inContactSince() time.Time {
	wp.copies.checkPause()
	resumed := time.Duration(wp.copies.heartbeat.resumed.Load()) - resumeTime
	return wp.started.Add(max(resumed, time.Duration(wp.net.contact.regained.Load())))
}
