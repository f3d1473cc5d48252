package node

import (
	"grapevine/services/timeline"
)

// startTimelines returns the timeline service, and starts the work that bounds home timelines.
func (n *Node) startTimelines(posts timeline.Posts) *timeline.Service {
	n.retention = timeline.NewRetention(timeline.RetentionConfig{
		Rows: n.store, View: n.store.View, Partitions: (*liveNodes)(n).Partitions, Leads: n.store.Leads, Owners: n.ownerCount,
		Now: n.deps.Now, Limits: n.deps.HomeLimits, Logger: n.log,
	})
	n.parts.add("the trimming of home timelines", n.onceServing(n.retention.Run))
	return timeline.New(timeline.Config{Rows: n.store, Posts: posts, Retention: n.retention, Prefetcher: n.store, HasFederated: n.policy.HasFederated})
}

// Retention returns what bounds the node's home timelines, so that simulations need not wait for a
// daily sweep.
func (n *Node) Retention() *timeline.Retention { return n.retention }
