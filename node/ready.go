package node

import (
	"cmp"
	"context"
	"strings"
	"time"

	"grapevine/node/config"
	"grapevine/services/platform/logtail"
)

const (
	// settleTime is the longest that a node with a ring waits to catch up before it announces
	// itself as ready. Until it has caught up, other owners serve its partitions.
	settleTime = 10 * time.Second
	// readyPoll is the interval at which a starting node checks its readiness conditions.
	readyPoll = 20 * time.Millisecond
)

// announceReady calls OnReady once the node has caught up (or settleTime has passed) and search and
// trends work.
func (n *Node) announceReady(ctx context.Context, ready config.Ready) {
	select {
	case <-n.store.Serving():
	case <-ctx.Done():
		return
	}
	n.warnOfIgnoredSettings(n.store.Ring().Cluster())
	n.awaitActive(ctx, settleTime)
	pollUntil(ctx, n.operator.Indexed)
	pollUntil(ctx, n.upgrade.IsKnown)
	if ctx.Err() != nil || n.isRevoked() {
		return
	}
	n.log.Info("serving", "http", ready.HTTP, "p2p", ready.P2P, "gossip", ready.Gossip, "id", ready.ID)
	if code := n.FirstAdminCode(ctx); code != "" {
		ready.FirstAdmin = cmp.Or(strings.TrimSuffix(n.cfg.PublicURL, "/"), ready.URL) + "/#/join/" + code
		n.log.Info("this community is new: sign up as its first admin with this link, which works once, within a week", "link", ready.FirstAdmin)
	}
	if n.cfg.OnReady != nil {
		n.cfg.OnReady(ready)
	}
}

// onceActive is like onceServing, for a component that looks for partitions to index at its start
// and then once per logtail.Interval. If it started just before the node caught up, it would delay
// readiness by a whole beat.
func (n *Node) onceActive(run func(context.Context)) func() error {
	return n.onceServing(func(ctx context.Context) {
		n.awaitActive(ctx, logtail.Interval)
		run(ctx)
	})
}

// awaitActive waits until the node is active, for at most limit.
func (n *Node) awaitActive(ctx context.Context, limit time.Duration) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	pollUntil(ctx, n.Active)
}

// pollUntil waits until a condition holds or ctx ends.
func pollUntil(ctx context.Context, holds func() bool) {
	poll := time.NewTicker(readyPoll)
	defer poll.Stop()
	for ctx.Err() == nil && !holds() {
		select {
		case <-poll.C:
		case <-ctx.Done():
		}
	}
}
