package replica

import (
	"bytes"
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
)

const (
	// A subscription ends after between one and two times subscriptionTime, so that owners which were away get their
	// share again.
	subscriptionTime = 5 * time.Minute
	// subscriptionPause is the time between two subscriptions of a partition.
	subscriptionPause = time.Second
	// A lease that is in use is renewed when no more than renewAhead of it is left.
	renewAhead = leaseTime / 4
	// Row groups share 2^voidedBits counters. Those that share one are voided together.
	voidedBits = 18
	// maxUnwanted bounds the row groups that one renewal gives up.
	maxUnwanted = 4096
)

// subscription lets caches keep rows of a partition that this node does not store.
type subscription struct {
	from   atomic.Pointer[source]        // nil if there is no subscription
	term   atomic.Uint64                 // the clock when all that was cached became void
	after  atomic.Uint64                 // the clock at this node's last write: only a later round counts
	vector atomic.Pointer[causal.Vector] // writes whose changes have arrived; may be nil
	until  time.Time                     // the end of the subscription, or of the pause after it; guarded by subscriber.mu
}

// source is an owner whose feed this node follows.
type source struct {
	node     p2p.NodeID
	heard    atomic.Uint64 // the number of the last round that it has answered
	after    atomic.Uint64 // the clock at the last gap in the feed: only a later round counts
	lease    atomic.Int64  // the end of the lease, as the time since the store started
	renewing atomic.Bool   // a round is running or waiting

	// applying is held while feed, next and confirmed change, and is taken before subscriber.mu.
	applying  sync.Mutex
	feed      atomic.Uint64 // 0 if there is none
	next      atomic.Uint64 // the position up to which the feed is applied
	confirmed uint64        // the position that the last round has reported

	// The rest is guarded by subscriber.mu.
	partitions       []store.Partition
	running, waiting *round            // either may be nil
	wanted           []store.Partition // whose vectors the next round asks for
	unwanted         map[rowGroup]bool // which the next round gives up
}

// round is one renewal of a lease. All who wait when it begins share it.
type round struct {
	number  uint64 // 0 until it begins
	began   time.Duration
	overdue time.Time
	done    chan struct{}
}

// subscriber has the subscriptions of a node.
type subscriber struct {
	clock  atomic.Uint64              // ticks for each round, and each term of a subscription
	groups []atomic.Uint32            // how often row groups were voided
	slots  [store.Slots]atomic.Uint32 // how often any group of a slot was

	mu      sync.Mutex
	sources map[p2p.NodeID]*source
}

func newSubscriber() *subscriber {
	return &subscriber{groups: make([]atomic.Uint32, 1<<voidedBits), sources: map[p2p.NodeID]*source{}}
}

func (b *subscriber) counter(g rowGroup) *atomic.Uint32 {
	return &b.groups[uint32(g)*0x9e3779b1>>(32-voidedBits)] // Fibonacci hashing
}

// void changes the version of a row group.
func (b *subscriber) void(g rowGroup) {
	b.counter(g).Add(1)
	b.slots[g.slot()].Add(1)
}

// untracked must follow each read that a peer has answered other than by a fill. No feed has the changes
// of these rows, so a request that was told it may cache them must not.
func untracked[Q any](ctx context.Context, s *Store, of func(Q) rowGroup, qs ...Q) {
	if store.RequestOf(ctx).AllowsSubscriptions() {
		for _, q := range qs {
			s.subscriber.void(of(q))
		}
	}
}

func (b *subscriber) source(node p2p.NodeID) *source {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.sources[node]
}

// want notes that a row group is read again.
func (b *subscriber) want(from *source, g rowGroup) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(from.unwanted, g)
}

// feedsSlot reports whether a source is that of a slot's partition.
func (s *Store) feedsSlot(from *source, slot store.Slot) bool {
	return s.partitions[s.partitionOf(slot)].subscription.from.Load() == from
}

// Version implements store.Subscriptions.
func (s *Store) Version(slot store.Slot, families ...store.Family) uint64 {
	place := s.placement.Load()
	if place == nil || s.serves(place.ring.PartitionOf(slot)) {
		return localVersion
	}
	version := 1<<63 | s.partitions[place.ring.PartitionOf(slot)].subscription.term.Load()<<32
	if len(families) == 0 {
		version += uint64(s.subscriber.slots[slot].Load())
	}
	for _, family := range families {
		version += uint64(s.subscriber.counter(groupOf(slot, family)).Load())
	}
	return version
}

// Subscribed implements store.Subscriptions.
func (s *Store) Subscribed(ctx context.Context, slot store.Slot) bool {
	good, r := s.subscribed(ctx, slot)
	if r == nil {
		return good
	}
	patience := time.NewTimer(s.roundPatience())
	defer patience.Stop()
	select {
	case <-r.done:
		good, _ = s.subscribed(ctx, slot)
	case <-patience.C:
	case <-ctx.Done():
	}
	return good
}

