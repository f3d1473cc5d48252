package replica

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"math"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/index"
	"grapevine/store/replica/internal/membership"
	"grapevine/store/ring"
)

// Config configures a Store. All fields without a stated default are required.
type Config struct {
	Self        p2p.NodeID
	Engine      store.Engine // the caller closes it after the Store
	Transport   p2p.Transport
	Broadcaster p2p.Broadcaster
	Members     p2p.Members
	Router      Router
	// Cluster, if not nil, confines the network to one cluster.
	Cluster Cluster

	// Found is the cluster to found if the engine has no ring view. If nil, the view is
	// requested from a member.
	Found *ring.Cluster
	// IsRestarted means that Self has run before. If the engine is empty, it may have owned partitions on another disk.
	IsRestarted bool

	Weight uint32 // share of the data: 100 is an ordinary node, 0 owns nothing
	// AutoWeight, if set, replaces Weight. It is asked every minute, with the weight in the ring, which is 0 at first.
	AutoWeight func(current uint32) uint32
	Zone       string
	// Edge means that the node stays out of the ring and holds no hints: it only forwards requests
	// to owners. It has no effect on a node that is already a member.
	Edge bool
	// MinCopies returns how many copies confirm a write that requests no number: 1 or 2; default 2. A ring of one or
	// two nodes, or of one copy, confirms with one anyway when there is no other.
	MinCopies func() int

	// Indexed reports whether ScanIndex supports a family.
	Indexed func(store.Family) bool
	// Public reports whether IndexRange.Public selects a row of an indexed family. Once true,
	// it must stay true while the row exists. Nil means no row.
	Public func(store.Family, crdt.Row) bool
	// Indexes are the secondary indexes and counts; default none. AllHaveIndexes reports whether all
	// owners keep them; default always.
	Indexes        *index.Set
	AllHaveIndexes func() bool
	// Stamp returns a number that depends on a key alone and is mostly higher for newer rows, such
	// as a time in the key, or 0. New rows that have one are written faster. Nil means 0 for all.
	Stamp func(store.Key) uint64
	// Container returns the row, if any, that a row must not outlive and that needs no value. Nil means none.
	Container func(store.Key) (store.Key, bool)
	// Reconcile, if not nil, is given each existing row that a commit changes, and may read others of its slot. The
	// mutations that it returns are written in the same commit, without their conditions, and it is asked again.
	// Every owner asks, so they must be harmless to repeat. It runs in the applier, and must be quick.
	Reconcile func(changed store.Entry, get func(store.Key) crdt.Row) []store.Mutation
	// Admit returns the mutations to apply for those of a caller of Write or WriteMany, or an error that refuses
	// them. Nil admits all.
	Admit func([]store.Mutation) ([]store.Mutation, error)
	// Cached reports whether brief requests may read a family from the row cache. Nil means all.
	Cached func(store.Family) bool
	// Related says what this node adds to the rows that another one fetches for its cache. Nil means nothing.
	Related store.Related
	// Defaults returns how a family is read and written. Nil means the zero value for all.
	Defaults func(store.Family) store.Defaults
	// Publication says what the change stream carries of a row and, if it is only announced, under which
	// key. Rows that are cached and not announced are always published. Nil means no others.
	Publication func(store.Key) (store.Key, store.Publication)
	// Invalidate is called with the keys of all changed rows.
	Invalidate store.Invalidator
	// Listener, if not nil, gets the change stream.
	Listener store.Listener
	// CacheBytes is the size limit of the row cache. 0 means 32 MiB.
	CacheBytes uint64
	// Attachments, if not nil, is other per-partition data that follows the same placement.
	Attachments Attachments
	// Coordinated, if not nil, is called for every write that this node coordinated, with
	// the change to each row, after the write is durable and before it is acknowledged.
	// Tests compare the cluster with these changes. It must not block.
	Coordinated func(store.Partition, causal.Dot, []store.Entry)
	// StandIn, if not nil, is called when a partition's first reachable owner cannot store a write that this node
	// coordinated, or has not caught up. The watermarks have not passed the write yet. It must not block.
	StandIn func(store.Partition)
	// Derived returns the position in the change log up to which the consequences of the changes to some partitions
	// are written. Nil means that changes have none.
	Derived func([]store.Partition) uint64
	// Yield, if not nil, yields the calling thread's core to other runnable threads.
	Yield func()

	// Stages are the consumers whose progress moves with a partition, in the order in which they
	// process a change; default none. Rules is the version of their work: progress under a lower
	// one does not count.
	Stages []store.Stage
	Rules  int
	// KeepChanges is how many changes stay in the log for up to a day after all consumers have
	// passed them. They let readers of store.Copies resume after an outage; default none.
	KeepChanges uint64
	// SyncEvery is the mean time between rounds of anti-entropy; default 1 s.
	SyncEvery time.Duration
	Now       func() time.Time      // the time that the nodes agree on; default time.Now
	Log       *slog.Logger          // default slog.Default
	Metrics   prometheus.Registerer // default: not registered
}

