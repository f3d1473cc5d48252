package stream

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/ring"
	"grapevine/store/rowcache"
	"grapevine/store/watermark"
)

const (
	// After one to two times subscriptionTime, a subscription ends if another owner would be chosen
	// now. So subscribers return to an owner that was down, and the others stop publishing for it.
	subscriptionTime = 5 * time.Minute
	// subscriptionPause is the time between two subscriptions to a partition.
	subscriptionPause = time.Second / 2
	// A lease that is in use is renewed when no more than renewAhead of it is left.
	renewAhead = LeaseTime / 4
	// quietTime is how long after the end of a lease Follow asks whether a last batch was lost.
	quietTime = 2 * time.Second
)

// subscription brings the changes of a partition that this node does not store.
type subscription struct {
	from   atomic.Pointer[source]        // nil if there is no subscription
	term   atomic.Uint64                 // the clock when changes were last missed
	after  atomic.Uint64                 // the clock at its start, or at this node's last write: only a later renewal counts
	vector atomic.Pointer[causal.Vector] // writes whose changes have arrived; may be nil
	latest atomic.Uint64                 // the position of the last change in the source's log, or 0

	// The rest is guarded by Subscriber.mu.
	began  uint64     // the clock at its start, until the source has confirmed it; then 0
	until  time.Time  // the end of the subscription, or of the pause after it
	failed p2p.NodeID // the last source, if it ended the subscription early
}

// source is an owner whose log this node follows.
type source struct {
	node     p2p.NodeID
	answered atomic.Uint64 // the number of the last renewal that it has answered
	after    atomic.Uint64 // the clock at the last gap in the log: only a later renewal counts
	lease    atomic.Int64  // the end of the lease, as the time since the store started
	renewing atomic.Bool   // a renewal is running or waiting
	topic    p2p.Topic     // nil without partitions; only the running renewal uses it

	// applying is held while the following change, and is taken before Subscriber.mu.
	applying sync.Mutex
	log      atomic.Uint64 // 0 if there is none
	next     atomic.Uint64 // the position up to which the log is applied
	renewed  Batch         // the last reply to a renewal, without its records
	asked    time.Duration // when that renewal began

	// The rest is guarded by Subscriber.mu.
	partitions       []store.Partition
	running, waiting *renewal          // either may be nil
	wasLate          bool              // the last renewal ended after requests had stopped waiting
	wanted           []store.Partition // partitions whose vectors the next renewal requests
}

// localVersion is the cache version of the rows that this node stores. The cache sees all their
// changes.
const localVersion = 0

// Cluster is the part of the store that a Subscriber uses.
type Cluster interface {
	// Ring returns the current placement, or nil before this node has joined.
	Ring() *ring.Ring
	// Stores reports whether this node owns a partition or is becoming an owner.
	Stores(store.Partition) bool
	// Serves reports whether this node owns a partition and has caught up with it.
	Serves(store.Partition) bool
	// Choose returns the best peer to be the source of a partition, or "" if there is none. It
	// returns avoid only if there is no other.
	Choose(p store.Partition, avoid p2p.NodeID) p2p.NodeID
	// Healthy reports whether a node is a peer with a direct link that answers as fast as others.
	Healthy(p2p.NodeID) bool
	// Patience returns how long a request waits for a renewal: enough for one in progress and the next.
	Patience() time.Duration
	// Renew calls a peer's Publisher.HandleRenew, with a time limit.
	Renew(context.Context, p2p.NodeID, RenewRequest) (RenewReply, error)
	// Fill calls a peer's Publisher.HandleFill, with a time limit.
	Fill(context.Context, p2p.NodeID, FillRequest) (FillReply, error)
}

// Spawn runs a function in a goroutine that the store owns. The context ends when the store closes.
type Spawn func(func(context.Context))

// Config configures a Subscriber. All fields are required.
type Config struct {
	Cluster Cluster
	Gossip  p2p.Broadcaster
	Cache   *rowcache.Cache
	Spawn   Spawn
	// Cached reports whether the rows of a family are cached.
	Cached func(store.Family) bool
	// Invalidate is called with the keys of changed rows, after the cache has the changes.
	Invalidate store.Invalidator
	// Listener is called with the events that sources publish, after Invalidate.
	Listener store.Listener
	// Heard is called with a source's work, once the cache has all that the source had committed by then.
	Heard func(p2p.NodeID, watermark.Update)
}

// Subscriber follows the changes of other nodes, and keeps the row cache current. It is safe for
// concurrent use.
type Subscriber struct {
	cfg     Config
	cluster Cluster
	cache   *rowcache.Cache
	started time.Time

	subscriptions []subscription // by partition
	commits       atomic.Uint64  // the position of local changes in the cache
	clock         atomic.Uint64  // incremented for each renewal and each term of a subscription

	mu      sync.Mutex
	sources map[p2p.NodeID]*source
}

// NewSubscriber returns a Subscriber without subscriptions.
func NewSubscriber(cfg Config) *Subscriber {
	return &Subscriber{cfg: cfg, cluster: cfg.Cluster, cache: cfg.Cache, started: time.Now(), sources: map[p2p.NodeID]*source{}}
}

