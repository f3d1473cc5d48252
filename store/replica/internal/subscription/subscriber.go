package subscription

import (
	"context"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/ring"
	"grapevine/store/rowcache"
)

const (
	// After one to two times subscriptionTime, a subscription ends if another owner would be chosen
	// now. So owners that were down get their share of subscribers again.
	subscriptionTime = 5 * time.Minute
	// subscriptionPause is the time between two subscriptions to a partition.
	subscriptionPause = time.Second
	// A lease that is in use is renewed when no more than renewAhead of it is left.
	renewAhead = LeaseTime / 4
	// Row groups share 2^counterBits counters. Those that share one are invalidated together.
	counterBits = 18
	// maxUnwanted is the maximum number of row groups that one renewal unsubscribes from.
	maxUnwanted = 4096
)

// subscription lets caches keep rows of a partition that this node does not store.
type subscription struct {
	from   atomic.Pointer[source]        // nil if there is no subscription
	term   atomic.Uint64                 // the clock when all cached rows were last invalidated
	after  atomic.Uint64                 // the clock at this node's last write: only a later renewal counts
	vector atomic.Pointer[causal.Vector] // writes whose changes have arrived; may be nil

	// The rest is guarded by Subscriber.mu.
	until  time.Time  // the end of the subscription, or of the pause after it
	failed p2p.NodeID // the last source, if it ended the subscription early
}

// source is an owner whose feed this node follows.
type source struct {
	node     p2p.NodeID
	answered atomic.Uint64 // the number of the last renewal that it has answered
	after    atomic.Uint64 // the clock at the last gap in the feed: only a later renewal counts
	lease    atomic.Int64  // the end of the lease, as the time since the store started
	renewing atomic.Bool   // a renewal is running or waiting

	// applying is held while feed, next and confirmed change, and is taken before Subscriber.mu.
	applying  sync.Mutex
	feed      atomic.Uint64 // 0 if there is none
	next      atomic.Uint64 // the position up to which the feed is applied
	confirmed uint64        // the position that the last renewal has reported

	// The rest is guarded by Subscriber.mu.
	partitions       []store.Partition
	running, waiting *renewal          // either may be nil
	wanted           []store.Partition // partitions whose vectors the next renewal requests
	unwanted         map[Group]bool    // groups that the next renewal unsubscribes from
}

// renewal is one renewal of a lease, shared by all requests that are waiting when it begins.
type renewal struct {
	number  uint64 // 0 until it begins
	began   time.Duration
	overdue time.Time
	done    chan struct{}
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
	Cache   *rowcache.Cache
	Spawn   Spawn
	// Cached reports whether the rows of a family are cached.
	Cached func(store.Family) bool
	// Invalidate is called with the keys of changed rows, after the cache has the changes.
	Invalidate store.Invalidator
}

// Subscriber fills a node's row cache and keeps it current. It is safe for concurrent use.
type Subscriber struct {
	cfg     Config
	cluster Cluster
	cache   *rowcache.Cache
	started time.Time

	subscriptions []subscription             // by partition
	commits       atomic.Uint64              // the position of local changes in the cache
	clock         atomic.Uint64              // incremented for each renewal and each term of a subscription
	groups        []atomic.Uint32            // invalidation counts of row groups
	slots         [store.Slots]atomic.Uint32 // invalidation counts by slot, over all its groups

	mu      sync.Mutex
	sources map[p2p.NodeID]*source
}

// NewSubscriber returns a Subscriber without subscriptions.
func NewSubscriber(cfg Config) *Subscriber {
	return &Subscriber{
		cfg: cfg, cluster: cfg.Cluster, cache: cfg.Cache, started: time.Now(),
		groups: make([]atomic.Uint32, 1<<counterBits), sources: map[p2p.NodeID]*source{},
	}
}

// SetPartitions sets the number of partitions. It must be called before Cluster.Ring first returns
// a ring, and not afterwards.
func (s *Subscriber) SetPartitions(n int) { s.subscriptions = make([]subscription, n) }

