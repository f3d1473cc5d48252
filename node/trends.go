package node

import (
	"context"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/p2p"
	"grapevine/services/content/posts"
	"grapevine/services/discovery/trends"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// protoTrends requests a node's counts for some partitions. The messages are defined in
// services/discovery/trends.
const protoTrends = "node/trends"

// startTrends starts counting trends, and returns the service that combines the counts
// of all nodes, and this node's counter.
func (n *Node) startTrends(metrics prometheus.Registerer, postService *posts.Service) (*trends.Service, *trends.Counter) {
	counter := trends.NewCounter(trends.CounterConfig{
		Log: n.store, Rows: n.store, Partitions: n.partitions, Views: postService.Views,
		Posts: func(wanted []store.Partition, before string, limit int) ([]store.Entry, error) {
			return n.store.ScanIndexHere(store.IndexRange{Family: schema.FamilyPost, After: before, Reverse: true, Limit: limit}, wanted)
		},
		PartitionOf: func(slot store.Slot) store.Partition { return n.store.Ring().PartitionOf(slot) },
		Serves:      func(p store.Partition) bool { return n.owns(p) && !n.store.Lags(p) },
		Now:         n.deps.Now, Logger: n.log, Metrics: metrics,
	})
	n.deps.Transport.Handle(protoTrends, func(ctx context.Context, _ p2p.NodeID, request []byte) ([]byte, error) {
		return counter.Answer(ctx, request)
	})
	n.parts.add("trend counting", n.onceActive(counter.Run))
	return trends.New(trendNodes{(*searchNodes)(n)}).With(postService, n.store), counter
}

// trendNodes implements trends.Nodes. Partitions are assigned to nodes as for a search.
type trendNodes struct{ *searchNodes }

// Ask implements trends.Nodes.
func (c trendNodes) Ask(ctx context.Context, node string, request []byte) ([]byte, error) {
	return c.deps.Transport.Call(ctx, p2p.NodeID(node), protoTrends, request)
}