// SetPartitions sets the number of partitions. It must be called before Cluster.Ring first returns
// a ring, and not afterwards.
func (s *Subscriber) SetPartitions(n int) { s.subscriptions = make([]subscription, n) }

// Close leaves the topics. It must be called after all that Config.Spawn started has ended.
func (s *Subscriber) Close() (err error) {
	s.mu.Lock()
	var topics []p2p.Topic
	for _, from := range s.sources {
		if from.topic != nil {
			topics = append(topics, from.topic)
		}
	}
	s.mu.Unlock() // closing waits for a batch that is being applied
	for _, topic := range topics {
		err = errors.Join(err, topic.Close())
	}
	return err
}

// Answer answers a read from the cache, if it can. The caller must have checked that this node's
// own copy is current or that it is Subscribed.
func (s *Subscriber) Answer(r store.Read) (rowcache.Answer, bool) {
	return s.cache.Answer(r, s.SlotVersion(r.Slot))
}

// Committed applies the changed rows of a local commit to the cache. It does not retain the rows
// that rowOf returns. Calls must be in commit order.
func (s *Subscriber) Committed(changed []store.Key, rowOf func(store.Key) crdt.Row) {
	position := s.commits.Add(1)
	for _, k := range changed {
		s.cache.Apply(k, func() crdt.Row { return rowOf(k) }, localVersion, position)
	}
	s.cfg.Invalidate(changed)
}

// Wrote makes the next read of a partition renew its lease first, so that it sees a write that
// this node has forwarded.
func (s *Subscriber) Wrote(p store.Partition) { s.subscriptions[p].after.Store(s.clock.Load()) }

func (s *Subscriber) source(node p2p.NodeID) *source {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.sources[node]
}

// Follows reports whether this node follows the log of a peer.
func (s *Subscriber) Follows(node p2p.NodeID) bool {
	from := s.source(node)
	return from != nil && from.log.Load() != 0
}

// Position returns how far this node has applied the log of a peer.
func (s *Subscriber) Position(node p2p.NodeID) (at Position) {
	if from := s.source(node); from != nil {
		at.Log, at.Next = from.log.Load(), from.next.Load()
	}
	return at
}

// isSource reports whether from is the source of a slot's partition.
func (s *Subscriber) isSource(from *source, slot store.Slot) bool {
	return s.subscriptions[s.cluster.Ring().PartitionOf(slot)].from.Load() == from
}

// SlotVersion returns the version of a slot's rows in the cache. It changes whenever changes to them may
// have been missed, and is 0 if and only if this node serves the slot itself.
func (s *Subscriber) SlotVersion(slot store.Slot) uint64 {
	place := s.cluster.Ring()
	if place == nil || s.cluster.Serves(place.PartitionOf(slot)) {
		return localVersion
	}
	return s.subscriptions[place.PartitionOf(slot)].version()
}

func (l *subscription) version() uint64 { return 1<<63 | l.term.Load() }

// Subscribed reports whether a request may use the cached rows of a slot that this node does not store.
// They then reflect the session's writes, and an owner's state at most a second ago. It may wait for one
// round trip.
func (s *Subscriber) Subscribed(ctx context.Context, slot store.Slot) bool {
	good, r := s.subscribed(ctx, slot)
	if r == nil {
		return good
	}
	patience := time.NewTimer(s.cluster.Patience())
	defer patience.Stop()
	select {
	case <-r.done:
		good, _ = s.subscribed(ctx, slot)
	case <-patience.C:
	case <-ctx.Done():
	}
	return good
}

// Poll is like Subscribed, but does not wait. If pending is set, it has started the renewal that
// Subscribed would wait for.
func (s *Subscriber) Poll(ctx context.Context, slot store.Slot) (subscribed, pending bool) {
	subscribed, r := s.subscribed(ctx, slot)
	return subscribed, r != nil
}

// subscribed reports whether caches may answer a request for a slot. If not, it returns the renewal
// to wait for, if there is one.
func (s *Subscriber) subscribed(ctx context.Context, slot store.Slot) (bool, *renewal) {
	r, place := store.RequestOf(ctx), s.cluster.Ring()
	if !r.AllowsSubscriptions() || place == nil {
		return false, nil
	}
	p := place.PartitionOf(slot)
	if s.cluster.Stores(p) {
		return false, nil
	}
	l, began := &s.subscriptions[p], r.Began(s.clock.Load())
	from, has, needs := l.from.Load(), l.vector.Load(), r.Needs(p)
	lacks := len(needs) > 0 && (has == nil || !has.Covers(wire.VectorOf(needs))) && !fault.CacheIgnoresSession.IsOn()
	if from != nil && !lacks && s.leased(from, l, r) {
		return true, nil
	}

	s.mu.Lock()
	defer s.mu.Unlock()
	if from = s.sourceOf(p); from == nil {
		return false, nil
	}
	if lacks && len(from.wanted) < wire.MaxVectors && !slices.Contains(from.wanted, p) {
		from.wanted = append(from.wanted, p)
	}
	if began = max(began, l.began); from.answered.Load() > began || from.late() { // a request waits for each source once
		return !lacks && s.leased(from, l, r), nil
	}
	next := s.renewalAfter(from, began)
	// Every write needs a renewal, so a slow source would delay many. A read needs one only after a pause, and would
	// leave the cache empty if it went to another owner.
	if from.wasLate && r.Writes {
		return false, nil
	}
	return false, next
}

