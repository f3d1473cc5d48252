package libp2pnet

import (
	"slices"
	"time"

	pubsub "github.com/libp2p/go-libp2p-pubsub"
	"github.com/libp2p/go-libp2p/core/network"
	"github.com/libp2p/go-libp2p/core/peer"
)

// helloPatience is how long a peer whose subscriptions were forgotten has to announce them
// again. It is longer than gossipsub waits before it opens a stream anew.
const helloPatience = 2 * time.Second

// forget notes that gossipsub has forgotten a peer's subscriptions. It does so when its
// stream to the peer ends. A peer announces them at the beginning of its own stream alone.
// If only one of the two streams ended, as happens when one of two connections closes, the
// peer would get no more messages from here, for as long as they are connected.
func (h *Host) forget(pid peer.ID) {
	h.wantedMu.Lock()
	h.forgotten[pid] = time.Now()
	h.wantedMu.Unlock()
	h.wakeKeeper()
}

// strangers returns the peers whose connections must begin anew, since their subscriptions
// are still unknown. It reports whether it must be called again later. The caller holds
// wantedMu.
//
// On a busy machine, the new connection may bring the subscriptions before gossipsub has handled
// the end of the old one. It then forgets them again, and the peer is returned once more.
func (h *Host) strangers(now time.Time) (renew []peer.ID, again bool) {
	for pid, since := range h.forgotten {
		switch {
		case !h.connected(pid) || h.greeted(pid, since):
			delete(h.forgotten, pid)
		case now.Sub(since) < helloPatience:
			again = true
		default:
			renew = append(renew, pid)
			delete(h.forgotten, pid)
		}
	}
	return renew, again
}

// greeted reports whether gossip flows both ways, on a stream that the peer opened after
// the given time.
func (h *Host) greeted(pid peer.ID, since time.Time) bool {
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
