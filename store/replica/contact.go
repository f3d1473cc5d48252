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
	// contactTime is how long after the last reply from any peer a failed call puts this node's contact in doubt.
	contactTime = readAttempt / 2
	// contactPause is the time between two attempts to end that doubt.
	contactPause = 100 * time.Millisecond
)

// contact records whether any peer answers. Its times count from the start of the node.
type contact struct {
	answered atomic.Int64 // the last call that got a reply
	missed   atomic.Int64 // the last that did not
	regained atomic.Int64 // the last reply that ended a doubt
}

func (c *contact) isInDoubt() bool { return c.missed.Load()-c.answered.Load() > int64(contactTime) }

// note records the result of a call.
func (c *contact) note(err error, now time.Duration) {
	switch _, isRefusal := errors.AsType[*p2p.RemoteError](err); {
	case err == nil || isRefusal:
		if c.isInDoubt() {
			c.regained.Store(int64(now))
		}
		c.answered.Store(int64(now))
	case errors.Is(err, p2p.ErrUnreachable) || errors.Is(err, context.DeadlineExceeded):
		c.missed.Store(int64(now))
	}
}

// awaitContact holds a write back while this node may be alone, for as long as it would wait for its second copy.
func (wp *writePath) awaitContact(ctx context.Context, g goal) error {
	for began := time.Now(); ; {
		if err := wp.replicator.refuseIfAlone(g); err != nil {
			return err
		}
		switch {
		case !wp.net.contact.isInDoubt() || wp.replicator.minCopies(g) < 2 || wp.reachesAnother(ctx):
			return nil
		case time.Since(began) >= secondCopyWait || !sleep(ctx, contactPause):
			return store.ErrAlone
		}
	}
}

// reachesAnother calls all members that are believed alive, until the first has answered.
func (wp *writePath) reachesAnother(ctx context.Context) bool {
	ctx, cancel := context.WithTimeout(ctx, readAttempt)
	defer cancel()
	var calls sync.WaitGroup
	for member := range wp.placement.Load().members {
		if member != wp.cfg.Self && wp.net.alive(member) {
			calls.Go(func() {
				if _, _ = wp.antiEntropy.exchangeVectors(ctx, member, nil); !wp.net.contact.isInDoubt() {
					cancel()
				}
			})
		}
	}
	calls.Wait()
	return !wp.net.contact.isInDoubt()
}

// inContactSince returns when this node was last paused, or in doubt whether it reaches any peer.
func (wp *writePath) inContactSince() time.Time {
	wp.copies.checkPause()
	resumed := time.Duration(wp.copies.heartbeat.resumed.Load()) - resumeTime
	return wp.started.Add(max(resumed, time.Duration(wp.net.contact.regained.Load())))
}
