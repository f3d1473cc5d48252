package node

import (
	"context"

	"grapevine/node/apitypes"
	"grapevine/node/ops/health"
	"grapevine/p2p"
	"grapevine/services/discovery/insights"
	"grapevine/services/moderation"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// protoInsights requests a node's statistics for some partitions. The messages are defined in
// services/discovery/insights.
const protoInsights = "node/insights"

// startInsights starts computing the statistics that other nodes and operators request. It returns
// the service that sums the statistics of all nodes, and the cache of the public ones.
func (n *Node) startInsights() (*insights.Service, *insights.Census) {
	counter := insights.NewCounter(insights.Config{
		Rows: n.store,
		Users: func(p store.Partition, after string, limit int) ([]store.Entry, error) {
			return n.store.ScanIndexHere(store.IndexRange{Family: schema.FamilyUser, After: after, Limit: limit}, []store.Partition{p})
		},
		Serves:   func(p store.Partition) bool { return n.owns(p) && !n.store.Lags(p) },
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

// adminOverview implements httpapi.Config.AdminOverview.
func (n *Node) adminOverview(moderators *moderation.Service, census *insights.Census) func(context.Context, social.Identity) (apitypes.AdminOverview, error) {
	return func(ctx context.Context, who social.Identity) (none apitypes.AdminOverview, _ error) {
		if err := moderators.CheckAdmin(ctx, who); err != nil {
			return none, err
		}
		reports, err := n.operator.Overview(ctx, false, false)
		out, totals := health.ForAdmins(reports), census.Totals(ctx)
		out.Members, out.Posts, out.Active = totals.Users, totals.Posts, totals.Active
		for _, w := range totals.Weeks {
			out.Weeks = append(out.Weeks, apitypes.ActivityWeek(w))
		}
		return out, err
	}
}