// Answer answers a read from the cache, if it can. The caller must have checked that this node's
// own copy is current or that it is Subscribed.
func (s *Subscriber) Answer(r store.Read) (rowcache.Answer, bool) {
	return s.cache.Answer(r, s.version(r.Slot, r.Family))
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

func (s *Subscriber) counter(g Group) *atomic.Uint32 {
	return &s.groups[uint32(g)*0x9e3779b1>>(32-counterBits)] // Fibonacci hashing
}

// invalidate changes the version of a row group, so that its cached data is not used again.
func (s *Subscriber) invalidate(g Group) {
	s.counter(g).Add(1)
	s.slots[g.slot()].Add(1)
}

func (s *Subscriber) source(node p2p.NodeID) *source {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.sources[node]
}

// Follows reports whether this node has a feed from a peer.
func (s *Subscriber) Follows(node p2p.NodeID) bool {
	from := s.source(node)
	return from != nil && from.feed.Load() != 0
}

// want notes that a row group is read again.
func (s *Subscriber) want(from *source, g Group) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(from.unwanted, g)
}

// feedsSlot reports whether from is the source of a slot's partition.
func (s *Subscriber) feedsSlot(from *source, slot store.Slot) bool {
	return s.subscriptions[s.cluster.Ring().PartitionOf(slot)].from.Load() == from
}

// version returns the version of a row group in the cache. It changes whenever changes to the group
// may have been missed.
func (s *Subscriber) version(slot store.Slot, family store.Family) uint64 {
	return s.versionWith(slot, s.counter(groupOf(slot, family)))
}

// SlotVersion changes whenever the version of one of a slot's row groups does. It is 0 if and only if
// this node serves the slot itself.
func (s *Subscriber) SlotVersion(slot store.Slot) uint64 { return s.versionWith(slot, &s.slots[slot]) }

func (s *Subscriber) versionWith(slot store.Slot, invalidations *atomic.Uint32) uint64 {
	place := s.cluster.Ring()
	if place == nil || s.cluster.Serves(place.PartitionOf(slot)) {
		return localVersion
	}
	return 1<<63 | s.subscriptions[place.PartitionOf(slot)].term.Load()<<32 + uint64(invalidations.Load())
}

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
	lacks := len(needs) > 0 && (has == nil || !has.Covers(wire.VectorOf(needs))) && !faulty(cacheIgnoresSession)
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
	if from.answered.Load() > began || from.late() { // a request waits for each source once
		return !lacks && s.leased(from, l, r), nil
	}
	return false, s.renewalAfter(from, began)
}

// leased reports whether the last renewal from a source is recent enough for a request: since the
// request began or, for a read-only request, within the lease. It renews a lease that is about to
// expire.
func (s *Subscriber) leased(from *source, l *subscription, r *store.Request) bool {
	answered := from.answered.Load()
	if answered <= max(from.after.Load(), l.after.Load()) {
		return false
	}
	left := time.Duration(from.lease.Load()) - time.Since(s.started)
	if left > 0 && left < renewAhead {
		s.renewSoon(from)
	}
	return left > 0 && !r.Writes || answered > r.Began(s.clock.Load())
}

// renewSoon starts a renewal, unless one is pending. The caller may hold Subscriber.mu.
func (s *Subscriber) renewSoon(from *source) {
	if from.renewing.CompareAndSwap(false, true) {
		s.cfg.Spawn(func(ctx context.Context) { s.runRenewals(ctx, from) })
	}
}

