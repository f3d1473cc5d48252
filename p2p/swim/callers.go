package swim

import (
	"errors"
	"io"
	"maps"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"time"
)

// A node that has another secret cannot be understood, but it can be told from a scanner: it
// connects again and again, sends a few hundred bytes of ciphertext, and waits for the answer.

const (
	// sampleSize is less than the rest of any state exchange, after its head.
	sampleSize = 256
	// sampleTime is how long a caller must wait for an answer.
	sampleTime = 100 * time.Millisecond
	// An address counts after minCalls calls that are callSpacing apart, until it is silent for callerMemory.
	minCalls    = 3
	callSpacing = time.Second
	maxCallers  = 64
	// callerWarnInterval is the minimum time between two warnings about callers.
	callerWarnInterval = 10 * time.Minute

	// callerMemory is how long a caller is remembered. Nodes call at least every ten seconds.
	callerMemory = time.Minute
)

// Caller is a machine that seems to run a node with another secret, which keeps calling this one.
type Caller struct {
	Addr  netip.Addr
	Since time.Time
}

// Callers returns the current callers, the earliest first. They are not authenticated: anybody who
// can reach the gossip port can become one.
func (s *Swim) Callers() []Caller { return s.transport.callers.list() }

// noteCaller examines a stream whose head was not encrypted with the secret.
func (t *transport) noteCaller(conn net.Conn) {
	_ = conn.SetDeadline(time.Now().Add(sampleTime))
	sample := make([]byte, sampleSize)
	if _, err := io.ReadFull(conn, sample); err != nil || !looksEncrypted(sample) {
		return
	}
	if _, err := io.CopyN(io.Discard, conn, maxStreamMessage); !errors.Is(err, os.ErrDeadlineExceeded) {
		return
	}
	from, err := netip.ParseAddrPort(conn.RemoteAddr().String())
	if err == nil && t.callers.add(from.Addr().Unmap()) {
		t.callerWarning.Do(func() {
			t.log.Warn("a node with another cluster secret keeps calling; if it belongs to this cluster, one of the two has the wrong secret", "from", from.Addr().Unmap())
		})
	}
}

// looksEncrypted reports whether a sample could be random. Random samples have about 162 different
// bytes and one zero. Text has fewer different bytes, and binary protocols have more zeros.
func looksEncrypted(sample []byte) bool {
	counts := map[byte]int{}
	for _, b := range sample {
		counts[b]++
	}
	return len(counts) >= 135 && counts[0] < 9
}

// callers counts the calls from each address.
type callers struct {
	mu     sync.Mutex
	byAddr map[netip.Addr]calls
}

type calls struct {
	count       int
	first, last time.Time
}

// add counts a call, and reports whether its address is a Caller.
func (c *callers) add(from netip.Addr) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.forgetSilent()
	now := time.Now()
	switch seen, known := c.byAddr[from]; {
	case !known && len(c.byAddr) < maxCallers:
		c.byAddr[from] = calls{1, now, now}
	case known && now.Sub(seen.last) >= callSpacing:
		c.byAddr[from] = calls{seen.count + 1, seen.first, now}
	}
	return c.byAddr[from].count >= minCalls
}

func (c *callers) list() (found []Caller) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.forgetSilent()
	for addr, seen := range c.byAddr {
		if seen.count >= minCalls {
			found = append(found, Caller{addr, seen.first})
		}
	}
	slices.SortFunc(found, func(a, b Caller) int { return a.Since.Compare(b.Since) })
	return found
}

// forgetSilent removes the addresses that have stopped calling. The caller holds mu.
func (c *callers) forgetSilent() {
	maps.DeleteFunc(c.byAddr, func(_ netip.Addr, seen calls) bool { return time.Since(seen.last) > callerMemory })
}
