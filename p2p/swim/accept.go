package swim

import (
	"bytes"
	"context"
	"errors"
	"net"
	"net/netip"
	"sync"
	"time"

	"github.com/hashicorp/memberlist"
)

// Limits on unauthenticated streams, whose other end has not yet proved that it holds the secret.
// Such streams last at most streamTimeout.
const (
	maxUnauthenticated        = 1024
	maxAddressUnauthenticated = 64 // per address; for IPv6, per /64
)

// streamLimiter counts and limits unauthenticated streams.
type streamLimiter struct {
	mu       sync.Mutex
	total    int
	byPrefix map[netip.Prefix]int
}

// acquire counts a new stream and returns the function that releases it, or nil if a limit has been
// reached.
func (d *streamLimiter) acquire(from netip.Prefix) (release func()) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.total >= maxUnauthenticated || d.byPrefix[from] >= maxAddressUnauthenticated {
		return nil
	}
	d.total++
	d.byPrefix[from]++
	return func() {
		d.mu.Lock()
		defer d.mu.Unlock()
		d.total--
		if d.byPrefix[from]--; d.byPrefix[from] == 0 {
			delete(d.byPrefix, from)
		}
	}
}

// acceptStreams accepts streams until the transport stops.
func (t *transport) acceptStreams() {
	for {
		conn, err := t.tcp.Accept()
		if err != nil {
			if !t.waitAfterError(err) {
				return
			}
			continue
		}
		release := t.limiter.acquire(prefixOf(conn.RemoteAddr()))
		if release == nil {
			t.metrics.refused.WithLabelValues(refusedOverLimit).Inc()
			_ = conn.Close()
			continue
		}
		t.wg.Go(func() { t.handleStream(conn, release) })
	}
}

// handleStream reads the request on a stream. It answers guests and Grapevine's own questions itself,
// and passes all others on to memberlist.
func (t *transport) handleStream(conn net.Conn, release func()) {
	defer t.closeAtStop(conn)()
	_ = conn.SetDeadline(time.Now().Add(streamTimeout))
	message, head, err := t.receive(conn, requestAD())
	answered := errors.Is(err, errSealBroken) && (t.serveGuest(conn, head) || t.answerRevoked(conn, head))
	if errors.Is(err, errSealBroken) && !answered {
		t.noteCaller(conn)
	}
	release()
	switch {
	case answered:
	case errors.Is(err, errBadMessage):
		t.metrics.refused.WithLabelValues(refusedMalformed).Inc()
	case err != nil:
		t.metrics.refused.WithLabelValues(refusedStranger).Inc()
	case message[0] == kindIdentity:
		if reply := t.answerIdentity(message); reply != nil {
			_, _ = t.send(conn, reply, replyAD(head))
		}
	case message[0] == kindAddress:
		_ = conn.SetDeadline(time.Now().Add(2 * streamTimeout))
		_, _ = t.send(conn, t.answerAddress(conn.RemoteAddr(), message), replyAD(head))
	case checkStream(message) != nil:
		t.metrics.refused.WithLabelValues(refusedMalformed).Inc()
	default:
		sealed := &sealedConn{Conn: conn, transport: t, request: head, received: bytes.NewReader(message)}
		select {
		case t.streams <- sealed:
			return // memberlist closes it
		case <-t.stopped:
		}
	}
	_ = conn.Close()
}

// guests serves the callers that lack the secret, and begin with a greeting.
type guests struct {
	greeting string
	serve    func(context.Context, net.Conn)
}

// HandleGuests passes the streams that begin with a greeting of 44 bytes to serve. They count as unauthenticated until it returns.
func (s *Swim) HandleGuests(greeting string, serve func(context.Context, net.Conn)) {
	s.transport.guests.Store(&guests{greeting, serve})
}

func (t *transport) serveGuest(conn net.Conn, head []byte) bool {
	g := t.guests.Load()
	if g == nil || string(head) != g.greeting {
		return false
	}
	g.serve(t.ctx, conn)
	return true
}

// closeAtStop closes conn when the transport stops, so that a slow client does not delay the
// shutdown.
func (t *transport) closeAtStop(conn net.Conn) (cancel func() bool) {
	return context.AfterFunc(t.ctx, func() { _ = conn.Close() })
}

// open replaces the content of a packet by a decrypted copy. It returns false if the packet must be dropped.
func (t *transport) open(p *memberlist.Packet) bool {
	plain, err := t.sealer().open(p.Buf, packetAD())
	if err != nil {
		t.metrics.refused.WithLabelValues(refusedStranger).Inc()
		return false
	}
	t.metrics.received.WithLabelValues(overPackets).Add(float64(len(p.Buf)))
	if err := checkPacket(plain); err != nil {
		t.metrics.refused.WithLabelValues(refusedMalformed).Inc()
		return false
	}
	p.Buf = plain
	return true
}

// prefixOf returns the range of addresses that a single client is assumed to control.
func prefixOf(a net.Addr) netip.Prefix {
	at, err := netip.ParseAddrPort(a.String())
	if err != nil {
		return netip.Prefix{}
	}
	ip := at.Addr().Unmap()
	bits := 32
	if ip.Is6() {
		bits = 64
	}
	p, _ := ip.Prefix(bits)
	return p
}
