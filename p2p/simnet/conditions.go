package simnet

import (
	"time"

	"grapevine/p2p"
)

// Conditions describe the link from one node to another. The zero value is a link without
// delay or fault.
type Conditions struct {
	// MinDelay and MaxDelay are the minimum and maximum delay of a message.
	MinDelay, MaxDelay time.Duration
	// Loss and Duplicate are the probabilities that a subscriber does not receive a
	// gossip message, or receives it twice. Loss also applies to one-way messages.
	Loss, Duplicate float64
	// ReplyLoss is the probability that a call is executed and its connection is reset
	// before the reply: the caller gets p2p.ErrLost. The value for the direction of the
	// request applies.
	ReplyLoss float64
	// Replay is the probability that a gossip message, a message without reply, or a call
	// of Options.ReplayCalls is delivered once more, as if it were new, up to
	// Options.ReplayWithin after it was sent. The reply to such a repeated call is
	// dropped.
	Replay float64
	// Bandwidth is in bytes per second. Messages queue for it. 0 means unlimited.
	Bandwidth int
}

// Conditions returns the initial conditions of every link.
func (o Options) Conditions() Conditions {
	return Conditions{
		MinDelay: o.MinDelay, MaxDelay: o.MaxDelay,
		Loss: o.Loss, Duplicate: o.Duplicate,
	}
}

// SetLink sets the conditions of one direction for messages sent from now on.
func (n *Network) SetLink(from, to p2p.NodeID, c Conditions) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.link(from, to).set(c)
}

// SetUplink limits what a node sends to all others together, in bytes per second, for messages sent
// from now on. They wait in one queue of any length, in the order of sending. 0 removes the limit,
// which otherwise outlasts a crash. The failure detector does not notice it.
func (n *Network) SetUplink(id p2p.NodeID, rate int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	switch up := n.uplinks[id]; {
	case rate <= 0:
		delete(n.uplinks, id)
	case up == nil:
		n.uplinks[id] = &uplink{rate: rate}
	default:
		up.rate = rate
	}
}

// SetAll sets the conditions of every direction, including those of nodes that join
// later.
func (n *Network) SetAll(c Conditions) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.setAll(c)
}

func (n *Network) setAll(c Conditions) {
	n.defaults = c
	for _, l := range n.links {
		l.set(c)
	}
}

// ClearFaults ends every fault except crashes: cuts are healed, conditions and uplinks are reset to the
// initial ones, paused nodes resume, and false suspicions end.
func (n *Network) ClearFaults() {
	n.change(func() {
		n.heal()
		clear(n.uplinks)
		n.setAll(n.opts.Conditions())
		for _, s := range n.beliefs {
			s.suspected = false
		}
		for _, node := range n.order {
			node.resume()
		}
	})
}
