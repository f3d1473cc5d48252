package simnet

import (
	"cmp"
	"slices"
	"time"

	"grapevine/p2p"
)

// maxParked is the maximum number of messages waiting for one paused node, in both directions
// together. Further messages are lost.
const maxParked = 8192

// flight is a message in transit.
type flight struct {
	direction
	link   *link
	sender *Node         // nil for an injected message with a forged sender
	target *Node         // nil means the node that has the id on arrival
	broken chan struct{} // the link's broken channel at the time of sending
	delay  time.Duration
	size   int
	lane   *lane // nil when order does not matter
	due    time.Time
	seq    uint64 // sequence number on the link

	// arrive delivers the message; lost is called instead if it is lost. Both are called
	// with the network's mutex held and must not block. lost may be nil.
	arrive func(*Node)
	lost   func()
}

// launch sends a message. If the sender is paused, the message waits until it resumes.
// The caller holds n.mu.
func (n *Network) launch(f *flight) {
	if f.sender != nil && f.sender.paused {
		f.sender.park(f, func(after time.Duration) { f.delay += after; n.launch(f) })
		return
	}
	now := time.Now()
	f.schedule(n.transmit(now, f).Add(f.delay))
	f.seq = f.link.sent
	f.link.sent++
	if f.due.After(now) || n.due(now) {
		n.await(f)
		return
	}
	n.deliver(f)
}

// due reports whether the next message should have arrived by now.
func (n *Network) due(now time.Time) bool {
	return len(n.flights) > 0 && !n.flights[0].due.After(now)
}

// schedule sets the arrival time of a message, not earlier than that of the messages
// before it in its lane.
func (f *flight) schedule(due time.Time) {
	f.due = due
	if f.lane != nil {
		f.due = f.lane.follow(due)
	}
}

// await queues a message until its arrival time.
func (n *Network) await(f *flight) {
	i, _ := slices.BinarySearchFunc(n.flights, f, earlier)
	n.flights = slices.Insert(n.flights, i, f)
	n.arm()
}

// arm sets the timer for the next message, at least a nanosecond after the last one. In a
// synctest bubble, this lets all consequences of a message run first.
func (n *Network) arm() {
	if len(n.flights) == 0 {
		return
	}
	next := n.flights[0].due
	if free := n.lastArrival.Add(1); next.Before(free) {
		next = free
	}
	if n.timer == nil {
		n.timer = time.AfterFunc(time.Until(next), n.deliverNext)
	} else {
		n.timer.Reset(time.Until(next))
	}
}

// earlier orders flights by arrival time, then by sender, receiver and sequence number.
func earlier(a, b *flight) int {
	return cmp.Or(
		a.due.Compare(b.due),
		cmp.Compare(a.from, b.from), cmp.Compare(a.to, b.to), cmp.Compare(a.seq, b.seq),
	)
}

func (n *Network) deliverNext() {
	n.mu.Lock()
	defer n.mu.Unlock()
	if now := time.Now(); n.due(now) && n.lastArrival.Before(now) {
		f := n.flights[0]
		n.flights = n.flights[1:]
		n.lastArrival = now
		n.deliver(f)
	}
	n.arm()
}

// deliver delivers a message, unless it is lost. If the target is paused, the message waits until
// it resumes. The caller holds n.mu.
func (n *Network) deliver(f *flight) {
	target := f.target
	if target == nil {
		target = n.nodes[f.to]
	}
	switch {
	case n.closed, target == nil, target.closed, f.link.cut, isClosed(f.broken):
		f.lose()
	case target.paused:
		target.park(f, func(after time.Duration) { f.schedule(time.Now().Add(after)); n.await(f) })
	default:
		f.arrive(target)
	}
}

func (f *flight) lose() {
	if f.lost != nil {
		f.lost()
	}
}

func isClosed(c <-chan struct{}) bool {
	select {
	case <-c:
		return true
	default:
		return false
	}
}

// replay delivers a message once more, with the link's probability. The caller holds
// n.mu.
func (n *Network) replay(l *link, d direction, arrive func(*Node)) {
	if !l.chance(l.Replay) {
		return
	}
	after := time.Duration(l.rng.Int64N(int64(n.opts.ReplayWithin) + 1))
	if n.replays >= maxQueued {
		return
	}
	n.replays++
	done := func() { n.replays-- }
	n.launch(&flight{
		direction: d, link: l, delay: after,
		arrive: func(to *Node) { done(); arrive(to) }, lost: done,
	})
}

// Inject delivers bytes to a node's handler of a protocol as if a member had sent them,
// whether that member is up or not. They are sent as a message without reply. Messages
// longer than p2p.MaxMessage are dropped.
func (n *Network) Inject(from, to p2p.NodeID, protocol string, message []byte) {
	if len(message) > p2p.MaxMessage {
		return
	}
	message = slices.Clone(message)
	n.mu.Lock()
	defer n.mu.Unlock()
	l := n.link(from, to)
	n.count(from, to, protocol, len(message))
	n.launch(&flight{
		direction: direction{from, to}, link: l, broken: l.broken, delay: l.delay(), size: len(message),
		arrive: func(to *Node) { to.handle(from, protocol, message) },
	})
}
