package swim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"github.com/hashicorp/memberlist"
	"golang.org/x/time/rate"

	"grapevine/p2p"
)

const (
	// bindAttempts is the maximum number of attempts to bind a free port. A port that the kernel
	// picks for TCP may be in use for UDP.
	bindAttempts = 10
	listenPause  = 50 * time.Millisecond // after a failure, such as a lack of file descriptors
)

var errBlocked = errors.New("swim: peer is blocked")

// transport is memberlist's network. It sets the advertised address, encrypts all
// traffic, and filters it for fault injection. Packets are blocked at both ends. The
// sender of an incoming stream is unknown, so streams are blocked only where they are
// dialled. Memberlist's own transport allocates 64 KiB for each packet, which would be
// most of the garbage of an idle node.
type transport struct {
	transportConfig
	tcp           net.Listener
	udp           net.PacketConn
	advertise     netip.AddrPort
	limiter       streamLimiter
	failing       rate.Sometimes
	callers       callers
	guests        atomic.Pointer[guests]
	callerWarning rate.Sometimes
	packets       chan *memberlist.Packet
	streams       chan net.Conn
	stopped       chan struct{}
	stopOnce      sync.Once
	wg            sync.WaitGroup
}

type transportConfig struct {
	network         network
	port            uint16          // Config.Port
	ctx             context.Context // ends pending dials
	log             *slog.Logger
	sealer          func() sealer
	metrics         metrics
	blocked         func(memberlist.Address) bool
	answerIdentity  func(question []byte) (answer []byte)       // see duplicate.go
	answerAddress   func(from net.Addr, question []byte) []byte // see nat.go
	answerRevoked   func(conn net.Conn, head []byte) bool       // see revocation.go
	allowance       func(p2p.NodeID) time.Duration              // see distance.go
	recordRoundTrip func(p2p.NodeID, time.Duration)
}

var _ memberlist.NodeAwareTransport = (*transport)(nil)

func newTransport(listen netip.AddrPort, c transportConfig) (*transport, error) {
	t := &transport{
		transportConfig: c,
		limiter:         streamLimiter{byPrefix: map[netip.Prefix]int{}},
		failing:         rate.Sometimes{Interval: warnInterval},
		callers:         callers{byAddr: map[netip.Addr]calls{}},
		callerWarning:   rate.Sometimes{Interval: callerWarnInterval},
		packets:         make(chan *memberlist.Packet),
		streams:         make(chan net.Conn),
		stopped:         make(chan struct{}),
	}
	err := t.bind(listen.Addr(), cmp.Or(listen.Port(), c.port))
	for attempt := 1; err != nil && listen.Port() == 0 && attempt < bindAttempts; attempt++ {
		err = t.bind(listen.Addr(), 0)
	}
	if err != nil {
		return nil, fmt.Errorf("listen on %s: %w", listen, err)
	}
	t.wg.Go(t.receivePackets)
	t.wg.Go(t.acceptStreams)
	return t, nil
}

// bind listens on one port for streams and packets.
func (t *transport) bind(ip netip.Addr, port uint16) (err error) {
	if t.tcp, t.udp, err = t.network.listen(netip.AddrPortFrom(ip, port)); err != nil {
		return err
	}
	t.advertise = netip.AddrPortFrom(ip, t.tcp.Addr().(*net.TCPAddr).AddrPort().Port())
	return nil
}

// FinalAdvertiseAddr implements memberlist.Transport.
func (t *transport) FinalAdvertiseAddr(string, int) (net.IP, int, error) {
	return t.advertise.Addr().AsSlice(), int(t.advertise.Port()), nil
}

// PacketCh implements memberlist.Transport.
func (t *transport) PacketCh() <-chan *memberlist.Packet { return t.packets }

// StreamCh implements memberlist.Transport.
func (t *transport) StreamCh() <-chan net.Conn { return t.streams }

// receivePackets passes packets on until the transport stops.
func (t *transport) receivePackets() {
	sealed := make([]byte, math.MaxUint16)
	for {
		n, from, err := t.udp.ReadFrom(sealed)
		if err != nil {
			if !t.waitAfterError(err) {
				return
			}
			continue
		}
		p := &memberlist.Packet{Buf: sealed[:n], From: from, Timestamp: time.Now()}
		if t.blocked(memberlist.Address{Addr: from.String()}) || !t.open(p) {
			continue
		}
		select {
		case t.packets <- p:
		case <-t.stopped:
		}
	}
}

// waitAfterError pauses after a listener error, and reports whether the listener is still open.
func (t *transport) waitAfterError(err error) bool {
	if errors.Is(err, net.ErrClosed) {
		return false
	}
	t.failing.Do(func() { t.log.Warn("error on the gossip port; will retry", "error", err) })
	select {
	case <-time.After(listenPause):
		return true
	case <-t.stopped:
		return false
	}
}

// WriteToAddress implements memberlist.NodeAwareTransport. A packet to a blocked peer is
// silently dropped.
func (t *transport) WriteToAddress(b []byte, a memberlist.Address) (time.Time, error) {
	if t.blocked(a) {
		return time.Now(), nil
	}
	to, err := net.ResolveUDPAddr("udp", a.Addr)
	if err != nil {
		return time.Time{}, err
	}
	sealed := t.sealer().seal(b, packetAD())
	t.metrics.sent.WithLabelValues(overPackets).Add(float64(len(sealed)))
	_, err = t.udp.WriteTo(sealed, to)
	return time.Now(), err
}

// WriteTo implements memberlist.Transport.
func (t *transport) WriteTo(b []byte, addr string) (time.Time, error) {
	return t.WriteToAddress(b, memberlist.Address{Addr: addr})
}

// DialAddressTimeout implements memberlist.NodeAwareTransport. The timeout, and the deadlines of the
// stream, are extended by the member's allowance.
func (t *transport) DialAddressTimeout(a memberlist.Address, timeout time.Duration) (net.Conn, error) {
	if t.blocked(a) {
		return nil, errBlocked
	}
	peer := p2p.NodeID(a.Name)
	allowance := t.allowance(peer)
	ctx, cancel := context.WithTimeout(t.ctx, timeout+allowance)
	defer cancel()
	conn, err := t.network.dial(ctx, a.Addr)
	if err != nil {
		return nil, err
	}
	return &sealedConn{Conn: conn, transport: t, dialled: true, peer: peer, allowance: allowance, release: t.closeAtStop(conn)}, nil
}

// DialTimeout implements memberlist.Transport.
func (t *transport) DialTimeout(addr string, timeout time.Duration) (net.Conn, error) {
	return t.DialAddressTimeout(memberlist.Address{Addr: addr}, timeout)
}

// Shutdown implements memberlist.Transport.
func (t *transport) Shutdown() (err error) {
	t.stopOnce.Do(func() {
		close(t.stopped)
		err = errors.Join(t.tcp.Close(), t.udp.Close())
		t.wg.Wait()
	})
	return err
}
