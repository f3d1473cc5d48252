package node

import (
	"cmp"
	"slices"

	"context"
	"errors"
	"time"

	"grapevine/crdt/causal"
	"grapevine/node/config"
	"grapevine/node/join"
	"grapevine/node/routing"
	"grapevine/node/settings"
	"grapevine/p2p"
	"grapevine/services/fanout"
	"grapevine/services/fanout/rules"
	"grapevine/services/platform/files"
	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/store/blocks"
	"grapevine/store/replica"
	"grapevine/store/ring"
)

// openStorage is the first stage: the cluster's secrets and settings, and this node's part of the replicated store.
// Peers ask for the first two before there is a store, so those read it only through functions.
func (n *Node) openStorage(given config.Config) error {
	if err := n.attachSecrets(); err != nil {
		return err
	}
	n.trackVersion(n.metrics)
	n.openSettings(given)
	if err := n.openStore(); err != nil {
		return err
	}
	n.parts.add("the clock", until(n.runClock))
	n.parts.add("the rotation of the secret", n.onceServing(n.keeper.Run))
	n.parts.add("the settings of the cluster", n.onceServing(n.settings.Run))
	n.startJoinTokens()
	n.tasks = n.newRunner()
	n.schedule(n.upgrade.Task())
	return n.openCache(n.metrics)
}

func (n *Node) openStore() error {
	if n.deps.Router == nil {
		router := routing.New(routing.Config{Self: n.deps.Transport.Self(), Alive: n.deps.Members.Alive})
		n.metrics.MustRegister(router)
		n.deps.Router = router
	}
	n.makeBlocks()
	var err error
	cached := n.deps.Cached
	if cached == nil {
		cached = schema.Cached
	}
	n.store, err = replica.Open(replica.Config{
		Self: n.deps.Transport.Self(), Engine: n.deps.Engine,
		Transport: n.deps.Transport, Broadcaster: n.deps.Broadcaster, Members: n.deps.Members,
		Cluster: &joining{Network: n.network, keeper: n.keeper, settings: n.settings, wanted: n.deps.Cluster},
		Router:  n.deps.Router, Yield: n.deps.Yield, Found: initialCluster(n.cfg, n.deps),
		Weight: n.cfg.Weight, AutoWeight: n.autoWeight(), Zone: n.cfg.Zone, Edge: n.cfg.Edge,
		IsRestarted: n.deps.IsRestarted,
		Indexed:     schema.Indexed, Cached: cached, Defaults: n.version.Defaults, Stamp: schema.Stamp,
		Admit: n.version.Admit, Coordinated: n.coordinated, StandIn: n.standIns.call, Related: schema.Related,
		Publication: schema.Publication, Invalidate: n.invalidators.call, Listener: n.listeners.call,
		Public: schema.Public, Attachments: n.blocks, KeepChanges: keptChanges, Derived: n.derived,
		CacheBytes: cmp.Or(n.deps.RowCacheBytes, cacheSizesOf(n.cfg).rows),
		Indexes:    schema.Indexes(), AllHaveIndexes: n.allHaveIndexes,
		Stages: fanout.Stages(), Rules: rules.Version, Container: schema.Container, Reconcile: n.version.Reconcile,
		Now: n.deps.Now, Log: n.log, Metrics: n.metrics, MinCopies: func() int { return n.settings.Current().MinCopies },
	})
	if err != nil {
		return err
	}
	n.hasStore.Store(true)
	n.parts.add("the replicated store", n.store.Close)
	n.unconfined.Handle(protoBootstrapPeers, n.answerBootstrapPeers)
	if n.mayBootstrap() && n.store.RingView() == nil {
		n.parts.add("cluster bootstrap", until(n.bootstrap))
	}
	return nil
}

// autoWeight returns replica.Config.AutoWeight.
func (n *Node) autoWeight() func(uint32) uint32 {
	if n.cfg.Weight != config.AutoWeight {
		return nil
	}
	return func(current uint32) uint32 { return config.WeightOfDisk(n.deps.Engine.Stats().SizeBytes, current) }
}

