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
	// A loan ends after between one and two times loanTime, so that owners which were away get their
	// share again.
	loanTime = 5 * time.Minute
	// loanPause is the time between two loans of a partition. A request that was told of the first
	// has long looked into its cache by then.
	loanPause = time.Second
	// There are 2^recalledBits counters of recalls. Shelves that share one are recalled together.
	recalledBits = 18
)

// loan lets caches keep rows of a partition that this node does not store.
type loan struct {
	from   atomic.Pointer[source]        // nil if there is no loan
	term   atomic.Uint64                 // the clock when all that was cached became void
	vector atomic.Pointer[causal.Vector] // writes whose recalls have arrived; may be nil
	until  time.Time                     // the end of the loan, or of the pause after it; guarded by borrower.mu
}

// source is a peer from which this node borrows.
type source struct {
	node  p2p.NodeID
	heard atomic.Uint64 // the number of the last round that it has answered

	// The rest is guarded by borrower.mu.
	lends            []store.Partition
	running, waiting *round            // either may be nil
	next             uint64            // the number of its next recall
	wanted           []store.Partition // whose vectors the next round asks for
}

// round is one request for recalls. All who wait when it begins share it.
type round struct {
	number  uint64 // 0 until it begins
	overdue time.Time
	done    chan struct{}
}

// borrower has the loans of a node.
type borrower struct {
	clock    atomic.Uint64 // ticks for each round, and each term of a loan
	recalled []atomic.Uint32

	mu      sync.Mutex
	sources map[p2p.NodeID]*source
}

func newBorrower() *borrower {
	return &borrower{recalled: make([]atomic.Uint32, 1<<recalledBits), sources: map[p2p.NodeID]*source{}}
}

func (b *borrower) counter(s shelf) *atomic.Uint32 {
	return &b.recalled[uint32(s)*0x9e3779b1>>(32-recalledBits)] // Fibonacci hashing
}

// Version implements store.Loans.
func (s *Store) Version(slot store.Slot, families ...store.Family) uint64 {
	place := s.placement.Load()
	if place == nil || s.serves(place.ring.PartitionOf(slot)) {
		return 0
	}
	version := 1<<63 | s.partitions[place.ring.PartitionOf(slot)].loan.term.Load()<<32
	for _, family := range families {
		version += uint64(s.borrower.counter(shelfOf(slot, family)).Load())
	}
	return version
}

// Borrowed implements store.Loans.
func (s *Store) Borrowed(ctx context.Context, slot store.Slot) bool {
	good, r := s.borrow(ctx, slot)
	if r == nil {
		return good
	}
	patience := time.NewTimer(s.recallPatience())
	defer patience.Stop()
	select {
	case <-r.done:
		good, _ = s.borrow(ctx, slot)
	case <-patience.C:
	case <-ctx.Done():
	}
	return good
}

// Expect implements store.Loans.
func (s *Store) Expect(ctx context.Context, slot store.Slot) { s.borrow(ctx, slot) }

// recallPatience is enough for the round that is running, and the next.
func (s *Store) recallPatience() time.Duration { return knockFactor * s.cfg.Router.HedgeAfter(OpRead) }

