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
	rng     *rand.Rand
	cut     bool
	broken  chan struct{} // closed by a cut or a reset, which loses all messages in transit
	severed time.Time     // see Sever; zero if it is not
	free    time.Time     // when all earlier messages have been transmitted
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

// transmit returns the time at which a message of the given size, sent now, has been
// transmitted at the link's bandwidth.
func (l *link) transmit(now time.Time, size int) time.Time {
	if l.Bandwidth <= 0 {
		return now
	}
	if l.free.Before(now) {
		l.free = now
	}
	seconds := float64(size) / float64(l.Bandwidth)
	l.free = l.free.Add(time.Duration(seconds * float64(time.Second)))
	return l.free
}