// joins reports whether --join names a node besides this one.
func (n *Node) joins() bool {
	return n.deps.Cluster == "" && len(n.cfg.Join) > 0 && (n.deps.Founders == nil || len(n.deps.Founders()) > 1)
}

// coordinated counts a write for the hot keys, and passes it to Deps.Coordinated.
func (n *Node) coordinated(p store.Partition, dot causal.Dot, rows []store.Entry) {
	n.heat.Record(p, rows)
	if n.deps.Coordinated != nil {
		n.deps.Coordinated(p, dot, rows)
	}
}

// makeBlocks creates this node's store of file blocks. Blocks follow the placement of rows, so it
// must exist before the row store is opened.
func (n *Node) makeBlocks() {
	disk := n.deps.Blocks
	if disk == nil {
		disk = new(blocks.Memory)
	}
	n.blocks = blocks.New(blocks.Config{
		Disk: disk, Cache: n.deps.Cache, Transport: n.deps.Transport,
		Ring:     n.ringIfOpen,
		Serves:   n.serves,
		Alive:    n.deps.Members.Alive,
		Order:    func(nodes []p2p.NodeID) []p2p.NodeID { return n.store.Healthiest(nodes) },
		Confirms: func(ctx context.Context, copies int, isOpen bool) bool { return n.store.Confirms(ctx, copies, isOpen) },
		Used: func(from store.BlockID, limit int) ([]store.BlockID, bool, error) {
			return files.Used(n.store.ScanIndexHeld, from, limit)
		},
		Reserve: func() uint64 { return n.deps.Engine.Stats().NeedBytes },
		Log:     n.log, Metrics: n.metrics,
	})
}

// ringIfOpen returns nil until the store is open and knows the ring. Peers can send blocks before that.
func (n *Node) ringIfOpen() *ring.Ring {
	if !n.hasStore.Load() {
		return nil
	}
	return n.store.Ring()
}

// openSettings must precede openStore. Unlike n.cfg, given has the parts that cannot be used.
func (n *Node) openSettings(given config.Config) {
	n.settings = settings.New(settings.Config{
		Node: given, Saved: n.deps.Settings, Save: n.deps.SaveSettings, Secrets: n.secrets,
		Transport: n.deps.Transport, Members: n.deps.Members, Now: n.deps.Now, Log: n.log,
	})
}

const otherClusterAdvice = "to join, start the node with an empty --data and without --secret-file; " +
	"to keep what it has, remove the token"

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

// serves reports whether this node owns a partition, and has caught up with it.
func (n *Node) serves(p store.Partition) bool { return n.owns(p) && !n.store.Lags(p) }

// leads reports whether this node is a partition's first reachable owner, and has caught up with it.
func (n *Node) leads(p store.Partition) bool { return n.store.Leads(p) && !n.store.Lags(p) }

func (n *Node) partitionOf(slot store.Slot) store.Partition { return n.store.Ring().PartitionOf(slot) }

func (n *Node) startJoinTokens() {
	n.joinTokens = join.NewServer(join.Config{
		Rows: n.store, View: n.store.RingView, Secrets: n.secrets, Settings: n.settings.Stored,
		Transport: n.deps.Transport, Members: n.deps.Members, Now: n.deps.Now, Log: n.log,
	})
}

// JoinTokens returns the service that issues and redeems join tokens.
func (n *Node) JoinTokens() *join.Server { return n.joinTokens }

// FirstAdminCode returns the invitation with which the first admin signs up, or "" unless the community is new.
func (n *Node) FirstAdminCode(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	held, _ := n.store.ScanIndexHeld(store.IndexRange{Family: schema.FamilyUser, Limit: 1})
	if len(held) > 0 || !n.hasNoAccounts(ctx) {
		return ""
	}
	return n.policy.FirstAdminCode(ctx)
}

func (n *Node) hasNoAccounts(ctx context.Context) bool {
	users, coverage, err := n.store.ScanIndex(ctx, store.IndexRange{Family: schema.FamilyUser, Limit: 1})
	return (err == nil || errors.Is(err, store.ErrNotFound)) && len(users) == 0 && coverage.Answered == coverage.Asked
}
