package simnet

import (
	"math/rand/v2"
	"time"

	"github.com/zeebo/xxh3"

	"grapevine/p2p"
)

// direction identifies a link by its sender and receiver.
type direction struct{ from, to p2p.NodeID }

// link is the state of one direction.
type link struct {
	Conditions
	queue
	rng     *rand.Rand
	cut     bool
	broken  chan struct{} // closed by a cut or a reset, which loses all messages in transit
	severed time.Time     // see Sever; zero if it is not
	sent    uint64        // messages so far
}

// link returns the state of a direction, and creates it at first use.
func (n *Network) link(from, to p2p.NodeID) *link {
	d := direction{from, to}
	l := n.links[d]
	if l == nil {
		stream := xxh3.HashString(string(from) + "\x00" + string(to))
		l = &link{rng: rand.New(rand.NewPCG(n.opts.Seed, stream)), broken: make(chan struct{})}
		l.set(n.defaults)
		n.links[d] = l
	}
	return l
}

func (l *link) set(c Conditions) {
	c.MaxDelay = max(c.MaxDelay, c.MinDelay)
	l.Conditions = c
}

func (l *link) close() {
	if !l.cut {
		l.cut = true
		close(l.broken)
	}
}

func (l *link) repair() {
	l.severed = time.Time{}
	if l.cut {
		l.cut, l.broken = false, make(chan struct{})
	}
}

// delay returns a random delay for the next message.
func (l *link) delay() time.Duration {
	return l.MinDelay + time.Duration(l.rng.Int64N(int64(l.MaxDelay-l.MinDelay)+1))
}

// chance returns true with probability p. For p = 0 it draws no random number, so the
// sequence is unchanged.
func (l *link) chance(p float64) bool { return p > 0 && l.rng.Float64() < p }

// queue sends messages one after another, at a limited rate.
type queue struct {
	free time.Time // when all earlier messages have been sent
}

// transmit returns when a message of the given size that is queued at the given time has been sent.
// The rate is in bytes per second, and 0 means unlimited.
func (q *queue) transmit(at time.Time, size, rate int) time.Time {
	if rate <= 0 {
		return at
	}
	if q.free.Before(at) {
		q.free = at
	}
	seconds := float64(size) / float64(rate)
	q.free = q.free.Add(time.Duration(seconds * float64(time.Second)))
	return q.free
}

// uplink is a node's way out, which all its links share.
type uplink struct {
	queue
	rate int // bytes per second
}

// transmit returns when a message that is sent now has passed its sender's uplink and its link.
func (n *Network) transmit(now time.Time, f *flight) time.Time {
	if up := n.uplinks[f.from]; up != nil {
		now = up.transmit(now, f.size, up.rate)
	}
	return f.link.transmit(now, f.size, f.link.Bandwidth)
}
