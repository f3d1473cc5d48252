package libp2pnet

import (
	"slices"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
)

// resubscribeTimeout is how long a peer whose subscriptions were forgotten has to announce them
// again. It is longer than gossipsub's delay before reopening a stream.
const resubscribeTimeout = 2 * time.Second

// markForgotten records that gossipsub has forgotten a peer's subscriptions, which it does when its
// stream to the peer ends. A peer announces its subscriptions only at the start of its own stream.
// If just one of the two streams ends, as when one of two connections closes, the peer would get no
// more messages from this node for as long as they stay connected.
func (h *Host) markForgotten(pid peer.ID) {
	h.wantedMu.Lock()
	h.forgotten[pid] = time.Now()
	h.wantedMu.Unlock()
	h.wakeMaintainer()
}

// peersToReconnect returns the peers that must be reconnected because their subscriptions are still
// unknown. It also reports whether it must be called again later. The caller holds wantedMu.
//
// On a busy machine, the new connection may deliver the subscriptions before gossipsub has handled
// the end of the old one. gossipsub then forgets them again, and the peer is returned once more.
func (h *Host) peersToReconnect(now time.Time) (renew []peer.ID, again bool) {
	for pid, since := range h.forgotten {
		switch {
		case !h.connected(pid) || h.resubscribed(pid, since):
			delete(h.forgotten, pid)
		case now.Sub(since) < resubscribeTimeout:
			again = true
		default:
			renew = append(renew, pid)
			delete(h.forgotten, pid)
		}
	}
	return renew, again
}

// resubscribed reports whether gossip streams are open in both directions and the peer opened its
// stream after the given time.
func (h *Host) resubscribed(pid peer.ID, since time.Time) bool {
	var in, out bool
	for _, c := range h.swarm.ConnsToPeer(pid) {
		for _, s := range c.GetStreams() {
			if !slices.Contains(pubsub.GossipSubDefaultProtocols, s.Protocol()) {
				continue
			}
			inbound := s.Stat().Direction == network.DirInbound
			in = in || inbound && s.Stat().Opened.After(since)
			out = out || !inbound
		}
	}
	return in && out
}
