package node

import (
	"context"
	"sync"
	"time"

	"grapevine/node/ops/operator"
	"grapevine/p2p"
)

const (
	// clockTTL is how long a node's clock offset is cached.
	clockTTL = 10 * time.Second
	// clockTimeout is the timeout for reading the clock of a node, which may be down.
	clockTimeout = 500 * time.Millisecond
)

// clocks caches how far the clocks of other nodes are ahead of this node's.
type clocks struct {
	transport p2p.Transport
	now       func() time.Time

	mu    sync.Mutex
	known map[p2p.NodeID]*clock // only owners, so at most one entry per ring member
}

type clock struct {
	// reading is a lock for the other fields. It is held while the node is queried, so that
	// concurrent callers wait for the result.
	reading chan struct{}
	asked   time.Time // by the monotonic clock
	ahead   time.Duration
}

// ahead returns how far a node's clock is ahead. If the node does not respond, it returns the last
// known offset, initially 0.
func (c *clocks) ahead(ctx context.Context, id p2p.NodeID) time.Duration {
	if id == c.transport.Self() {
		return 0
	}
	c.mu.Lock()
	k := c.known[id]
	if k == nil {
		k = &clock{reading: make(chan struct{}, 1)}
		c.known[id] = k
	}
	c.mu.Unlock()
	k.reading <- struct{}{}
	defer func() { <-k.reading }()
	if k.asked.IsZero() || time.Since(k.asked) > clockTTL {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), clockTimeout)
		defer cancel()
		if at, err := operator.ReadClock(ctx, c.transport, c.now, id); err == nil {
			k.ahead = at.Ahead
		}
		k.asked = time.Now()
	}
	return k.ahead
}
