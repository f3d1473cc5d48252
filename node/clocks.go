package node

import (
	"context"
	"sync"
	"time"

	"grapevine/node/ops/operator"
	"grapevine/p2p"
)

const (
	// clockKept is how long it is known by how much the clock of a node is ahead.
	clockKept = 10 * time.Second
	// clockPatience bounds a request for it. The node may be away.
	clockPatience = 500 * time.Millisecond
)

// clocks knows by how much the clocks of other nodes are ahead of this node's.
type clocks struct {
	transport p2p.Transport
	now       func() time.Time

	mu    sync.Mutex
	known map[p2p.NodeID]*clock // of owners, so there are not more than nodes in the ring
}

type clock struct {
	// reading has one element while somebody looks at the rest or asks the node, so that others
	// wait for the answer.
	reading chan struct{}
	asked   time.Time // by the monotonic clock
	ahead   time.Duration
}

// ahead returns by how much the clock of a node is ahead. If the node does not answer, that is what
// was known last, and 0 at first.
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
	if k.asked.IsZero() || time.Since(k.asked) > clockKept {
		ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), clockPatience)
		defer cancel()
		if at, err := operator.ReadClock(ctx, c.transport, c.now, id); err == nil {
			k.ahead = at.Ahead
		}
		k.asked = time.Now()
	}
	return k.ahead
}
