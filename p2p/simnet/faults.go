package simnet

import (
	"context"
	"fmt"
	"time"

	"grapevine/p2p"
)

// Cut drops all traffic between a and b, in both directions.
func (n *Network) Cut(a, b p2p.NodeID) {
	n.change(func() { n.cut(a, b); n.cut(b, a) })
}

// CutOneWay drops all traffic in one direction. Requests in the other direction still
// arrive; their replies do not.
func (n *Network) CutOneWay(from, to p2p.NodeID) {
	n.change(func() { n.cut(from, to) })
}

// Sever silently drops all requests and messages between a and b. The failure detector, which also
// probes indirectly, still sees both as alive, and gossip is routed around the link. Calls hang for
// severedAfter, as on an open connection, and then fail to connect.
func (n *Network) Sever(a, b p2p.NodeID) {
	n.change(func() {
		now := time.Now()
		n.link(a, b).severed, n.link(b, a).severed = now, now
	})
}

const (
	severedAfter = 30 * time.Second // until an open connection times out
	dialTimeout  = time.Second
)

// severed waits as long as a call over a severed link does, and returns its error, or nil
// if the link is not severed.
func (n *Network) severed(ctx context.Context, from, to p2p.NodeID) error {
	n.mu.Lock()
	since := n.link(from, to).severed
	n.mu.Unlock()
	if since.IsZero() {
		return nil
	}
	if left := severedAfter - time.Since(since); left > 0 {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(left):
			return p2p.ErrLost
		}
	}
	ctx, cancel := context.WithTimeout(ctx, dialTimeout)
	defer cancel()
	<-ctx.Done()
	return fmt.Errorf("%w: %w", p2p.ErrUnreachable, ctx.Err())
}

// Partition cuts every node of a group off from the nodes of all other groups. Existing
// cuts remain. Nodes in no group keep their links.
func (n *Network) Partition(groups ...[]p2p.NodeID) {
	n.change(func() {
		for i, group := range groups {
			for _, other := range groups[i+1:] {
				n.separate(group, other)
			}
		}
	})
}

func (n *Network) separate(group, other []p2p.NodeID) {
	for _, a := range group {
		for _, b := range other {
			n.cut(a, b)
			n.cut(b, a)
		}
	}
}

func (n *Network) cut(from, to p2p.NodeID) {
	if from != to {
		n.link(from, to).close()
	}
}

// Connected reports whether traffic passes between a and b in both directions.
func (n *Network) Connected(a, b p2p.NodeID) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	there, back := n.link(a, b), n.link(b, a)
	return !there.cut && !back.cut && there.severed.IsZero()
}

// Heal ends all cuts.
func (n *Network) Heal() { n.change(n.heal) }

func (n *Network) heal() {
	for _, l := range n.links {
		l.repair()
	}
}

// Reset breaks the connections between a and b: messages in transit in either direction
// are lost, and messages sent from now on arrive.
func (n *Network) Reset(a, b p2p.NodeID) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, l := range []*link{n.link(a, b), n.link(b, a)} {
		if !l.cut {
			l.close()
			l.repair()
		}
	}
}

// Crash stops a node without warning: its calls in progress fail on both sides, and the
// contexts of its handlers end. Its Transport, Broadcaster and Members are closed.
// Messages that it has sent still arrive. Crash does not wait for running handlers.
func (n *Network) Crash(id p2p.NodeID) {
	n.change(func() {
		if node := n.nodes[id]; node != nil {
			node.shut()
			node.left = true
		}
	})
}

// Pause suspends a node like SIGSTOP, as far as others can see: its messages are not
// sent, messages to it do not arrive, and its peers consider it dead after DetectAfter,
// while its connections stay open. Up to maxParked messages wait in total. The node's own
// goroutines cannot be stopped: they continue, and see their peers as they were. Messages
// that had arrived are still delivered to its topics.
func (n *Network) Pause(id p2p.NodeID) {
	n.change(func() {
		if node := n.nodes[id]; node != nil && !node.closed {
			node.paused = true
		}
	})
}

// Resume ends a pause. The waiting messages to and from the node continue in order.
func (n *Network) Resume(id p2p.NodeID) {
	n.change(func() {
		if node := n.nodes[id]; node != nil {
			node.resume()
		}
	})
}

// Suspect makes node a immediately and falsely believe that b is dead, or ends that suspicion. It
// also ends when either of them joins again.
func (n *Network) Suspect(a, b p2p.NodeID, suspected bool) {
	n.change(func() { n.belief(a, b).suspected = suspected })
}

// unsuspect ends all false suspicions by and of a node.
func (n *Network) unsuspect(id p2p.NodeID) {
	for d, s := range n.beliefs {
		if d.from == id || d.to == id {
			s.suspected = false
		}
	}
}