// Expect implements store.Subscriptions.
func (s *Store) Expect(ctx context.Context, slot store.Slot) { s.subscribed(ctx, slot) }

// roundPatience is enough for the round that is running, and the next.
func (s *Store) roundPatience() time.Duration { return knockFactor * s.cfg.Router.HedgeAfter(OpRead) }

// subscribed reports whether caches may answer a request for a slot, or else returns the round after
// which they may, if there is any.
func (s *Store) subscribed(ctx context.Context, slot store.Slot) (bool, *round) {
	r, place := store.RequestOf(ctx), s.placement.Load()
	if !r.AllowsSubscriptions() || place == nil {
		return false, nil
	}
	p := place.ring.PartitionOf(slot)
	if place.hold[p] {
		return false, nil
	}
	l, began := &s.partitions[p].subscription, r.Began(s.subscriber.clock.Load())
	from, has, needs := l.from.Load(), l.vector.Load(), r.Needs(p)
	lacks := len(needs) > 0 && (has == nil || !has.Covers(vectorOf(needs))) && !faulty(cacheIgnoresSession)
	if from != nil && !lacks && s.leased(from, l, r) {
		return true, nil
	}

	s.subscriber.mu.Lock()
	defer s.subscriber.mu.Unlock()
	if from = s.sourceOf(p); from == nil {
		return false, nil
	}
	if lacks && len(from.wanted) < vectorChunk && !slices.Contains(from.wanted, p) {
		from.wanted = append(from.wanted, p)
	}
	if from.heard.Load() > began || from.late() { // a request waits for each source once
		return !lacks && s.leased(from, l, r), nil
	}
	return false, s.roundAfter(from, began)
}

// leased reports whether a source was heard of recently enough for a request: since the request began or, if that
// only reads, within the lease. It renews a lease that is about to end.
func (s *Store) leased(from *source, l *subscription, r *store.Request) bool {
	heard := from.heard.Load()
	if heard <= max(from.after.Load(), l.after.Load()) {
		return false
	}
	left := time.Duration(from.lease.Load()) - time.Since(s.started)
	if left > 0 && left < renewAhead {
		s.renewSoon(from)
	}
	return left > 0 && !r.Writes || heard > r.Began(s.subscriber.clock.Load())
}

// renewSoon begins a round, unless there is one. The caller may hold subscriber.mu.
func (s *Store) renewSoon(from *source) {
	if from.renewing.CompareAndSwap(false, true) {
		s.spawn(func() { s.runRounds(from) })
	}
}

// sourceOf returns the source of a partition, and begins a subscription if it may. The caller holds subscriber.mu.
func (s *Store) sourceOf(p store.Partition) *source {
	l, now := &s.partitions[p].subscription, time.Now()
	if from := l.from.Load(); from != nil || now.Before(l.until) {
		return from
	}
	order := s.orderFor(OpRead, p)
	if len(order) == 0 || order[0] == s.cfg.Self || !s.linked(order[0]) {
		return nil
	}
	from := s.subscriber.sources[order[0]]
	if from == nil {
		from = &source{node: order[0], unwanted: map[rowGroup]bool{}}
		s.subscriber.sources[order[0]] = from
	}
	l.until = now.Add(subscriptionTime + subscriptionTime*time.Duration(p)/time.Duration(len(s.partitions)))
	from.partitions = append(from.partitions, p)
	s.subscriber.restart(l, from)
	return from
}

// sourceFor returns the owner that a request should read a partition from, so that it may cache what
// it reads, or "" if any will do.
func (s *Store) sourceFor(ctx context.Context, p store.Partition) p2p.NodeID {
	r, place := store.RequestOf(ctx), s.placement.Load()
	if !r.AllowsSubscriptions() || place == nil || place.hold[p] {
		return ""
	}
	from := s.partitions[p].subscription.from.Load()
	if from == nil || time.Since(s.started) >= time.Duration(from.lease.Load()) && from.heard.Load() <= r.Began(s.subscriber.clock.Load()) {
		return ""
	}
	return from.node
}

// restart voids what was cached, and goes on with a source, which may be nil.
func (b *subscriber) restart(l *subscription, from *source) {
	l.vector.Store(nil)
	l.from.Store(from)
	l.term.Store(b.clock.Add(1))
}

func (from *source) late() bool { return from.running != nil && time.Now().After(from.running.overdue) }

// roundAfter returns a round whose number is higher than some. The caller holds subscriber.mu.
func (s *Store) roundAfter(from *source, number uint64) *round {
	if from.running != nil && from.running.number > number {
		return from.running
	}
	if from.waiting == nil {
		from.waiting = &round{done: make(chan struct{})}
	}
	s.renewSoon(from)
	return from.waiting
}

