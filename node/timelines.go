package node

import (
	"grapevine/services/feeds/timeline"
)

// startTimelines returns the timeline service, and starts removing the home timelines that earlier releases stored.
func (n *Node) startTimelines(posts timeline.Posts) *timeline.Service {
	n.periodic = append(n.periodic, timeline.RemoveStoredHomes(n.store))
	timelines := timeline.New(timeline.Config{
		Rows: n.store, Posts: posts, Cache: n.cache, Versions: n.store, PartitionOf: (*liveRing)(n).PartitionOf, Prefetcher: n.store, HasFederated: n.policy.HasFederated,
		Watermarks: n.store.Watermarks(),
	})
	n.listeners.add(timelines.Listen)
	return timelines
}
