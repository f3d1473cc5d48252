package libp2pnet

import (
	"github.com/libp2p/go-libp2p/core/connmgr"
	"github.com/libp2p/go-libp2p/core/control"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
	ma "github.com/multiformats/go-multiaddr"

	"grapevine/p2p"
)

// Block cuts this node off from the peers for which blocked returns true, in both
// directions, for fault injection. It closes their connections and refuses new ones until
// Block is called again; nil removes the block. blocked must be safe for concurrent use
// and must not block.
func (h *Host) Block(blocked func(p2p.NodeID) bool) {
	if blocked == nil {
		blocked = func(p2p.NodeID) bool { return false }
	}
	h.blocked.Store(&blocked)
	for _, pid := range h.swarm.Peers() {
		if blocked(nodeID(pid)) {
			_ = h.swarm.ClosePeer(pid)
		}
	}
	h.mu.RLock()
	for _, r := range h.remotes {
		r.resetBackoff()
	}
	h.mu.RUnlock()
	h.wakeMaintainer()
}

// isDenied reports whether connections with a peer are currently refused, because it is
// blocked, refused by Config.Refuses, or banned for its offences.
func (h *Host) isDenied(id p2p.NodeID) bool {
	return h.isBlocked(id) || h.isRefused(id) || h.offences.banned(id)
}

func (h *Host) isRefused(id p2p.NodeID) bool { return h.cfg.Refuses != nil && h.cfg.Refuses(id) }

func (h *Host) isBlocked(id p2p.NodeID) bool {
	blocked := h.blocked.Load()
	return blocked != nil && (*blocked)(id)
}

// gater makes libp2p reject connections with blocked or banned peers. It does so as soon as the
// peer is known: before dialling, or after the security handshake.
type gater struct{ h *Host }

var _ connmgr.ConnectionGater = gater{}

func (g gater) allows(p peer.ID) bool { return !g.h.isDenied(nodeID(p)) }

func (g gater) InterceptPeerDial(p peer.ID) bool                 { return g.allows(p) }
func (g gater) InterceptAddrDial(p peer.ID, _ ma.Multiaddr) bool { return g.allows(p) }
func (g gater) InterceptAccept(network.ConnMultiaddrs) bool      { return true }
func (g gater) InterceptSecured(_ network.Direction, p peer.ID, conn network.ConnMultiaddrs) bool {
	g.h.private.identified(conn, nodeID(p))
	if g.h.offences.banned(nodeID(p)) {
		g.h.metrics.refused.WithLabelValues(refusedBanned).Inc()
	}
	return g.allows(p)
}
func (g gater) InterceptUpgraded(c network.Conn) (bool, control.DisconnectReason) {
	return g.allows(c.RemotePeer()), 0
}
