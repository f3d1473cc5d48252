// Package hlc implements the hybrid logical clock of Kulkarni, Demirbas, Madappa, Avva
// and Leone, "Logical Physical Clocks" (2014): timestamps that are close to wall time and
// never contradict causality.
package hlc

import (
	"sync"
	"time"
)

const (
	logicalBits = 16

	// MaxAhead is how far a remote timestamp may be ahead of wall time. Clock.Observe
	// refuses timestamps beyond it.
	MaxAhead = 60 * time.Second
)

// Timestamp is 48 bits of Unix milliseconds and 16 bits of logical counter, so
// that integer order is time order.
type Timestamp uint64

// At returns the first timestamp in the millisecond of t.
func At(t time.Time) Timestamp { return Timestamp(t.UnixMilli()) << logicalBits }

// Time returns the physical part, to the millisecond, in UTC.
func (t Timestamp) Time() time.Time { return time.UnixMilli(int64(t >> logicalBits)).UTC() }

// Clock issues timestamps greater than all that it has issued or observed. It is safe for
// concurrent use.
type Clock struct {
	wall func() time.Time

	mu   sync.Mutex
	last Timestamp
}

// NewClock returns a clock that reads physical time from wall and starts after floor, the
// highest timestamp that this replica may have issued before.
func NewClock(wall func() time.Time, floor Timestamp) *Clock {
	return &Clock{wall: wall, last: floor}
}

// Now issues the next timestamp.
func (c *Clock) Now() Timestamp {
	physical := At(c.wall())
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = max(c.last+1, physical)
	return c.last
}

// Rewind forgets the timestamps that were issued if they are more than twice MaxAhead ahead of wall time, and
// reports whether it did. Only a wrong wall clock issues those, and later ones would all be dated as far ahead.
func (c *Clock) Rewind() bool {
	now := c.wall()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.last <= At(now.Add(2*MaxAhead)) {
		return false
	}
	c.last = At(now)
	return true
}

// Observe makes later timestamps exceed remote. It refuses, and returns false, when
// remote is more than MaxAhead ahead of wall time, so that a node with a wrong clock
// cannot advance the clocks of the others.
func (c *Clock) Observe(remote Timestamp) bool {
	if remote > At(c.wall().Add(MaxAhead)) {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.last = max(c.last, remote)
	return true
}
