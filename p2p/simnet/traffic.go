package simnet

import (
	"maps"

	"grapevine/p2p"
)

// Flow identifies the traffic from one node to another under one protocol. Gossip is
// counted under its topic, from publisher to subscriber, and a reply under the call's
// protocol.
type Flow struct {
	From, To p2p.NodeID
	Protocol string
}

// Volume counts messages and their bytes, without framing and encryption.
type Volume struct {
	Messages, Bytes int64
}

// Traffic returns the traffic sent since New or ResetTraffic, including lost messages.
// Replayed messages are counted once.
func (n *Network) Traffic() map[Flow]Volume {
	n.mu.Lock()
	defer n.mu.Unlock()
	return maps.Clone(n.traffic)
}

// ResetTraffic sets all counts to zero.
func (n *Network) ResetTraffic() {
	n.mu.Lock()
	defer n.mu.Unlock()
	clear(n.traffic)
}

// count records a message. The caller holds n.mu.
func (n *Network) count(from, to p2p.NodeID, protocol string, size int) {
	f := Flow{from, to, p2p.PlainName(protocol)}
	v := n.traffic[f]
	n.traffic[f] = Volume{v.Messages + 1, v.Bytes + int64(size)}
}
