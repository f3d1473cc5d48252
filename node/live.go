package node

import (
	"context"
	"fmt"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/node/httpapi"
	"grapevine/p2p"
	"grapevine/services/feeds/live"
	"grapevine/services/social"
	"grapevine/store"
)

// startLive starts the live service, which feeds the streams.
func (n *Node) startLive(metrics prometheus.Registerer, posts live.Posts, inbox live.Inbox, timelines live.Timelines) streams {
	n.live = live.New(live.Config{
		Store: n.store, Ring: (*liveRing)(n), Posts: posts, Inbox: inbox, Timelines: timelines,
		StableFor: n.store.StableFor, Steady: n.store.Steady, HadOutage: n.store.HadOutage, Watermarks: n.store.Watermarks(),
		Now: n.deps.Now, MaxStreams: n.cfg.MaxStreams, Logger: n.log, Metrics: metrics,
	})
	n.listeners.add(n.live.Listen)
	n.parts.add("live streams", until(func(ctx context.Context) {
		select {
		case <-n.store.Serving():
			n.live.Run(ctx)
		case <-ctx.Done():
			n.live.Drain()
		}
	}))
	return streams{n.live}
}

// logInsTopic carries the ids of accounts that have had logins revoked.
const logInsTopic = "log-ins"

// followLogIns closes a login's streams when the login is revoked, on whichever node that happens.
// Owners notice the changed rows; all other nodes are notified. A stream that misses both closes at
// its next token check.
func (n *Node) followLogIns() (err error) {
	n.logIns, err = n.deps.Broadcaster.Join(logInsTopic, func(_ p2p.NodeID, user []byte) {
		n.live.Recheck(string(user))
		if string(user) == social.Operators {
			n.emoji.Reload()
		}
	})
	if err != nil {
		return fmt.Errorf("login topic: %w", err)
	}
	n.parts.add("the login topic", n.logIns.Close)
	n.invalidators.add(n.live.Invalidate)
	return nil
}

// logInEnded notifies all nodes that logins of an account have been revoked.
func (n *Node) logInEnded(ctx context.Context, user string) {
	n.live.Recheck(user)
	if err := n.logIns.Publish(ctx, []byte(user)); err != nil {
		n.log.Debug("could not announce a logout to other nodes", "error", err)
	}
}

// streams implements httpapi.Live.
type streams struct{ service *live.Service }

// Open implements httpapi.Live.
func (s streams) Open(ctx context.Context, who social.Identity, channels []string, after string, types ...string) (httpapi.Stream, error) {
	opened, err := s.service.Open(ctx, who, channels, after, types...)
	if err != nil {
		return nil, err
	}
	return opened, nil
}

// liveRing implements live.Ring.
type liveRing Node

// Partitions implements live.Ring.
func (h *liveRing) Partitions() int { return (*Node)(h).partitions() }

// PartitionOf implements live.Ring.
func (h *liveRing) PartitionOf(slot store.Slot) store.Partition {
	return h.store.Ring().PartitionOf(slot)
}