// Attachments is per-partition data stored outside the rows.
type Attachments = membership.Attachments

// Cluster confines a node's network to one cluster.
type Cluster = membership.Cluster

// noAttachments implements Attachments for a store that has none.
type noAttachments struct{}

func (noAttachments) Ready(*ring.Ring) bool            { return true }
func (noAttachments) Stay()                            {}
func (noAttachments) HandedOver(*ring.Ring, bool) bool { return true }

// Store is a node's part of the replicated store. It implements store.Rows, store.Prefetcher,
// store.Follower and store.ChangeLog, and is safe for concurrent use.
type Store struct {
	// Each part has its own state, and points only to those listed before it. Their exported methods are the API.
	*base
	*changeLog
	*localCopies
	*network
	replicator *replicator
	*changeStream
	*applier
	*antiEntropy
	*readPath
	*writePath
	*ringMember
}

// Open starts a Store on an engine. It registers its handlers with the transport and returns
// immediately; Serving signals when the store accepts requests.
func Open(cfg Config) (*Store, error) {
	cfg.setDefaults()
	s := newStore(cfg)
	if err := s.applier.loadIdentity(); err != nil {
		return nil, err
	}
	if err := s.writePath.loadStop(); err != nil {
		return nil, err
	}
	if err := s.localCopies.reindex(); err != nil {
		return nil, err
	}
	if err := cmp.Or(s.changeLog.load(), s.engine.View(s.localCopies.loadIndexProgress)); err != nil {
		return nil, fmt.Errorf("replica: %w", err)
	}
	if err := s.engine.View(s.changeStream.loadSplit); err != nil {
		return nil, fmt.Errorf("replica: %w", err)
	}
	isNewDisk := s.applier.identity.now().proven
	if err := s.changeStream.openStream(isNewDisk); err != nil {
		return nil, fmt.Errorf("replica: %w", err)
	}
	s.network.openLinks()
	s.metrics = newMetrics(cfg.Metrics, s)
	s.replicator.outbox = newOutbox(uint64(s.applier.clock.Now()))
	if err := s.ringMember.openManager(); err != nil {
		return nil, errors.Join(fmt.Errorf("replica: %w", err), s.network.links.Close(), s.changeStream.publisher.Close())
	}
	s.network.membership = s.ringMember.manager
	s.register()
	if err := s.ringMember.loadView(); err != nil {
		_ = s.Close() // keep the first error
		return nil, fmt.Errorf("replica: %w", err)
	}
	s.start()
	return s, nil
}

// start starts the goroutines that run until Close.
func (s *Store) start() {
	s.done.Go(s.applier.runApplier)
	s.done.Go(s.replicator.runThrottled)
	s.done.Go(s.replicator.runPusher)
	s.done.Go(func() {
		s.network.runWatch(func() {
			s.replicator.outbox.recheck()
			s.changeStream.noteReachability()
		})
	})
	s.done.Go(s.antiEntropy.runSync)
	s.done.Go(s.ringMember.runMembership)
	s.done.Go(s.writePath.runProof)
	s.done.Go(s.antiEntropy.runMaintenance)
	s.done.Go(s.antiEntropy.runForgetting)
	s.done.Go(s.localCopies.runHeartbeat)
	s.done.Go(s.readPath.runWatermarks)
	s.done.Go(s.readPath.runHealing)
	s.done.Go(s.readPath.runVoteChecks)
	s.done.Go(s.applier.runIndexBuild)
}

// newStore connects the parts, from the lowest up. It reads nothing and starts nothing.
func newStore(cfg Config) *Store {
	b, kicks := newBase(cfg), make(kickQueue, 64)
	s := &Store{base: b}
	s.changeLog = &changeLog{base: b}
	s.localCopies = newLocalCopies(b, s.changeLog, kicks)
	s.network = newNetwork(b, s.localCopies, kicks)
	s.replicator = newReplicator(b, s.network)
	s.changeStream = newChangeStream(b, s.localCopies, s.network)
	s.applier = newApplier(b, s.localCopies, s.network, s.replicator, s.changeStream)
	s.antiEntropy = newAntiEntropy(b, s.localCopies, s.network, s.applier, kicks)
	s.readPath = &readPath{
		base: b, copies: s.localCopies, net: s.network, replicator: s.replicator, stream: s.changeStream,
		antiEntropy: s.antiEntropy, vectorQueries: vectorQueries{waiting: map[p2p.NodeID][]vectorQuery{}},
	}
	s.writePath = &writePath{
		base: b, copies: s.localCopies, net: s.network, replicator: s.replicator, stream: s.changeStream,
		applier: s.applier, antiEntropy: s.antiEntropy, reads: s.readPath,
	}
	s.ringMember = &ringMember{
		base: b, copies: s.localCopies, net: s.network, replicator: s.replicator,
		applier: s.applier, antiEntropy: s.antiEntropy,
	}
	s.changeStream.await = s.readPath.awaitDemands
	return s
}

