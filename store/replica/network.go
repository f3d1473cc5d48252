package replica

import (
	"context"
	"sync/atomic"

	"golang.org/x/time/rate"

	"grapevine/p2p"
	"grapevine/p2p/relay"
)

// network knows which peers can be reached, orders them by health, calls them, and guards the handlers of their calls.
type network struct {
	*base
	copies     *localCopies
	kicks      kickQueue
	membership membershipState // set by Open

	links        *relay.Transport // all requests and messages go through it
	rerouted     signal           // the route to a peer has changed
	guard        guard
	newerWarning rate.Sometimes // limits warnings about peers that run a later build
	refusals     refusals
	outages      outages

	topologyChanged atomic.Int64  // time from the start to the last change of the ring or of reachability
	peerLost        atomic.Int64  // time from the start to when a member last became unreachable
	livenessChanges atomic.Uint64 // how often a member has become reachable or unreachable
}

// membershipState is what the parts need of membership.Manager. The manager in turn needs them to change the ring, so
// it is opened after them.
type membershipState interface {
	Notice(peer p2p.NodeID, digest uint64) bool
	Exchange(context.Context, p2p.NodeID) error
	Diverged() bool
	IsPrepared() bool
	Leaving() bool
	Redirects() bool
}

func newNetwork(b *base, copies *localCopies, kicks kickQueue) *network {
	return &network{base: b, copies: copies, kicks: kicks, newerWarning: rate.Sometimes{Interval: newerWarningInterval}}
}

// openLinks starts the transport that relays around failed links.
func (nw *network) openLinks() {
	nw.links = relay.New(relay.Config{
		Transport: nw.cfg.Transport, Members: nw.cfg.Members, Log: nw.log,
		Wanted: nw.needsRoute, Changed: nw.rerouted.raise,
	})
}
