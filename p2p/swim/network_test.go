package swim

import (
	"bytes"
	"context"
	"math/rand/v2"
	"net"
	"net/netip"
	"sync"
	"testing"
	"testing/synctest"
	"time"
)

const (
	lanRoundTrip = time.Millisecond
	// retransmission is how long TCP takes to repeat a lost segment of a new connection.
	retransmission = time.Second
)

// world is a network in virtual time. Hosts at different sites are roundTrip apart.
type world struct {
	t *testing.T

	mu        sync.Mutex
	roundTrip time.Duration
	loss      float64 // of packets and segments between sites
	hosts     map[string]*host
	names     map[string][]netip.Addr // in the DNS
}

// host is a machine in a world. It implements network.
type host struct {
	world   *world
	at      netip.AddrPort
	site    rune
	off     bool // it neither sends nor answers; guarded by world.mu
	packets chan datagram
	streams chan net.Conn
	closed  chan struct{}
	close   func()
}

type datagram struct {
	from netip.AddrPort
	data []byte
}

func simulate(t *testing.T, roundTrip time.Duration, test func(*testing.T, *world)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		t.Cleanup(func() { time.Sleep(time.Minute) }) // until nothing is in transit
		test(t, &world{t: t, roundTrip: roundTrip, hosts: map[string]*host{}, names: map[string][]netip.Addr{}})
	})
}

// start runs a node on a new host.
func (w *world) start(site rune, change func(*Config)) *Swim {
	h := &host{world: w, site: site, packets: make(chan datagram, 256), streams: make(chan net.Conn), closed: make(chan struct{})}
	h.close = sync.OnceFunc(func() { close(h.closed) })
	w.change(func() {
		h.at = netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, 0, byte(1 + len(w.hosts))}), 7402)
		w.hosts[h.at.String()] = h
	})
	return startOn(w.t, h, func(c *Config) {
		if c.Listen = h.at.String(); change != nil {
			change(c)
		}
	})
}

func (w *world) change(f func()) {
	w.mu.Lock()
	defer w.mu.Unlock()
	f()
}

// unplug makes a node's host silent, which takes longer to detect than a closed port.
func (w *world) unplug(s *Swim) { w.change(func() { w.hosts[s.GossipAddr()].off = true }) }

// route returns the host at an address, or nil if it cannot be reached, and the fate of one packet to it.
func (h *host) route(addr string) (to *host, delay time.Duration, lost bool) {
	w := h.world
	w.mu.Lock()
	defer w.mu.Unlock()
	switch to = w.hosts[addr]; {
	case to == nil || to.off || h.off:
		return nil, 0, true
	case to.site == h.site:
		return to, lanRoundTrip / 2, false
	default:
		return to, w.roundTrip / 2, rand.Float64() < w.loss
	}
}

// segment is like route for TCP, which turns loss into delay.
func (h *host) segment(addr string) (to *host, delay time.Duration) {
	to, delay, lost := h.route(addr)
	if lost {
		delay += retransmission
	}
	return to, delay
}

func (h *host) listen(netip.AddrPort) (net.Listener, net.PacketConn, error) {
	return listener{h}, packetConn{host: h}, nil
}

func (h *host) lookup(_ context.Context, name string) (ips []netip.Addr, _ error) {
	if ip, err := netip.ParseAddr(name); err == nil {
		return []netip.Addr{ip}, nil
	}
	if h.world.change(func() { ips = h.world.names[name] }); ips == nil {
		return nil, &net.DNSError{Err: "no such host", Name: name, IsNotFound: true}
	}
	return ips, nil
}

func (h *host) dial(ctx context.Context, addr string) (net.Conn, error) {
	to, there := h.segment(addr)
	if to == nil {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	_, back := to.segment(h.at.String())
	select {
	case <-time.After(there + back):
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	client, server := net.Pipe()
	select {
	case to.streams <- delayedConn{server, to, h}:
		return delayedConn{client, h, to}, nil
	case <-to.closed:
		return nil, net.ErrClosed
	}
}

// delayedConn delays the writer instead of the data, which is the same for one message each way.
type delayedConn struct {
	net.Conn
	from, to *host
}

func (s delayedConn) RemoteAddr() net.Addr { return net.TCPAddrFromAddrPort(s.to.at) }

func (s delayedConn) Write(b []byte) (int, error) {
	to, delay := s.from.segment(s.to.at.String())
	if to == nil {
		return len(b), nil
	}
	time.Sleep(delay)
	return s.Conn.Write(b)
}

type listener struct{ host *host }

func (l listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.host.at) }
func (l listener) Close() error   { l.host.close(); return nil }

func (l listener) Accept() (net.Conn, error) {
	select {
	case conn := <-l.host.streams:
		return conn, nil
	case <-l.host.closed:
		return nil, net.ErrClosed
	}
}

type packetConn struct {
	net.PacketConn // nil; the transport needs only the methods below
	host           *host
}

func (c packetConn) Close() error { c.host.close(); return nil }

func (c packetConn) ReadFrom(b []byte) (int, net.Addr, error) {
	select {
	case p := <-c.host.packets:
		return copy(b, p.data), net.UDPAddrFromAddrPort(p.from), nil
	case <-c.host.closed:
		return 0, nil, net.ErrClosed
	}
}

func (c packetConn) WriteTo(b []byte, addr net.Addr) (int, error) {
	if to, delay, lost := c.host.route(addr.String()); !lost {
		p := datagram{c.host.at, bytes.Clone(b)}
		time.AfterFunc(delay, func() {
			select {
			case to.packets <- p:
			default:
			}
		})
	}
	return len(b), nil
}
