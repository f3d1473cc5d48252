// Package simnet implements the network in memory, for simulations. It is the counterpart
// of p2p/libp2pnet and p2p/swim, with delay, loss, duplication, replay, cuts, pauses,
// forged messages, false suspicion and crashes. It waits only on channels and timers, so
// it runs in virtual time inside a testing/synctest bubble, and in real time outside. It
// makes no system calls.
//
// Streams are reliable or broken; only gossip is lost, duplicated and reordered. Gossip
// goes directly from publisher to subscriber, so a cut between two nodes stops it where a
// real mesh would route around the cut.
//
// # What a seed determines
//
// The k-th message from one node to another has the same delay, loss, duplication and
// replay in every run with the same Seed, whatever happens between other nodes, as long
// as the earlier messages and the conditions are the same. Messages arrive by due time.
// Those due at the same virtual instant arrive by the id of the sender, then of the
// receiver, then in the order in which they were sent, a nanosecond apart: in a bubble,
// all goroutines that the first one wakes run until they wait for time to pass before the
// second one arrives. Messages without any delay arrive while they are sent. Nothing
// depends on the order of a map.
//
// Go's scheduler determines the order of several goroutines that one arrival, fault or
// timer wakes, and which of two messages sent over one link at the same instant comes
// first. If the scheduler is seeded too, as in a wasip1 host that provides clock and
// randomness, whole runs are reproducible.
package simnet

import (
	"cmp"
	"maps"
	"slices"
	"sync"
	"time"

	"grapevine/p2p"
)

// Options describe a network. With the zero value there are no faults and no delays.
type Options struct {
	// Seed determines the delays and faults of messages; see the package comment.
	Seed uint64
	// MinDelay and MaxDelay are the minimum and maximum one-way delay of a message.
	MinDelay, MaxDelay time.Duration
	// Loss and Duplicate are the probabilities that a subscriber does not receive a
	// gossip message, or receives it twice. Loss also applies to one-way messages.
	Loss, Duplicate float64
	// DetectAfter is how long a cut off, paused or crashed peer is still believed to be
	// alive, by default 1 s. Its return is noticed at once.
	DetectAfter time.Duration
	// ReplayWithin is the maximum time between a message and its replay under Conditions.Replay.
	// The default is 5 minutes.
	ReplayWithin time.Duration
	// ReplayCalls lists the protocols whose requests may be repeated. Leave out protocols
	// whose handlers treat a repeated request as a new one.
	ReplayCalls []string
}

func (o Options) replayable(protocol string) bool {
	return slices.Contains(o.ReplayCalls, p2p.PlainName(protocol))
}

// Network connects the nodes that join it. It is safe for concurrent use.
type Network struct {
	opts Options
	wg   sync.WaitGroup // goroutines of the network and all its nodes

	mu          sync.Mutex // guards all below, and the fields of nodes, links, lanes and subscriptions
	closed      bool
	defaults    Conditions // for links not yet created
	nodes       map[p2p.NodeID]*Node
	order       []*Node // by id
	links       map[direction]*link
	uplinks     map[p2p.NodeID]*uplink // only those with a limit
	beliefs     map[direction]*belief
	flights     []*flight   // in transit, by arrival time
	lastArrival time.Time   // arrival time of the last message
	timer       *time.Timer // fires when the next message is due
	replays     int         // replayed messages in flights, at most maxQueued
	traffic     map[Flow]Volume
}

// New returns a network without nodes.
func New(o Options) *Network {
	if o.DetectAfter == 0 {
		o.DetectAfter = time.Second
	}
	if o.ReplayWithin == 0 {
		o.ReplayWithin = 5 * time.Minute
	}
	return &Network{
		opts:     o,
		defaults: o.Conditions(),
		nodes:    map[p2p.NodeID]*Node{},
		links:    map[direction]*link{},
		uplinks:  map[p2p.NodeID]*uplink{},
		beliefs:  map[direction]*belief{},
		traffic:  map[Flow]Volume{},
	}
}

// Join adds a node, or brings back one that has crashed or was closed. It panics if a
// node with that id is up or the network is closed.
func (n *Network) Join(id p2p.NodeID, addrs p2p.Addrs) *Node {
	node := newNode(n, id, addrs)
	n.mu.Lock()
	defer n.mu.Unlock()
	if n.closed {
		panic("simnet: Join on a closed network")
	}
	if old := n.nodes[id]; old != nil && (!old.closed || !old.left) {
		panic("simnet: a node " + string(id) + " is up")
	}
	n.nodes[id] = node
	n.order = slices.SortedFunc(maps.Values(n.nodes), func(a, b *Node) int { return cmp.Compare(a.id, b.id) })
	n.unsuspect(id)
	n.observe()
	return node
}

// Close stops all nodes and waits for all their goroutines.
func (n *Network) Close() {
	n.change(func() {
		n.closed = true
		n.flights = nil
		if n.timer != nil {
			n.timer.Stop()
		}
		for _, node := range n.order {
			node.shut()
			node.left = true
		}
	})
	n.wg.Wait()
}

// change modifies the topology and updates what the nodes see.
func (n *Network) change(alter func()) {
	n.mu.Lock()
	defer n.mu.Unlock()
	alter()
	n.observe()
}