// runRounds renews the lease of a source until nobody waits for that.
func (s *Store) runRounds(from *source) {
	for more := true; more; {
		request := s.beginRound(from)
		done := s.cfg.Router.Begin(OpRead, from.node)
		var reply renewReply
		err := s.attempt(s.ctx, from.node, protoRenew, request, &reply)
		done(outcomeOf(err))
		if err != nil || len(reply.Vectors) != len(request.Vectors) {
			reply = renewReply{} // which serves nothing
		}
		more = s.endRound(from, request, &reply)
	}
}

func (s *Store) beginRound(from *source) renewRequest {
	overdue := time.Now().Add(s.roundPatience())
	s.subscriber.mu.Lock()
	defer s.subscriber.mu.Unlock()
	request := renewRequest{Feed: from.feed.Load(), From: from.next.Load(), Vectors: from.wanted, Unwanted: slices.Sorted(maps.Keys(from.unwanted))}
	clear(from.unwanted)
	if from.running, from.waiting, from.wanted = from.waiting, nil, nil; from.running == nil {
		from.running = &round{done: make(chan struct{})}
	}
	from.running.number, from.running.began, from.running.overdue = s.subscriber.clock.Add(1), time.Since(s.started), overdue
	return request
}

// endRound applies a reply, and reports whether another round waits.
func (s *Store) endRound(from *source, request renewRequest, reply *renewReply) bool {
	continued := s.applyFeed(from, reply.Changes)
	from.applying.Lock()
	defer from.applying.Unlock()
	s.subscriber.mu.Lock()
	defer s.subscriber.mu.Unlock()
	// Until now the last lease has covered them. Nobody may keep what was read meanwhile either.
	for _, g := range request.Unwanted {
		if s.feedsSlot(from, g.slot()) {
			s.subscriber.void(g)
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
		l := &s.partitions[request.Vectors[i]].subscription
		if has, _, err := causal.ConsumeVector(encoded); err == nil && l.from.Load() == from {
			l.vector.Store(has)
		}
	}
	if from.feed.Load() == 0 {
		from.lease.Store(0)
	} else {
		from.lease.Store(int64(from.running.began + leaseTime))
		from.heard.Store(from.running.number)
	}
	close(from.running.done)
	from.running = nil
	from.renewing.Store(from.waiting != nil)
	return from.waiting != nil
}

// reviewSubscriptions ends those of a source that are over, and restarts the others unless its feed has continued.
func (s *Store) reviewSubscriptions(from *source, reply *renewReply, continued bool) {
	place, now := s.placement.Load(), time.Now()
	quick := func(node p2p.NodeID) bool { return s.linked(node) && !s.cfg.Router.Ejected(OpRead, node) }
	slow := !quick(from.node)
	from.partitions = slices.DeleteFunc(from.partitions, func(p store.Partition) bool {
		l, owners := &s.partitions[p].subscription, place.sets[p].owners
		over := !reply.serves(p) || !slices.Contains(owners, from.node) || now.After(l.until) || slow && slices.ContainsFunc(owners, quick)
		if over {
			l.until = now.Add(subscriptionPause)
			s.subscriber.restart(l, nil)
		} else if !continued {
			s.subscriber.restart(l, from)
		}
		return over
	})
}

func (s *Store) handleFeed(_ context.Context, node p2p.NodeID, part feedPart) (none struct{}, err error) {
	if from := s.subscriber.source(node); from != nil && !s.applyFeed(from, part) {
		from.after.Store(s.subscriber.clock.Load())
	}
	return none, nil
}

// applyFeed applies the changes of a part that are new, and reports whether it continues the feed. Parts come
// by pushes and with replies, so they may overlap or overtake each other.
func (s *Store) applyFeed(from *source, part feedPart) bool {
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
	var unwanted []rowGroup
	defer func() { s.cfg.Invalidate(keys) }()
	for rest := part.Changes[next-part.From:]; len(rest) > 0; {
		k, encoded, after, err := consumeChange(rest)
		if err != nil {
			return false
		}
		rest, keys = after, append(keys, k)
		row := func() crdt.Row {
			row, _, _ := crdt.ConsumeRow(bytes.Clone(encoded)) // its owner has encoded it
			return row
		}
		version := s.Version(k.Slot, k.Family)
		if version == localVersion || !s.feedsSlot(from, k.Slot) || !s.cache.Apply(k, row, version, end-uint64(len(rest))) {
			unwanted = append(unwanted, groupOfKey(k))
		}
	}
	from.next.Store(end)
	s.subscriber.mu.Lock()
	defer s.subscriber.mu.Unlock()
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
	if k, b, err = consumeKey(b); err != nil {
		return k, nil, nil, err
	}
	n, b, err := consumeCount(b)
	if err != nil || n > len(b) {
		return k, nil, nil, errMalformed
	}
	return k, b[:n], b[n:], nil
}
