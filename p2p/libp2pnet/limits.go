package libp2pnet

import (
	"errors"
	"fmt"
	"net/netip"
	"sync"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	"github.com/libp2p/go-libp2p/core/protocol"
	"github.com/libp2p/go-libp2p/p2p/host/resource-manager"
	"github.com/libp2p/go-libp2p/x/rate"
	ma "github.com/multiformats/go-multiaddr"
	manet "github.com/multiformats/go-multiaddr/net"
)

// Resource limits for peers and for unauthenticated clients.
const (
	maxConns      = 8192
	maxHandshakes = 1024
	// maxAddressHandshakes is the maximum number of unfinished handshakes from one address (for
	// IPv6, one /64), so that one unauthenticated client cannot use up maxHandshakes.
	maxAddressHandshakes = 128
	// maxPeerConns leaves room for connections from before a restart or a network failure
	// that are not yet known to be dead.
	maxPeerConns = 16
	// maxPeerStreams is several times what a peer needs: one per protocol.
	maxPeerStreams = 128
)

var errTooManyHandshakes = errors.New("libp2pnet: too many handshakes from this address")

// resourceLimiter wraps libp2p's resource manager, which limits connections and streams. It also
// limits unfinished handshakes per address, and counts rejections and strangers (connections that
// end before their handshake completes).
type resourceLimiter struct {
	network.ResourceManager
	host *Host

	mu         sync.Mutex
	handshakes map[netip.Prefix]int // unfinished, by address range
}

func newResourceLimiter(h *Host) (*resourceLimiter, error) {
	limits := rcmgr.PartialLimitConfig{
		System:      rcmgr.ResourceLimits{Conns: maxConns, ConnsInbound: maxConns, FD: maxConns},
		Transient:   rcmgr.ResourceLimits{Conns: maxHandshakes, ConnsInbound: maxHandshakes, FD: maxHandshakes},
		PeerDefault: rcmgr.ResourceLimits{ConnsInbound: maxPeerConns, StreamsInbound: maxPeerStreams},
	}.Build(rcmgr.InfiniteLimits)
	m, err := rcmgr.NewResourceManager(rcmgr.NewFixedLimiter(limits),
		rcmgr.WithMetricsDisabled(),
		// The default limit (after 16 connections from an address, one every five
		// seconds) would let anybody who shares a peer's address lock the peer out.
		rcmgr.WithConnRateLimiters(&rate.Limiter{}),
		rcmgr.WithLimitPerSubnet( // many nodes may share an address
			[]rcmgr.ConnLimitPerSubnet{{PrefixLength: 32, ConnCount: maxConns}},
			[]rcmgr.ConnLimitPerSubnet{{PrefixLength: 128, ConnCount: maxConns}}))
	if err != nil {
		return nil, fmt.Errorf("libp2p resource manager: %w", err)
	}
	return &resourceLimiter{ResourceManager: m, host: h, handshakes: map[netip.Prefix]int{}}, nil
}

// OpenConnection implements network.ResourceManager.
func (e *resourceLimiter) OpenConnection(dir network.Direction, usefd bool, addr ma.Multiaddr) (network.ConnManagementScope, error) {
	if dir == network.DirOutbound {
		return e.ResourceManager.OpenConnection(dir, usefd, addr)
	}
	from := prefixOf(addr)
	if !e.begin(from) {
		e.host.metrics.refused.WithLabelValues(refusedConnections).Inc()
		return nil, errTooManyHandshakes
	}
	scope, err := e.ResourceManager.OpenConnection(dir, usefd, addr)
	if err != nil {
		e.finish(from)
		e.host.metrics.refused.WithLabelValues(refusedConnections).Inc()
		return nil, err
	}
	return &connScope{ConnManagementScope: scope, limiter: e, from: from}, nil
}

// OpenStream implements network.ResourceManager.
func (e *resourceLimiter) OpenStream(p peer.ID, dir network.Direction) (network.StreamManagementScope, error) {
	scope, err := e.ResourceManager.OpenStream(p, dir)
	if dir == network.DirOutbound {
		return scope, err
	}
	if err != nil {
		e.host.metrics.refused.WithLabelValues(refusedStreams).Inc()
		e.host.recordOffence(nodeID(p), "streams", weightOverLimit, err)
		return nil, err
	}
	return &streamScope{StreamManagementScope: scope, host: e.host}, nil
}

func (e *resourceLimiter) begin(from netip.Prefix) bool {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.handshakes[from] >= maxAddressHandshakes {
		return false
	}
	e.handshakes[from]++
	return true
}

func (e *resourceLimiter) finish(from netip.Prefix) {
	e.mu.Lock()
	defer e.mu.Unlock()
	if e.handshakes[from]--; e.handshakes[from] <= 0 {
		delete(e.handshakes, from)
	}
}

// connScope is the resource scope of an inbound connection. libp2p calls SetPeer after the
// handshake, or only Done if the handshake failed.
type connScope struct {
	network.ConnManagementScope
	limiter       *resourceLimiter
	from          netip.Prefix
	handshakeOnce sync.Once
}

// SetPeer implements network.ConnManagementScope.
func (a *connScope) SetPeer(p peer.ID) error {
	a.handshakeOnce.Do(func() { a.limiter.finish(a.from) })
	err := a.ConnManagementScope.SetPeer(p)
	if err != nil {
		a.limiter.host.metrics.refused.WithLabelValues(refusedConnections).Inc()
	}
	return err
}

// Done implements network.ResourceScopeSpan.
func (a *connScope) Done() {
	a.handshakeOnce.Do(func() {
		a.limiter.finish(a.from)
		a.limiter.host.metrics.refused.WithLabelValues(refusedStranger).Inc()
	})
	a.ConnManagementScope.Done()
}

// streamScope is the resource scope of an inbound stream. libp2p calls SetProtocol when both sides
// have agreed on a protocol, or only Done if they have not.
type streamScope struct {
	network.StreamManagementScope
	host   *Host
	agreed sync.Once
}

// SetProtocol implements network.StreamManagementScope.
func (i *streamScope) SetProtocol(p protocol.ID) error {
	i.agreed.Do(func() {})
	return i.StreamManagementScope.SetProtocol(p)
}

// Done implements network.ResourceScopeSpan.
func (i *streamScope) Done() {
	i.agreed.Do(func() { i.host.metrics.refused.WithLabelValues(refusedProtocol).Inc() })
	i.StreamManagementScope.Done()
}

// prefixOf returns the range of addresses that a single client is assumed to control.
func prefixOf(addr ma.Multiaddr) netip.Prefix {
	ip, err := manet.ToIP(addr)
	if err != nil {
		return netip.Prefix{}
	}
	a, _ := netip.AddrFromSlice(ip)
	a = a.Unmap()
	bits := 32
	if a.Is6() {
		bits = 64
	}
	p, _ := a.Prefix(bits) // the zero prefix for the zero address
	return p
}
