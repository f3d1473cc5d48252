package routing

import (
	"context"
	"errors"
	"slices"
	"time"

	"grapevine/p2p"
	"grapevine/store/replica"
)

// patience is how many times the 95th percentile an optional call may take. It is above the delay
// of a hedge, because repeating the call here costs more than a read of rows.
const patience = 4

// Preferred returns the home node of an account for requests that any node can serve, and whether
// this node owns the account's rows too. The ID is empty if there is no home node in this zone, or
// if this node stores no data: such a node is there to serve requests from its own caches.
func (h *Homes) Preferred(account string) (home p2p.Member, owner bool) {
	order, _, _ := h.Of(account)
	v := h.view.Load()
	if len(order) == 0 || !v.stores || v.ring.Zone(order[0]) != h.cfg.Zone {
		return p2p.Member{}, false
	}
	return v.peers[order[0]].Member, slices.Contains(order, h.cfg.Transport.Self())
}

// Healthy reports whether a peer has been answering well enough to Try it.
func (h *Homes) Healthy(node p2p.NodeID) bool {
	return h.tries.healthy(replica.OpRead, node) && !h.cfg.Router.Ejected(replica.OpRead, node)
}

// Try sends a request that this node could also serve itself, and gives up if the reply takes much
// longer than usual. The peer keeps the deadline of ctx, so it does not cut its reply short.
func (h *Homes) Try(ctx context.Context, to p2p.NodeID, protocol string, request []byte) ([]byte, error) {
	usual := max(h.tries.HedgeAfter(replica.OpRead), h.cfg.Router.HedgeAfter(replica.OpRead))
	call, giveUp := context.WithCancel(ctx)
	defer giveUp()
	defer time.AfterFunc(max(slowFloor, patience*usual), giveUp).Stop()
	done := h.tries.Begin(replica.OpRead, to)
	reply, err := h.cfg.Transport.Call(call, to, protocol, request)
	switch _, refused := errors.AsType[*p2p.RemoteError](err); {
	case err == nil:
		done(replica.Answered)
	case refused:
		done(replica.Refused)
	case call.Err() != nil:
		done(replica.Abandoned)
	default:
		done(replica.Unreachable)
	}
	return reply, err
}

// healthy reports whether a node has the best rank.
func (r *Router) healthy(op replica.Op, node p2p.NodeID) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.of(op, node).rank(r.cfg.Now()) == fine
}