func (c *Config) setDefaults() {
	if c.SyncEvery == 0 {
		c.SyncEvery = time.Second
	}
	if c.MinCopies == nil {
		c.MinCopies = func() int { return defaultCopies }
	}
	if c.Admit == nil {
		c.Admit = func(ms []store.Mutation) ([]store.Mutation, error) { return ms, nil }
	}
	if c.Defaults == nil {
		c.Defaults = func(store.Family) store.Defaults { return store.Defaults{} }
	}
	if c.Cached == nil {
		c.Cached = func(store.Family) bool { return true }
	}
	if c.Publication == nil {
		c.Publication = func(k store.Key) (store.Key, store.Publication) { return k, store.Unpublished }
	}
	if c.StandIn == nil {
		c.StandIn = func(store.Partition) {}
	}
	if c.Derived == nil {
		c.Derived = func([]store.Partition) uint64 { return math.MaxUint64 }
	}
	if c.Listener == nil {
		c.Listener = func(store.Event) {}
	}
	if c.Indexes == nil {
		c.Indexes = new(index.Set)
	}
	if c.AllHaveIndexes == nil {
		c.AllHaveIndexes = func() bool { return true }
	}
	if c.Stamp == nil {
		c.Stamp = func(store.Key) uint64 { return 0 }
	}
	if c.Container == nil {
		c.Container = func(store.Key) (store.Key, bool) { return store.Key{}, false }
	}
	if c.Attachments == nil {
		c.Attachments = noAttachments{}
	}
	if c.Cluster == nil {
		c.Cluster = membership.AnyCluster{}
	}
	if c.Now == nil {
		c.Now = time.Now
	}
	if c.Log == nil {
		c.Log = slog.Default()
	}
}

// Close stops the store. Writes that have not been committed fail. The engine remains
// open.
func (s *Store) Close() error {
	s.cancel()
	s.done.Wait()
	s.writePath.recordStop()
	return errors.Join(
		s.changeStream.subscriber.Close(), s.changeStream.publisher.Close(),
		s.network.links.Close(), s.ringMember.manager.Close(),
	)
}

func (s *Store) register() {
	nw := s.network
	nw.links.Handle(membership.Protocol, nw.guarded(s.ringMember.manager.Handle))
	nw.links.Handle(protoBundle, nw.guarded(nw.afterJoin(s.applier.handleBundle)))
	nw.links.Handle(protoPush, nw.guarded(nw.afterJoin(s.applier.handlePush)))
	nw.links.Handle(protoHold, nw.guarded(nw.afterJoin(s.applier.handleHold)))
	handle(nw, protoSync, s.antiEntropy.handleSync)
	handle(nw, protoVecs, s.antiEntropy.handleVecs)
	handle(nw, protoFetch, s.antiEntropy.handleFetch)
	handle(nw, protoSnapshot, s.antiEntropy.handleSnapshot)
	handle(nw, protoProgress, s.antiEntropy.handleProgress)
	handle(nw, protoStopped, s.writePath.handleStopped)
	handle(nw, protoStarted, s.writePath.handleStarted)
	handle(nw, protoCompare, s.antiEntropy.handleCompare)
	handle(nw, protoRead, unlessDraining(nw, s.readPath.handleRead))
	handle(nw, protoLookup, unlessDraining(nw, s.readPath.handleLookup))
	handle(nw, protoRenew, unlessDraining(nw, s.changeStream.publisher.HandleRenew))
	handle(nw, protoFill, unlessDraining(nw, s.changeStream.handleFill))
	handle(nw, protoWatermark, s.changeStream.handleWatermark)
	handle(nw, protoDerived, s.readPath.handleDerived)
	handle(nw, protoDeliver, s.changeStream.subscriber.HandleDeliver)
	handle(nw, protoFlush, s.changeStream.publisher.HandleFlush)
	handle(nw, protoFlushAfter, s.writePath.handleFlushAfter)
	handle(nw, protoConfirm, s.replicator.handleConfirm)
	handle(nw, protoWrite, unlessDraining(nw, s.writePath.handleWrite))
	handle(nw, protoWrites, unlessDraining(nw, s.writePath.handleWrites))
	handle(nw, protoRestore, backupHost{s.writePath}.handleRestore)
}
