package replica

import (
	"context"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
)

const (
	// A subscription ends after between one and two times subscriptionTime, so that owners which were away get their
	// share again.
	subscriptionTime = 5 * time.Minute
	// subscriptionPause is the time between two subscriptions of a partition. A request that was told of the first
	// has long looked into its cache by then.
	subscriptionPause = time.Second
	// There are 2^invalidatedBits counters of invalidations. Row groups that share one are invalidated together.
	invalidatedBits = 18
)

// subscription lets caches keep rows of a partition that this node does not store.
type subscription struct {
	from   atomic.Pointer[source]        // nil if there is no subscription
	term   atomic.Uint64                 // the clock when all that was cached became void
	vector atomic.Pointer[causal.Vector] // writes whose invalidations have arrived; may be nil
	until  time.Time                     // the end of the subscription, or of the pause after it; guarded by subscriber.mu
}

// source is an owner to whose invalidations this node subscribes.
type source struct {
	node  p2p.NodeID
	heard atomic.Uint64 // the number of the last round that it has answered

	// The rest is guarded by subscriber.mu.
	partitions       []store.Partition
	running, waiting *round            // either may be nil
	next             uint64            // the number of its next invalidation
	wanted           []store.Partition // whose vectors the next round asks for
}

// round is one request for invalidations. All who wait when it begins share it.
type round struct {
	number  uint64 // 0 until it begins
	overdue time.Time
	done    chan struct{}
}

// subscriber has the subscriptions of a node.
type subscriber struct {
	clock       atomic.Uint64 // ticks for each round, and each term of a subscription
	invalidated []atomic.Uint32

	mu      sync.Mutex
	sources map[p2p.NodeID]*source
}

func newSubscriber() *subscriber {
	return &subscriber{invalidated: make([]atomic.Uint32, 1<<invalidatedBits), sources: map[p2p.NodeID]*source{}}
}

func (b *subscriber) counter(s rowGroup) *atomic.Uint32 {
	return &b.invalidated[uint32(s)*0x9e3779b1>>(32-invalidatedBits)] // Fibonacci hashing
}