// sourceOf returns the source of a partition, and begins a subscription if it may. The caller holds Subscriber.mu.
func (s *Subscriber) sourceOf(p store.Partition) *source {
	l, now := &s.subscriptions[p], time.Now()
	if from := l.from.Load(); from != nil || now.Before(l.until) {
		return from
	}
	node := s.cluster.Choose(p, l.failed)
	if node == "" {
		return nil
	}
	from := s.sources[node]
	if from == nil {
		from = &source{node: node, unwanted: map[Group]bool{}}
		s.sources[node] = from
	}
	l.until = now.Add(subscriptionTime + subscriptionTime*time.Duration(p)/time.Duration(len(s.subscriptions)))
	from.partitions = append(from.partitions, p)
	s.restart(l, from)
	return from
}

// SourceFor returns the owner that a request should read a partition from so that the results can
// be cached, or "" if any owner will do.
func (s *Subscriber) SourceFor(ctx context.Context, p store.Partition) p2p.NodeID {
	r, place := store.RequestOf(ctx), s.cluster.Ring()
	if !r.AllowsSubscriptions() || place == nil || s.cluster.Stores(p) {
		return ""
	}
	from := s.subscriptions[p].from.Load()
	if from == nil || time.Since(s.started) >= time.Duration(from.lease.Load()) && from.answered.Load() <= r.Began(s.clock.Load()) {
		return ""
	}
	return from.node
}

// restart invalidates a subscription's cached rows and sets its source, which may be nil.
func (s *Subscriber) restart(l *subscription, from *source) {
	l.vector.Store(nil)
	l.from.Store(from)
	l.term.Store(s.clock.Add(1))
}

func (from *source) late() bool { return from.running != nil && time.Now().After(from.running.overdue) }

// renewalAfter returns a renewal with a number higher than the given one. The caller holds
// Subscriber.mu.
func (s *Subscriber) renewalAfter(from *source, number uint64) *renewal {
	if from.running != nil && from.running.number > number {
		return from.running
	}
	if from.waiting == nil {
		from.waiting = &renewal{done: make(chan struct{})}
	}
	s.renewSoon(from)
	return from.waiting
}

// runRenewals renews the lease of a source until no further renewal is waiting.
func (s *Subscriber) runRenewals(ctx context.Context, from *source) {
	for more := true; more; {
		request := s.beginRenewal(from)
		reply, err := s.cluster.Renew(ctx, from.node, request)
		if err != nil || len(reply.Vectors) != len(request.Vectors) {
			reply = RenewReply{} // as if the source served no partition
		}
		more = s.endRenewal(from, request, &reply)
	}
}

func (s *Subscriber) beginRenewal(from *source) RenewRequest {
	overdue := time.Now().Add(s.cluster.Patience())
	s.mu.Lock()
	defer s.mu.Unlock()
	request := RenewRequest{Feed: from.feed.Load(), From: from.next.Load(), Vectors: from.wanted, Unwanted: slices.Sorted(maps.Keys(from.unwanted))}
	clear(from.unwanted)
	if from.running, from.waiting, from.wanted = from.waiting, nil, nil; from.running == nil {
		from.running = &renewal{done: make(chan struct{})}
	}
	from.running.number, from.running.began, from.running.overdue = s.clock.Add(1), time.Since(s.started), overdue
	return request
}

// endRenewal applies a reply, and reports whether another renewal waits.
func (s *Subscriber) endRenewal(from *source, request RenewRequest, reply *RenewReply) bool {
	continued := s.applyFeed(from, reply.Changes)
	from.applying.Lock()
	defer from.applying.Unlock()
	s.mu.Lock()
	defer s.mu.Unlock()
	// The previous lease covered these groups until now. Rows that were read from them meanwhile
	// must not stay cached either.
	for _, g := range request.Unwanted {
		if s.feedsSlot(from, g.slot()) {
			s.invalidate(g)
		}
	}
	if from.confirmed = request.From; !continued {
		from.feed.Store(0) // so that no fill of the old feed counts for a new term
	}
	s.reviewSubscriptions(from, reply, continued)
	if !continued && reply.Changes.Feed != request.Feed {
		from.next.Store(0)
		from.feed.Store(reply.Changes.Feed)
		from.confirmed = 0
	}
	for i, encoded := range reply.Vectors {
		l := &s.subscriptions[request.Vectors[i]]
		if has, _, err := causal.ConsumeVector(encoded); err == nil && l.from.Load() == from {
			l.vector.Store(has)
		}
	}
	if from.feed.Load() == 0 {
		from.lease.Store(0)
	} else {
		from.lease.Store(int64(from.running.began + LeaseTime))
		from.answered.Store(from.running.number)
	}
	close(from.running.done)
	from.running = nil
	from.renewing.Store(from.waiting != nil)
	return from.waiting != nil
}