// borrow reports whether caches may answer a request for a slot, or else returns the round after
// which they may, if there is any.
func (s *Store) borrow(ctx context.Context, slot store.Slot) (bool, *round) {
	r, place := store.RequestOf(ctx), s.placement.Load()
	if !r.Borrows() || place == nil {
		return false, nil
	}
	p := place.ring.PartitionOf(slot)
	if place.hold[p] {
		return false, nil
	}
	l, began := &s.partitions[p].loan, r.Began(s.borrower.clock.Load())
	from, has, needs := l.from.Load(), l.vector.Load(), r.Needs(p)
	lacks := len(needs) > 0 && (has == nil || !has.Covers(vectorOf(needs)))
	if from != nil && from.heard.Load() > began && !lacks {
		return true, nil
	}

	s.borrower.mu.Lock()
	defer s.borrower.mu.Unlock()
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

// sourceOf returns the source of a partition, and begins a loan if it may. The caller holds borrower.mu.
func (s *Store) sourceOf(p store.Partition) *source {
	l, now := &s.partitions[p].loan, time.Now()
	if from := l.from.Load(); from != nil || now.Before(l.until) {
		return from
	}
	order := s.orderFor(OpRead, p)
	if len(order) == 0 || order[0] == s.cfg.Self || !s.alive(order[0]) {
		return nil
	}
	from := s.borrower.sources[order[0]]
	if from == nil {
		from = &source{node: order[0]}
		s.borrower.sources[order[0]] = from
	}
	l.until = now.Add(loanTime + loanTime*time.Duration(p)/time.Duration(len(s.partitions)))
	from.lends = append(from.lends, p)
	s.borrower.restart(l, from)
	return from
}

// restart voids what was cached, and goes on with a source, which may be nil.
func (b *borrower) restart(l *loan, from *source) {
	l.vector.Store(nil)
	l.term.Store(b.clock.Add(1))
	l.from.Store(from)
}

func (from *source) late() bool { return from.running != nil && time.Now().After(from.running.overdue) }

// roundAfter returns a round whose number is higher than some. The caller holds borrower.mu.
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

// runRounds asks a source for its recalls until nobody waits for them.
func (s *Store) runRounds(from *source) {
	for more := true; more; {
		runtime.Gosched() // those who are ready to run may need this round too
		request := s.beginRound(from)
		done := s.cfg.Router.Begin(OpRead, from.node)
		var reply recallReply
		err := s.attempt(s.ctx, from.node, protoRecall, request, &reply)
		done(outcomeOf(err))
		if err != nil || len(reply.Vectors) != len(request.Vectors) {
			reply = recallReply{} // which serves nothing
		}
		more = s.endRound(from, request, &reply)
	}
}

func (s *Store) beginRound(from *source) recallRequest {
	overdue := time.Now().Add(s.recallPatience())
	s.borrower.mu.Lock()
	defer s.borrower.mu.Unlock()
	request := recallRequest{From: from.next, Vectors: from.wanted}
	from.running, from.waiting, from.wanted = from.waiting, nil, nil
	from.running.number, from.running.overdue = s.borrower.clock.Add(1), overdue
	return request
}

// endRound applies a reply, and reports whether another round waits.
func (s *Store) endRound(from *source, request recallRequest, reply *recallReply) bool {
	s.borrower.mu.Lock()
	defer s.borrower.mu.Unlock()
	for _, recalled := range reply.Recalled {
		if s.partitions[s.partitionOf(recalled.slot())].loan.from.Load() == from {
			s.borrower.counter(recalled).Add(1)
		}
	}
	s.reviewLoans(from, reply)
	for i, encoded := range reply.Vectors {
		l := &s.partitions[request.Vectors[i]].loan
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

// reviewLoans ends those of a source that are over, and restarts the others if recalls were missed.
func (s *Store) reviewLoans(from *source, reply *recallReply) {
	place, now := s.placement.Load(), time.Now()
	quick := func(node p2p.NodeID) bool { return s.alive(node) && !s.cfg.Router.Ejected(OpRead, node) }
	slow := !quick(from.node)
	from.lends = slices.DeleteFunc(from.lends, func(p store.Partition) bool {
		l, owners := &s.partitions[p].loan, place.sets[p].owners
		over := !reply.serves(p) || !slices.Contains(owners, from.node) || now.After(l.until) || slow && slices.ContainsFunc(owners, quick)
		if over {
			l.until = now.Add(loanPause)
			s.borrower.restart(l, nil)
		} else if !reply.Whole {
			s.borrower.restart(l, from)
		}
		return over
	})
}

// lenderOf returns the owner that a request should read a partition from, so that it may cache what
// it reads, or "" if any will do.
func (s *Store) lenderOf(r *store.Request, p store.Partition) p2p.NodeID {
	if place := s.placement.Load(); !r.Borrows() || place == nil || place.hold[p] {
		return ""
	}
	from := s.partitions[p].loan.from.Load()
	if from == nil || from.heard.Load() <= r.Began(s.borrower.clock.Load()) {
		return ""
	}
	return from.node
}

// readAt must follow each read that a peer has answered. What any other than the source has answered
// would never be recalled, and so must not be cached by a request that was told it may.
func readAt[Q any](ctx context.Context, s *Store, node p2p.NodeID, of func(Q) shelf, qs ...Q) {
	r := store.RequestOf(ctx)
	if !r.Borrows() {
		return
	}
	began := r.Began(s.borrower.clock.Load())
	for _, q := range qs {
		l := &s.partitions[s.partitionOf(of(q).slot())].loan
		from := l.from.Load()
		told := l.term.Load() > began || from != nil && from.heard.Load() > began
		if told && (from == nil || from.node != node) {
			s.borrower.counter(of(q)).Add(1)
		}
	}
}
