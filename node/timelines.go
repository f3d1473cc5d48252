package node

import (
	"grapevine/services/timeline"
)

// startTimelines returns the timeline service, and starts removing the home timelines that earlier releases stored.
func (n *Node) startTimelines(posts timeline.Posts) *timeline.Service {
	sweeper := &timeline.Sweeper{Rows: n.store, View: n.store.View, Partitions: n.partitions, Leads: n.store.Leads, Upgraded: n.isUpgraded, Logger: n.log}
	n.parts.add("the removal of stored home timelines", n.onceServing(sweeper.Run))
	timelines := timeline.New(timeline.Config{
		Rows: n.store, Posts: posts, Cache: n.cache, Versions: n.store, PartitionOf: (*liveRing)(n).PartitionOf, Prefetcher: n.store, HasFederated: n.policy.HasFederated,
	})
	n.listeners.add(timelines.Listen)
	return timelines
}
