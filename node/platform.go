package node

import (
	"context"
	"errors"
	"io/fs"
	"os"

	"slices"

	"grapevine/node/atomicfile"
	"grapevine/node/outbound/mail"
	"grapevine/node/routing"
	"grapevine/p2p"
	"grapevine/services/content/media"
	"grapevine/services/fanout"
	"grapevine/services/fanout/rules"
	"grapevine/services/integrations/jobs"
	"grapevine/services/moderation/policy"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/services/transfer/takeover/oldids"
	"grapevine/store"
)

// platformParts is what all services build on.
type platformParts struct {
	foreign *oldids.Map
	broker  *jobs.Broker
	mail    *mail.Service
	homes   *routing.Homes
	logIns  *logIns
	purges  *media.Purges
}

// buildPlatform makes the community's rules, jobs, mail, files and the fan-out.
func (n *Node) buildPlatform() (p platformParts, err error) {
	n.policy = &policy.Service{
		Rows: n.store, Current: n.store.Current, Now: n.deps.Now, Version: n.version, PublicURL: n.cfg.PublicURL,
		Secrets: n.secrets, Cluster: n.network.ID,
	}
	n.invalidators.add(n.policy.Invalidate)
	n.keepRules()
	n.schedule(n.policy.Tasks()...)

	p.foreign = oldids.New(n.store, n.policy, n.cache)
	p.broker = n.startJobs()
	p.homes = n.startHomes()
	p.purges = media.NewPurges(n.store, n.policy.HasFederated, n.deps.Now)
	n.files = n.startFiles(p.purges)
	if p.mail, err = n.makeMail(); err != nil {
		return p, err
	}
	if p.logIns, err = n.followLogIns(); err != nil {
		return p, err
	}
	return p, n.startFanout()
}

// keepRules lets n.policy remember its rules across restarts.
func (n *Node) keepRules() {
	file := n.deps.RulesFile
	if file == "" {
		return
	}
	saved, err := os.ReadFile(file)
	if err == nil {
		err = n.policy.Recall(saved)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		n.log.Warn("could not load the community's rules; they apply once they are read from the cluster", "error", err)
	}
	n.policy.Save = func(rules []byte) {
		if err := atomicfile.Write(file, rules); err != nil {
			n.log.Warn("could not save the community's rules", "error", err)
		}
	}
}

func (n *Node) startHomes() *routing.Homes {
	homes := routing.NewHomes(routing.HomesConfig{
		Transport: n.store.Direct(), Members: n.deps.Members, Router: n.deps.Router, Ring: n.store.Ring, Zone: n.cfg.Zone,
	})
	n.parts.add("the home nodes of accounts", until(homes.Run))
	return homes
}

func (n *Node) startFanout() error {
	progress := newProgress(n.deps, n.store.Ring, n.log)
	n.fanout = fanout.New(fanout.Config{
		Log: n.store, Rows: n.store, Leads: n.store.Leads, Lags: n.store.Lags, Hinted: n.store.Hinted,
		Applied: n.store.Applied, Generation: n.store.Generation, PartitionOf: n.partitionOf, Announce: progress.announce,
		Steady: n.store.Steady, Current: n.store.Current, Gather: true, Work: n.store.Watermarks().Tracker,
		OwnersHave: n.store.OwnersHave,
		Rules: rules.New(rules.Config{
			Rows: n.store, PartitionOf: n.partitionOf, Cache: n.cache, WantedCard: n.wantedCard,
			Steady: n.store.Steady, OwnersHaveAll: n.store.OwnersHaveAll,
			HasRelays: n.policy.HasRelays, Now: n.deps.Now,
			HasFederated: func(ctx context.Context) (bool, error) {
				f, err := n.policy.Federation(ctx)
				return f.Domain != "", err
			},
		}),
		Held: n.store.ScanIndexHeld, Logger: n.log, Metrics: n.metrics,
	})
	n.schedule(n.fanout.Task())
	n.standIns.add(n.fanout.StandIn)
	if err := progress.listen(n.deps.Broadcaster, n.fanout.Done); err != nil {
		return err
	}
	n.parts.add("the fan-out progress topic", progress.topic.Close)
	n.parts.add("fan-out progress updates", until(progress.run))
	n.parts.add("fan-out", n.onceServing(n.runFanout))
	return nil
}

// derived is replica.Config.Derived. The store may call it before there is a fan-out.
func (n *Node) derived(ps []store.Partition) uint64 {
	select {
	case <-n.built:
		return n.fanout.Derived(ps)
	default:
		return 0
	}
}

func (n *Node) runFanout(ctx context.Context) {
	if err := n.fanout.Run(ctx); err != nil {
		n.log.Error("fan-out stopped", "error", err)
	}
}

// protoJobs requests jobs from the node that leads a queue. The messages are defined in
// services/integrations/jobs.
const protoJobs = "node/jobs"

// startJobs starts dispatching jobs to workers, for the partitions that this node leads.
func (n *Node) startJobs() *jobs.Broker {
	broker := jobs.NewBroker(jobs.BrokerConfig{
		Log: n.store, Rows: n.store, Steady: n.store.Steady,
		Leads:       n.leads,
		Partitions:  n.partitions,
		PartitionOf: n.partitionOf,
		Queues: func(wanted []store.Partition, after string, limit int) ([]store.Entry, error) {
			return n.store.ScanIndexHere(store.IndexRange{Family: schema.FamilyQueue, After: after, Limit: limit}, wanted)
		},
		Now: n.deps.Now, Logger: n.log, Metrics: n.metrics, Outcome: n.watchReader("watch_job_broker"),
	})
	n.store.Links().Handle(protoJobs, func(ctx context.Context, _ p2p.NodeID, request []byte) ([]byte, error) {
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
		Stopping: stopping, Now: n.deps.Now, Metrics: n.metrics,
	})
	return broker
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
	return b.store.Links().Call(ctx, p2p.NodeID(node), protoJobs, request)
}

// startFiles starts maintenance of the files whose blocks this node stores, and returns the service
// that reads and writes files.
func (n *Node) startFiles(purges *media.Purges) *files.Service {
	collector := files.NewCollector(files.CollectorConfig{
		Log: n.store, Rows: n.store, Held: n.store.ScanIndexHeld,
		Owners: n.ownerCount, Remove: purges.Remove,
		Changed: n.blocks.Changed, Purged: n.blocks.Purged, Now: n.deps.Now, Logger: n.log,
		Outcome: n.watchReader("watch_file_cleanup"),
	})
	n.schedule(collector.Task())
	for name, run := range map[string]func(context.Context){
		"file block replication": n.blocks.Run, "file block scrubbing": n.blocks.Scrub, "file cleanup": collector.Run,
	} {
		n.parts.add(name, n.onceServing(run))
	}
	return files.New(files.Config{
		Rows: n.store, Blocks: n.blocks, Now: n.deps.Now,
		Purged:      purges.Purged,
		PartitionOf: n.partitionOf, CheckWritable: n.store.CheckWritable,
	})
}

// ownerCount returns the number of nodes that own a slot.
func (n *Node) ownerCount(slot store.Slot) int {
	r := n.store.Ring()
	return len(r.Owners(r.PartitionOf(slot)))
}