// Version implements store.Subscriptions.
func (s *Store) Version(slot store.Slot, families ...store.Family) uint64 {
	place := s.placement.Load()
	if place == nil || s.serves(place.ring.PartitionOf(slot)) {
		return 0
	}
	version := 1<<63 | s.partitions[place.ring.PartitionOf(slot)].subscription.term.Load()<<32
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
	patience := time.NewTimer(s.pollPatience())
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

// pollPatience is enough for the round that is running, and the next.
func (s *Store) pollPatience() time.Duration { return knockFactor * s.cfg.Router.HedgeAfter(OpRead) }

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
	lacks := len(needs) > 0 && (has == nil || !has.Covers(vectorOf(needs)))
	if from != nil && from.heard.Load() > began && !lacks {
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
	if from.heard.Load() > began || from.late() {
		return false, nil
	}
	return false, s.roundAfter(from, began)
}

// sourceOf returns the source of a partition, and begins a subscription if it may. The caller holds subscriber.mu.
func (s *Store) sourceOf(p store.Partition) *source {
	l, now := &s.partitions[p].subscription, time.Now()
	if from := l.from.Load(); from != nil || now.Before(l.until) {
		return from
	}
	order := s.orderFor(OpRead, p)
	if len(order) == 0 || order[0] == s.cfg.Self || !s.alive(order[0]) {
		return nil
	}
	from := s.subscriber.sources[order[0]]
	if from == nil {
		from = &source{node: order[0]}
		s.subscriber.sources[order[0]] = from
	}
	l.until = now.Add(subscriptionTime + subscriptionTime*time.Duration(p)/time.Duration(len(s.partitions)))
	from.partitions = append(from.partitions, p)
	s.subscriber.restart(l, from)
	return from
}

// restart voids what was cached, and goes on with a source, which may be nil.
func (b *subscriber) restart(l *subscription, from *source) {
	l.vector.Store(nil)
	l.term.Store(b.clock.Add(1))
	l.from.Store(from)
}

func (from *source) late() bool { return from.running != nil && time.Now().After(from.running.overdue) }

// roundAfter returns a round whose number is higher than some. The caller holds subscriber.mu.
func (s *Store) roundAfter(from *source, number uint64) *round {
	if from.running != nil && from.running.number > number {
		return from.running
	}
	if from.waiting == nil {
		from.waiting = &round{done: make(chan struct{})}
		if from.running == nil {
			s.spawn(func() { s.runRounds(from) })
		}
	}
	return from.waiting
}

// runRounds asks a source for its invalidations until nobody waits for them.
func (s *Store) runRounds(from *source) {
	for more := true; more; {
		runtime.Gosched() // those who are ready to run may need this round too
		request := s.beginRound(from)
		done := s.cfg.Router.Begin(OpRead, from.node)
		var reply invalidationReply
		err := s.attempt(s.ctx, from.node, protoInvalidations, request, &reply)
		done(outcomeOf(err))
		if err != nil || len(reply.Vectors) != len(request.Vectors) {
			reply = invalidationReply{} // which serves nothing
		}
		more = s.endRound(from, request, &reply)
	}
}

func (s *Store) beginRound(from *source) invalidationRequest {
	overdue := time.Now().Add(s.pollPatience())
	s.subscriber.mu.Lock()
	defer s.subscriber.mu.Unlock()
	request := invalidationRequest{From: from.next, Vectors: from.wanted}
	from.running, from.waiting, from.wanted = from.waiting, nil, nil
	from.running.number, from.running.overdue = s.subscriber.clock.Add(1), overdue
	return request
}

// endRound applies a reply, and reports whether another round waits.
func (s *Store) endRound(from *source, request invalidationRequest, reply *invalidationReply) bool {
	s.subscriber.mu.Lock()
	defer s.subscriber.mu.Unlock()
	for _, invalidated := range reply.Invalidated {
		if s.partitions[s.partitionOf(invalidated.slot())].subscription.from.Load() == from {
			s.subscriber.counter(invalidated).Add(1)
		}
	}
	s.reviewSubscriptions(from, reply)
	for i, encoded := range reply.Vectors {
		l := &s.partitions[request.Vectors[i]].subscription
		if has, _, err := causal.ConsumeVector(encoded); err == nil && l.from.Load() == from {
			l.vector.Store(has)
		}
	}
	if from.next = reply.Next; reply.Served != nil {
		from.heard.Store(from.running.number)
	}
	close(from.running.done)
	from.running = nil
	return from.waiting != nil
}

// reviewSubscriptions ends those of a source that are over, and restarts the others if invalidations were missed.
func (s *Store) reviewSubscriptions(from *source, reply *invalidationReply) {
	place, now := s.placement.Load(), time.Now()
	quick := func(node p2p.NodeID) bool { return s.alive(node) && !s.cfg.Router.Ejected(OpRead, node) }
	slow := !quick(from.node)
	from.partitions = slices.DeleteFunc(from.partitions, func(p store.Partition) bool {
		l, owners := &s.partitions[p].subscription, place.sets[p].owners
		over := !reply.serves(p) || !slices.Contains(owners, from.node) || now.After(l.until) || slow && slices.ContainsFunc(owners, quick)
		if over {
			l.until = now.Add(subscriptionPause)
			s.subscriber.restart(l, nil)
		} else if !reply.Whole {
			s.subscriber.restart(l, from)
		}
		return over
	})
}

// sourceFor returns the owner that a request should read a partition from, so that it may cache what
// it reads, or "" if any will do.
func (s *Store) sourceFor(r *store.Request, p store.Partition) p2p.NodeID {
	if place := s.placement.Load(); !r.AllowsSubscriptions() || place == nil || place.hold[p] {
		return ""
	}
	from := s.partitions[p].subscription.from.Load()
	if from == nil || from.heard.Load() <= r.Began(s.subscriber.clock.Load()) {
		return ""
	}
	return from.node
}

// readAt must follow each read that a peer has answered. What any other than the source has answered
// would never be invalidated, and so must not be cached by a request that was told it may.
func readAt[Q any](ctx context.Context, s *Store, node p2p.NodeID, of func(Q) rowGroup, qs ...Q) {
	r := store.RequestOf(ctx)
	if !r.AllowsSubscriptions() {
		return
	}
	began := r.Began(s.subscriber.clock.Load())
	for _, q := range qs {
		l := &s.partitions[s.partitionOf(of(q).slot())].subscription
		from := l.from.Load()
		told := l.term.Load() > began || from != nil && from.heard.Load() > began
		if told && (from == nil || from.node != node) {
			s.subscriber.counter(of(q)).Add(1)
		}
	}
}
