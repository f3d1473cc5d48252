package node

import (
	"context"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/services/discovery/search"
	"grapevine/services/discovery/search/text"
	"grapevine/services/platform/scatter"
	"grapevine/store"
)

// protoSearch asks a node to search some partitions. Its messages are those of services/discovery/search.
const protoSearch = "node/search/2"

// startSearch starts the indexer and returns it with the service that searches all nodes.
func (n *Node) startSearch(metrics prometheus.Registerer, posts search.Posts, users search.Users, relations search.Relations) (*search.Service, *search.Indexer) {
	engine := n.deps.Index
	if engine == nil {
		engine = new(text.Memory)
	}
	indexer := search.NewIndexer(search.IndexerConfig{
		Pace:   n.store.Pace,
		Engine: engine, Log: n.store, Rows: n.store, Scan: n.scanPartition,
		Partitions:  n.partitions,
		PartitionOf: func(slot store.Slot) store.Partition { return n.store.Ring().PartitionOf(slot) },
		Owns:        n.owns,
		Serves:      func(p store.Partition) bool { return n.owns(p) && !n.store.Lags(p) },
		Logger:      n.log, Metrics: metrics,
	})
	n.deps.Transport.Handle(protoSearch, func(ctx context.Context, _ p2p.NodeID, request []byte) ([]byte, error) {
		return indexer.Answer(ctx, request)
	})
	n.parts.add("the search index", n.onceActive(indexer.Run))
	return search.New(search.ServiceConfig{
		Posts: posts, Users: users, Relations: relations, Nodes: (*searchNodes)(n), Self: string(n.deps.Transport.Self()), Metrics: metrics,
	}), indexer
}

func (n *Node) partitions() int {
	if ring := n.store.Ring(); ring != nil {
		return ring.Partitions()
	}
	return 0
}

func (n *Node) owns(p store.Partition) bool {
	ring := n.store.Ring()
	return ring != nil && slices.Contains(ring.Owners(p), n.ID())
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
func (s *searchNodes) Assign(partitions []store.Partition, tried func(node string, p store.Partition) bool) map[string][]store.Partition {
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