// reviewSubscriptions ends the subscriptions of a source that are due to end, and restarts the
// others unless the feed continued without a gap.
func (s *Subscriber) reviewSubscriptions(from *source, reply *RenewReply, continued bool) {
	place, now := s.cluster.Ring(), time.Now()
	slow := !s.cluster.Healthy(from.node)
	from.partitions = slices.DeleteFunc(from.partitions, func(p store.Partition) bool {
		l, owners := &s.subscriptions[p], place.Owners(p)
		if now.After(l.until) && s.cluster.Choose(p, "") == from.node {
			l.until = now.Add(subscriptionTime)
		}
		over := !reply.serves(p) || !slices.Contains(owners, from.node) || now.After(l.until) || slow && slices.ContainsFunc(owners, s.cluster.Healthy)
		if over {
			if l.failed = from.node; now.After(l.until) {
				l.failed = ""
			}
			l.until = now.Add(subscriptionPause)
			s.restart(l, nil)
		} else if !continued {
			s.restart(l, from)
		}
		return over
	})
}

// HandleFeed applies changes that a source has pushed.
func (s *Subscriber) HandleFeed(_ context.Context, node p2p.NodeID, part FeedPart) (none struct{}, err error) {
	if from := s.source(node); from != nil && !s.applyFeed(from, part) {
		from.after.Store(s.clock.Load())
	}
	return none, nil
}

// applyFeed applies the new changes in a part, and reports whether the part continues the feed.
// Parts arrive in pushes and in replies, so they may overlap or arrive out of order.
func (s *Subscriber) applyFeed(from *source, part FeedPart) bool {
	from.applying.Lock()
	defer from.applying.Unlock()
	next, end := from.next.Load(), part.From+uint64(len(part.Changes))
	if part.Feed == 0 || part.Feed != from.feed.Load() || part.From > next {
		return false
	}
	if end <= next {
		return true
	}
	var keys []store.Key
	var unwanted []Group
	defer func() { s.cfg.Invalidate(keys) }()
	for rest := part.Changes[next-part.From:]; len(rest) > 0; {
		k, encoded, after, err := consumeChange(rest)
		if err != nil {
			return false
		}
		rest, keys = after, append(keys, k)
		row := func() crdt.Row {
			row, _, _ := crdt.ConsumeRow(encoded) // encoded by the row's owner
			return row
		}
		version := s.version(k.Slot, k.Family)
		if version == localVersion || !s.feedsSlot(from, k.Slot) || !s.cache.Apply(k, row, version, end-uint64(len(rest))) {
			unwanted = append(unwanted, GroupOfKey(k))
		}
	}
	from.next.Store(end)
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, g := range unwanted[:min(len(unwanted), maxUnwanted-len(from.unwanted))] {
		from.unwanted[g] = true
	}
	if end-from.confirmed > maxFeed/4 {
		s.renewSoon(from)
	}
	return true
}

// consumeChange reads the key and the encoded row of a change in a feed.
func consumeChange(b []byte) (k store.Key, row, rest []byte, err error) {
	if k, b, err = wire.ConsumeKey(b); err != nil {
		return k, nil, nil, err
	}
	n, b, err := wire.ConsumeCount(b)
	if err != nil || n > len(b) {
		return k, nil, nil, wire.ErrMalformed
	}
	return k, b[:n], b[n:], nil
}
