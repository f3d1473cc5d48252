package dns

import (
	"hash/maphash"
	"net/netip"
	"sync/atomic"
	"time"
)

const (
	// senderRate is how many UDP queries a sender network may make per second, and senderBurst how
	// many in a burst.
	senderRate  = 100
	senderBurst = 200
	senderCells = 1 << 12
)

// senders holds a token bucket for each network, in constant memory. A cell holds the time at which
// its bucket will be full again (the generic cell rate algorithm). Networks with the same cell
// share its tokens; the hash cannot be predicted.
type senders struct {
	seed  maphash.Seed
	cells [senderCells]atomic.Int64 // Unix nanoseconds
}

func newSenders() *senders { return &senders{seed: maphash.MakeSeed()} }

// admit takes a token from the bucket of the sender's network, if one is available.
func (s *senders) admit(addr netip.Addr, now time.Time) bool {
	const interval, whole = int64(time.Second / senderRate), int64(senderBurst) * int64(time.Second/senderRate)
	cell := &s.cells[maphash.Comparable(s.seed, network(addr))%senderCells]
	for {
		full := cell.Load()
		next := max(full, now.UnixNano()) + interval
		if next-now.UnixNano() > whole {
			return false
		}
		if cell.CompareAndSwap(full, next) {
			return true
		}
	}
}

// network returns the network with which an address is counted: its /24 in IPv4, its /56
// in IPv6.
func network(addr netip.Addr) netip.Prefix {
	addr = addr.Unmap().WithZone("")
	bits := 24
	if addr.Is6() {
		bits = 56
	}
	p, err := addr.Prefix(bits)
	if err != nil {
		return netip.Prefix{} // all invalid addresses are counted together
	}
	return p
}
