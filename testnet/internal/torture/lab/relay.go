// Package lab gives each node its own network on one machine. A node runs in a network
// namespace with a TUN device, and a relay in this process passes packets between the
// devices. The relay can delay or drop packets, separately in each direction.
//
// The relay needs only namespaces from the machine, neither the kernel's netem nor a
// packet filter. Nothing of it remains when the process has ended.
package lab

import (
	"encoding/binary"
	"math/rand/v2"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"
)

// Link is what happens to packets in one direction between two nodes. The zero Link
// passes them immediately.
type Link struct {
	Cut    bool
	Loss   float64       // share of packets lost, 0 to 1
	Delay  time.Duration // of each packet
	Jitter time.Duration // maximum random extra delay of each packet
	// Rate is in bytes per second, and 0 means unlimited. The packets of all links from one node that have a rate
	// wait in one queue, as for its uplink.
	Rate int
}

// maxDelayed is the maximum number of packets in flight on delayed links. Further packets
// are dropped, as by a router whose queue is full.
const maxDelayed = 4096

// maxQueue is the longest that a packet waits for a link with a rate, as in a home router with a large buffer.
const maxQueue = 2 * time.Second

// Traffic counts packets since the start.
type Traffic struct{ Passed, Lost uint64 }

// device sends and receives packets.
type device interface {
	Read([]byte) (int, error)
	Write([]byte) (int, error)
}

// relay passes packets between devices by their address.
type relay struct {
	mu      sync.RWMutex
	devices map[netip.Addr]device
	links   map[[2]netip.Addr]Link
	free    map[netip.Addr]time.Time // when the queue of each node's uplink is empty

	delayed      atomic.Int64
	passed, lost atomic.Uint64
}

func newRelay() *relay {
	return &relay{devices: map[netip.Addr]device{}, free: map[netip.Addr]time.Time{}}
}

func (r *relay) attach(addr netip.Addr, d device) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.devices[addr] = d
}

func (r *relay) set(links map[[2]netip.Addr]Link) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.links = links
}

// maxPacket is the maximum size of an IPv4 packet.
const maxPacket = 65535

// forward relays what a device sends until it is closed.
func (r *relay) forward(d device) {
	packet := make([]byte, maxPacket)
	for {
		n, err := d.Read(packet)
		if err != nil {
			return
		}
		r.pass(packet[:n])
	}
}

// pass forwards a packet. The caller may reuse the buffer afterwards.
func (r *relay) pass(packet []byte) {
	from, to, ok := endpoints(packet)
	if !ok {
		return
	}
	r.mu.RLock()
	out, known := r.devices[to]
	link := r.links[[2]netip.Addr{from, to}]
	r.mu.RUnlock()
	queued, fits := r.enqueue(from, len(packet), link.Rate)
	switch {
	case !known || !fits || link.Cut || rand.Float64() < link.Loss || r.delayed.Load() > maxDelayed:
		r.lost.Add(1)
	case queued+link.Delay+link.Jitter > 0:
		kept := append([]byte(nil), packet...)
		r.delayed.Add(1)
		time.AfterFunc(queued+link.Delay+rand.N(link.Jitter+1), func() {
			r.delayed.Add(-1)
			r.deliver(out, kept)
		})
	default:
		r.deliver(out, packet)
	}
}

// enqueue returns how long a packet takes to pass its sender's uplink, or false if the queue is full.
func (r *relay) enqueue(from netip.Addr, size, rate int) (time.Duration, bool) {
	if rate == 0 {
		return 0, true
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	now := time.Now()
	wait := max(r.free[from].Sub(now), 0)
	if wait > maxQueue {
		return 0, false
	}
	wait += time.Duration(size) * time.Second / time.Duration(rate)
	r.free[from] = now.Add(wait)
	return wait, true
}

func (r *relay) deliver(out device, packet []byte) {
	if _, err := out.Write(packet); err != nil {
		r.lost.Add(1) // its queue is full, or it is gone
		return
	}
	r.passed.Add(1)
}

// endpoints returns the source and destination addresses of an IPv4 packet.
func endpoints(packet []byte) (from, to netip.Addr, ok bool) {
	if len(packet) < 20 || packet[0]>>4 != 4 {
		return from, to, false
	}
	return address(binary.BigEndian.Uint32(packet[12:])), address(binary.BigEndian.Uint32(packet[16:])), true
}

func address(n uint32) netip.Addr {
	return netip.AddrFrom4([4]byte(binary.BigEndian.AppendUint32(nil, n)))
}
