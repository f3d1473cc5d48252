package libp2pnet

import (
	"time"

	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"

	"grapevine/p2p"
)

const (
	// disconnectDelay is how long a connection is kept after its peer was removed from the wanted
	// set. False alarms of the failure detector are shorter. A TCP connection that was interrupted
	// for longer would need about as long again to recover by itself.
	disconnectDelay = 3 * time.Second
	// stagger is how long the node with the greater id waits for the other to connect, so
	// that two nodes do not open two connections to each other.
	stagger = 300 * time.Millisecond
	// redialInterval is the interval at which maintainConnections retries peers that it could not
	// reach.
	redialInterval = 250 * time.Millisecond
)

// SetPeers sets the peers to which the host keeps connections. It connects to them, and
// reconnects with backoff. A peer that is new to the set is dialled at once, regardless
// of earlier failures. Connections to peers that are no longer in the set are closed
// after 3 seconds. The node's own id is ignored.
func (h *Host) SetPeers(ids []p2p.NodeID) {
	now := time.Now()
	wanted := make(map[p2p.NodeID]time.Time, len(ids))
	var added []p2p.NodeID
	h.wantedMu.Lock()
	for _, id := range ids {
		since, known := h.wanted[id]
		if !known {
			added, since = append(added, id), now
		}
		wanted[id] = since
		delete(h.leaving, id)
	}
	delete(wanted, h.self)
	for id := range h.wanted {
		if _, still := wanted[id]; !still {
			h.leaving[id] = now
		}
	}
	h.wanted = wanted
	h.wantedMu.Unlock()
	for _, id := range added {
		h.ResetBackoff(id)
	}
	for _, pid := range h.swarm.Peers() {
		if h.isRefused(nodeID(pid)) {
			_ = h.swarm.ClosePeer(pid)
		}
	}
	h.wakeMaintainer()
}

// ResetBackoff makes the next call to a peer dial at once. Call it when there is evidence
// that the peer is alive.
func (h *Host) ResetBackoff(id p2p.NodeID) {
	h.mu.RLock()
	r := h.remotes[id]
	h.mu.RUnlock()
	if r != nil {
		r.resetBackoff()
	}
	h.wakeMaintainer()
}

// Reachable reports whether there is a connection to the peer right now.
func (h *Host) Reachable(id p2p.NodeID) bool {
	if id == h.self {
		return true
	}
	pid, err := peer.Decode(string(id))
	return err == nil && h.connected(pid)
}

func (h *Host) connected(pid peer.ID) bool {
	return h.swarm.Connectedness(pid) == network.Connected
}

func (h *Host) wakeMaintainer() {
	select {
	case h.maintainerWake <- struct{}{}:
	default:
	}
}

// maintainConnections maintains the wanted connections until the host closes. It sleeps while there
// is nothing to do.
func (h *Host) maintainConnections() {
	timer := time.NewTimer(0)
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
		case <-h.maintainerWake:
		case <-h.ctx.Done():
			return
		}
		if h.reconcile(time.Now()) {
			timer.Reset(redialInterval)
		}
	}
}

// reconcile starts the dials and closes the connections that are due. It reports whether it must be
// called again later.
func (h *Host) reconcile(now time.Time) (again bool) {
	var dials, closes []p2p.NodeID
	h.wantedMu.Lock()
	for id, since := range h.wanted {
		if h.Reachable(id) {
			continue
		}
		again = true
		if h.self < id || now.Sub(since) >= stagger {
			dials = append(dials, id)
		}
	}
	for id, since := range h.leaving {
		if now.Sub(since) < disconnectDelay {
			again = true
			continue
		}
		closes = append(closes, id)
		delete(h.leaving, id)
	}
	renew, later := h.peersToReconnect(now)
	h.wantedMu.Unlock()
	for _, pid := range renew {
		h.metrics.gossipRenewed.Inc()
		_ = h.swarm.ClosePeer(pid)
	}
	for _, id := range dials {
		if r, err := h.remote(id); err == nil {
			_, _ = h.dial(r)
		}
	}
	for _, id := range closes {
		h.disconnect(id)
	}
	return again || later
}

func (h *Host) disconnect(id p2p.NodeID) {
	if pid, err := peer.Decode(string(id)); err == nil {
		_ = h.swarm.ClosePeer(pid)
	}
}

// notifiee returns the callbacks for opened and closed connections.
func (h *Host) notifiee() network.Notifiee {
	return &network.NotifyBundle{
		ConnectedF: func(_ network.Network, c network.Conn) {
			h.ResetBackoff(nodeID(c.RemotePeer()))
		},
		DisconnectedF: func(network.Network, network.Conn) { h.wakeMaintainer() },
	}
}