// leased reports whether what a source has sent is recent enough for a request: a renewal since the
// request began or, for a read-only request, a lease. It renews a lease that is about to expire.
func (s *Subscriber) leased(from *source, l *subscription, r *store.Request) bool {
	answered := from.answered.Load()
	if answered <= max(from.after.Load(), l.after.Load()) {
		return false
	}
	left := s.left(from)
	if left > 0 && left < renewAhead {
		s.renewSoon(from)
	}
	return left > 0 && !r.Writes || answered > r.Began(s.clock.Load())
}

// left returns the time until the end of a lease, which is negative afterwards.
func (s *Subscriber) left(from *source) time.Duration {
	return time.Duration(from.lease.Load()) - time.Since(s.started)
}

// Follow subscribes to the partitions that this node does not store, and sets their terms as
// store.Follower does.
func (s *Subscriber) Follow(ctx context.Context, terms []uint64) {
	patience, cancel := context.WithTimeout(ctx, LeaseTime)
	defer cancel()
	for _, r := range s.renewQuiet() {
		select {
		case <-r.done:
		case <-patience.Done():
		}
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for p := range terms {
		l := &s.subscriptions[p]
		if from := l.from.Load(); from != nil && l.began == 0 && s.left(from) > -2*quietTime && !s.cluster.Stores(store.Partition(p)) {
			terms[p] = l.version()
		}
	}
}

// renewQuiet begins the missing subscriptions, and returns a renewal for each source that is new, quiet or failing.
func (s *Subscriber) renewQuiet() (pending []*renewal) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for p := range s.subscriptions {
		if !s.cluster.Stores(store.Partition(p)) {
			s.sourceOf(store.Partition(p))
		}
	}
	isNew := func(p store.Partition) bool { return s.subscriptions[p].began != 0 }
	for _, from := range s.sources {
		if len(from.partitions) > 0 && !from.late() &&
			(s.left(from) < -quietTime || slices.ContainsFunc(from.partitions, isNew) || !s.cluster.Healthy(from.node)) {
			pending = append(pending, s.renewalAfter(from, s.clock.Load()))
		}
	}
	return pending
}

// sourceOf returns the source of a partition, and begins a subscription if it may. The first one to a
// source includes all partitions for which it would be chosen, to save their renewals. The caller holds mu.
func (s *Subscriber) sourceOf(p store.Partition) *source {
	now := time.Now()
	choice := func(p store.Partition) p2p.NodeID {
		if l := &s.subscriptions[p]; l.from.Load() == nil && !now.Before(l.until) && !s.cluster.Stores(p) {
			return s.cluster.Choose(p, l.failed)
		}
		return ""
	}
	switch node := choice(p); {
	case node == "":
	case s.sources[node] != nil:
		s.subscribe(p, s.sources[node], now)
	default:
		s.sources[node] = &source{node: node}
		for other := range s.subscriptions {
			if other := store.Partition(other); other == p || choice(other) == node {
				s.subscribe(other, s.sources[node], now)
			}
		}
	}
	return s.subscriptions[p].from.Load()
}

// subscribe begins a subscription, which counts once a renewal has confirmed it. The caller holds mu.
func (s *Subscriber) subscribe(p store.Partition, from *source, now time.Time) {
	l := &s.subscriptions[p]
	l.began, l.until = s.clock.Add(1), now.Add(subscriptionTime+subscriptionTime*time.Duration(p)/time.Duration(len(s.subscriptions)))
	l.after.Store(l.began)
	from.partitions = append(from.partitions, p)
	s.restart(l, from)
}

// restart invalidates a subscription's cached rows and sets its source, which may be nil.
func (s *Subscriber) restart(l *subscription, from *source) {
	l.vector.Store(nil)
	l.latest.Store(0)
	l.from.Store(from)
	l.term.Store(s.clock.Add(1))
}

// SourceFor returns the owner that a request should read a partition from so that the results can
// be cached, or "" if any owner will do.
func (s *Subscriber) SourceFor(ctx context.Context, p store.Partition) p2p.NodeID {
	r, place := store.RequestOf(ctx), s.cluster.Ring()
	if !r.AllowsSubscriptions() || place == nil || s.cluster.Stores(p) {
		return ""
	}
	from := s.subscriptions[p].from.Load()
	if from == nil || s.left(from) <= 0 && from.answered.Load() <= r.Began(s.clock.Load()) {
		return ""
	}
	return from.node
}

// Source returns the owner whose events of a partition the listener gets, or "".
func (s *Subscriber) Source(p store.Partition) p2p.NodeID {
	if from := s.subscriptions[p].from.Load(); from != nil {
		return from.node
	}
	return ""
}
