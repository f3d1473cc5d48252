package node

import (
	"context"
	"slices"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/p2p"
	"grapevine/services/content/posts"
	"grapevine/services/integrations/jobs"
	"grapevine/services/integrations/jobs/builtin"
	"grapevine/services/moderation"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/services/transfer/accountarchive"
	"grapevine/store"
)

// protoJobs requests jobs from the node that leads a queue. The messages are defined in
// services/integrations/jobs.
const protoJobs = "node/jobs"

// startJobs starts dispatching jobs to workers, for the partitions that this node leads.
func (n *Node) startJobs(metrics prometheus.Registerer) *jobs.Broker {
	broker := jobs.NewBroker(jobs.BrokerConfig{
		Log: n.store, Rows: n.store, Steady: n.store.Steady,
		Leads:       func(p store.Partition) bool { return n.store.Leads(p) && !n.store.Lags(p) },
		Partitions:  n.partitions,
		PartitionOf: func(slot store.Slot) store.Partition { return n.store.Ring().PartitionOf(slot) },
		Queues: func(wanted []store.Partition, after string, limit int) ([]store.Entry, error) {
			return n.store.ScanIndexHere(store.IndexRange{Family: schema.FamilyQueue, After: after, Limit: limit}, wanted)
		},
		Now: n.deps.Now, Logger: n.log, Metrics: metrics,
	})
	n.deps.Transport.Handle(protoJobs, func(ctx context.Context, _ p2p.NodeID, request []byte) ([]byte, error) {
		select {
		case <-n.store.Serving():
			return broker.Answer(ctx, request)
		default:
			return nil, store.ErrUnavailable
		}
	})
	n.parts.add("the job broker", n.onceServing(broker.Run))
	stopping := func() bool { return n.stopping.Load() || n.draining.Load() }
	n.jobs = jobs.New(jobs.Config{
		Rows: n.store, Nodes: (*jobNodes)(n), Secrets: n.secrets,
		Stopping: stopping, Now: n.deps.Now, Metrics: metrics,
	})
	return broker
}

// startOwnJobs starts running the built-in jobs, such as those that the returned service and
// moderation enqueue.
func (n *Node) startOwnJobs(broker *jobs.Broker, postService *posts.Service, archives *accountarchive.Service, moderators *moderation.Service) *builtin.Service {
	scheduler := &builtin.Service{Jobs: n.jobs, Posts: postService, Takeout: archives, Files: n.files, Hold: moderators.Hold, Now: n.deps.Now}
	n.parts.add("built-in jobs", until(func(ctx context.Context) {
		n.jobs.Serve(ctx, broker, map[string]jobs.Work{social.ExportsQueue: scheduler.Export, social.ImportsQueue: scheduler.Import})
	}))
	n.parts.add("scheduled and held posts", n.onceSureOfTime(func(ctx context.Context) {
		n.jobs.Serve(ctx, broker, map[string]jobs.Work{social.PostsQueue: scheduler.Publish, social.HeldQueue: moderators.Lapse})
	}))
	return scheduler
}

// jobNodes implements jobs.Nodes.
type jobNodes Node

// Owners implements jobs.Nodes.
func (b *jobNodes) Owners(slot store.Slot) (names []string) {
	ring := b.store.Ring()
	if ring == nil {
		return nil
	}
	owners := slices.Clone(ring.Owners(ring.PartitionOf(slot)))
	slices.SortStableFunc(owners, func(x, y p2p.NodeID) int { return b.away(x) - b.away(y) })
	for _, id := range owners {
		names = append(names, string(id))
	}
	return names
}

func (b *jobNodes) away(id p2p.NodeID) int {
	if id == b.deps.Transport.Self() || b.deps.Members.Alive(id) {
		return 0
	}
	return 1
}

// Ask implements jobs.Nodes.
func (b *jobNodes) Ask(ctx context.Context, node string, request []byte) ([]byte, error) {
	return b.deps.Transport.Call(ctx, p2p.NodeID(node), protoJobs, request)
}
