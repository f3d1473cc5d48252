package node

import (
	"context"
	"slices"
	"time"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/services/content/posts"
	"grapevine/services/discovery/insights"
	"grapevine/services/discovery/search"
	"grapevine/services/discovery/search/text"
	"grapevine/services/discovery/trends"
	"grapevine/services/platform/scatter"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// discoveryParts answer questions about all partitions. Each node indexes its own.
type discoveryParts struct {
	search   *search.Service
	trends   *trends.Service
	insights *insights.Service
	census   *insights.Census
	// isIndexed reports whether this node serves searches and trends for a partition.
	isIndexed func(store.Partition) bool
}

func (n *Node) buildDiscovery(c contentParts) discoveryParts {
	searching, indexer := n.startSearch(c.posts, c.users, c.graph)
	trending, counter := n.startTrends(c.posts)
	statistics, census := n.startInsights()
	return discoveryParts{
		search: searching, trends: trending, insights: statistics, census: census,
		isIndexed: func(p store.Partition) bool { return indexer.Ready(p) && counter.Ready(p) },
	}
}

// protoSearch asks a node to search some partitions. Its messages are those of services/discovery/search.
const protoSearch = "node/search/2"

// startSearch starts the indexer and returns it with the service that searches all nodes.
func (n *Node) startSearch(
	posts search.Posts, users search.Users, relations search.Relations,
) (*search.Service, *search.Indexer) {
	engine := n.deps.Index
	if engine == nil {
		engine = new(text.Memory)
	}
	indexer := search.NewIndexer(search.IndexerConfig{
		Pace:   n.paceIndexing,
		Engine: engine, Log: n.store, Rows: n.store, Scan: n.scanPartition,
		Partitions:  n.partitions,
		PartitionOf: n.partitionOf,
		Owns:        n.owns,
		Serves:      n.serves,
		Logger:      n.log, Metrics: n.metrics, Outcome: n.watchReader("watch_search_index"),
	})
	n.deps.Transport.Handle(protoSearch, func(ctx context.Context, _ p2p.NodeID, request []byte) ([]byte, error) {
		return indexer.Answer(ctx, request)
	})
	n.parts.add("the search index", n.onceActive(indexer.Run))
	return search.New(search.ServiceConfig{
		Posts: posts, Users: users, Relations: relations, Nodes: (*searchNodes)(n), Self: string(n.ID()),
		Metrics: n.metrics,
	}), indexer
}

// paceIndexing paces the indexing of a partition, unless no other owner can answer searches meanwhile.
func (n *Node) paceIndexing(ctx context.Context, p store.Partition, took time.Duration) {
	standsIn := func(owner p2p.NodeID) bool { return owner != n.ID() && n.deps.Members.Alive(owner) }
	if slices.ContainsFunc(n.store.Ring().Owners(p), standsIn) {
		n.store.Pace(ctx, took)
	}
}

// scanPartition visits this node's copy of a partition, whether or not it has caught up.
func (n *Node) scanPartition(ctx context.Context, p store.Partition, visit func(store.Entry) error) error {
	return n.store.Export(ctx, p, true, func(*causal.Vector) error { return nil }, visit)
}

// searchNodes implements search.Nodes.
type searchNodes Node

// Partitions implements search.Nodes.
func (s *searchNodes) Partitions() int { return (*Node)(s).partitions() }

// Assign implements search.Nodes.
func (s *searchNodes) Assign(
	partitions []store.Partition, tried func(node string, p store.Partition) bool,
) map[string][]store.Partition {
	ring, self := s.store.Ring(), s.deps.Transport.Self()
	if ring == nil {
		return nil
	}
	alive := map[p2p.NodeID]bool{}
	for _, m := range s.deps.Members.Members() {
		alive[m.ID] = m.Alive
	}
	var fit []p2p.NodeID
	return scatter.Cover(self, partitions, func(p store.Partition) []p2p.NodeID {
		fit = slices.DeleteFunc(append(fit[:0], ring.Owners(p)...), func(id p2p.NodeID) bool {
			return !alive[id] || tried(string(id), p) || id == self && s.store.Lags(p)
		})
		return scatter.Nearest(fit, func(id p2p.NodeID) bool { return s.cfg.Zone != "" && ring.Zone(id) == s.cfg.Zone })
	})
}

// Ask implements search.Nodes.
func (s *searchNodes) Ask(ctx context.Context, node string, request []byte) ([]byte, error) {
	return s.deps.Transport.Call(ctx, p2p.NodeID(node), protoSearch, request)
}

// protoTrends requests a node's counts for some partitions. The messages are defined in
// services/discovery/trends.
const protoTrends = "node/trends"

// startTrends starts counting trends, and returns the service that combines the counts
// of all nodes, and this node's counter.
func (n *Node) startTrends(postService *posts.Service) (*trends.Service, *trends.Counter) {
	counter := trends.NewCounter(trends.CounterConfig{
		Log: n.store, Rows: n.store, Partitions: n.partitions, Views: postService.Views,
		Posts: func(wanted []store.Partition, before string, limit int) ([]store.Entry, error) {
			older := store.IndexRange{Family: schema.FamilyPost, After: before, Reverse: true, Limit: limit}
			return n.store.ScanIndexHere(older, wanted)
		},
		PartitionOf: n.partitionOf,
		Serves:      n.serves,
		Now:         n.deps.Now, Logger: n.log, Metrics: n.metrics, Outcome: n.watchReader("watch_trends"),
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

// protoInsights requests a node's statistics for some partitions. The messages are defined in
// services/discovery/insights.
const protoInsights = "node/insights"

// startInsights starts computing the statistics that other nodes and operators request. It returns
// the service that sums the statistics of all nodes, and the cache of the public ones.
func (n *Node) startInsights() (*insights.Service, *insights.Census) {
	counter := insights.NewCounter(insights.Config{
		Rows: n.store,
		Users: func(p store.Partition, after string, limit int) ([]store.Entry, error) {
			next := store.IndexRange{Family: schema.FamilyUser, After: after, Limit: limit}
			return n.store.ScanIndexHere(next, []store.Partition{p})
		},
		Serves:   n.serves,
		Versions: n.versions,
		Logger:   n.log,
	})
	n.deps.Transport.Handle(protoInsights, func(ctx context.Context, _ p2p.NodeID, request []byte) ([]byte, error) {
		return counter.Answer(ctx, request)
	})
	n.parts.add("insight counting", until(counter.Run))
	service := insights.New(insightNodes{(*searchNodes)(n)}, n.deps.Now)
	census := insights.NewCensus(service)
	n.parts.add("the census", until(census.Run))
	return service, census
}

// versions returns for each partition a number that changes with its rows.
func (n *Node) versions() []uint64 {
	var sums []uint64
	for _, p := range n.store.Status() {
		sums = append(sums, p.VectorSum)
	}
	return sums
}

// insightNodes implements insights.Nodes. Partitions are assigned to nodes as for a search.
type insightNodes struct{ *searchNodes }

// Ask implements insights.Nodes.
func (f insightNodes) Ask(ctx context.Context, node string, request []byte) ([]byte, error) {
	return f.deps.Transport.Call(ctx, p2p.NodeID(node), protoInsights, request)
}
