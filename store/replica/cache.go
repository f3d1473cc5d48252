package replica

import (
	"context"
	"sync"
	"time"

	"github.com/fxamacker/cbor/v2"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/subscription"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/rowcache"
)

// cacheBytes is the maximum size of the row cache.
const cacheBytes = 32 << 20

// openCache creates the row cache and the feeds for the caches of other nodes.
func (s *Store) openCache() {
	s.subscriber = subscription.NewSubscriber(subscription.Config{
		Cluster: cacheHost{s}, Cache: must(rowcache.New(cacheBytes)), Cached: s.cfg.Cached, Invalidate: s.cfg.Invalidate,
		Spawn: func(fn func(context.Context)) { s.spawn(func() { fn(s.ctx) }) },
	})
	// Only the applier starts feeds, and Close is waiting for it.
	s.publisher = subscription.NewPublisher(cacheHost{s}, func(fn func(context.Context)) { s.done.Go(func() { fn(s.ctx) }) })
}

// fromCache calls hit for each of n reads that the cache answers, and returns the indexes of the others.
// It waits for all expired leases at once.
func (s *Store) fromCache(ctx context.Context, n int, read func(int) store.Read, hit func(int, rowcache.Answer)) (missed []int) {
	try := func(i int, r store.Read, usable bool) {
		if usable {
			if a, ok := s.subscriber.Answer(r); ok {
				hit(i, a)
				return
			}
		}
		missed = append(missed, i)
	}
	var waiting []int
	for i := range n {
		r := read(i)
		if !s.cfg.Cached(r.Family) {
			try(i, r, false)
		} else if s.Current(ctx, r.Slot) {
			try(i, r, true)
		} else if ok, pending := s.subscriber.Poll(ctx, r.Slot); !pending {
			try(i, r, ok)
		} else {
			waiting = append(waiting, i)
		}
	}
	for _, i := range waiting {
		try(i, read(i), s.Subscribed(ctx, read(i).Slot))
	}
	return missed
}

// Subscribed implements store.Subscriptions.
func (s *Store) Subscribed(ctx context.Context, slot store.Slot) bool {
	return s.subscriber.Subscribed(ctx, slot)
}

// Expect implements store.Subscriptions.
func (s *Store) Expect(ctx context.Context, slot store.Slot) { s.subscriber.Poll(ctx, slot) }

// Version implements store.Subscriptions.
func (s *Store) Version(slot store.Slot, families ...store.Family) uint64 {
	return s.subscriber.Version(slot, families...)
}

// Prefetch implements store.Subscriptions.
func (s *Store) Prefetch(ctx context.Context, lists ...[]store.Read) {
	if !store.RequestOf(ctx).AllowsSubscriptions() {
		return
	}
	var reads, missed []store.Read
	ignore := func(int, rowcache.Answer) {}
	for _, i := range s.fromCache(ctx, len(lists), func(i int) store.Read { return lists[i][0] }, ignore) {
		if s.subscriber.SourceFor(ctx, s.partitionOf(lists[i][0].Slot)) != "" {
			reads = append(reads, lists[i]...)
		}
	}
	for _, i := range s.fromCache(ctx, len(reads), func(i int) store.Read { return reads[i] }, ignore) {
		missed = append(missed, reads[i])
	}
	if len(missed) == 0 {
		return
	}
	// Reads that the source does not answer are not prefetched; the later read fetches them.
	_, _ = batchRead[store.Read, struct{}]{
		s: s, op: OpScan, asRead: func(r store.Read) store.Read { return r }, answer: func(rowcache.Answer) (none struct{}) { return },
		local: func(*Store, []store.Read) ([]struct{}, error) { return nil, nil },
		at:    func(*Store, context.Context, store.Partition, []store.Read) ([]struct{}, error) { return nil, nil },
	}.gather(ctx, missed, nil)
}

// updateCaches propagates the changes of a commit to the row cache, then to the caches derived from
// it, and to the feeds of other nodes.
func (s *Store) updateCaches(t *txn) {
	rowOf := func(k store.Key) crdt.Row { return t.stage(k).row }
	s.subscriber.Committed(t.stale, rowOf)
	s.publisher.Append(t.stale, rowOf)
}

// afterWrite runs after a write that this node requested. It makes this node's next reads of the
// partition renew their lease first. For a write to all owners, it also waits until no node serves
// the old rows from its cache.
func (s *Store) afterWrite(ctx context.Context, p store.Partition, w store.Write) {
	r := store.RequestOf(ctx)
	if r == nil {
		return
	}
	if r.Brief && !s.stores(p) {
		s.subscriber.Wrote(p)
	}
	if r.Durability != store.All {
		return
	}
	var groups []subscription.Group
	for _, m := range w.Mutations {
		if s.cfg.Cached(m.Key.Family) {
			groups = append(groups, subscription.GroupOfKey(m.Key))
		}
	}
	if len(groups) > 0 {
		s.flushOwners(ctx, p, groups)
	}
}

// flushOwners waits until every node that caches the row groups either has all changes known to the
// partition's reachable owners, or has stopped using its cache.
func (s *Store) flushOwners(ctx context.Context, p store.Partition, groups []subscription.Group) {
	ctx, cancel := context.WithTimeout(ctx, subscription.LeaseTime)
	defer cancel()
	var owners sync.WaitGroup
	for _, owner := range s.placement.Load().ring.Owners(p) {
		switch {
		case owner == s.cfg.Self:
			owners.Go(func() { _, _ = s.publisher.HandleFlush(ctx, owner, groups) })
		case s.alive(owner):
			// If the owner fails, its subscribers' leases expire.
			owners.Go(func() { _ = s.call(ctx, owner, protoFlush, groups, new(struct{})) })
		}
	}
	owners.Wait()
}

// untracked must be called after each read that a peer answered without a fill. No feed carries the
// changes of these rows, so they must not be cached, even by a request that was allowed to cache
// them.
func untracked[Q any](ctx context.Context, s *Store, of func(Q) subscription.Group, qs ...Q) {
	if store.RequestOf(ctx).AllowsSubscriptions() {
		for _, q := range qs {
			s.subscriber.Invalidate(of(q))
		}
	}
}

// cacheHost implements subscription.Cluster and subscription.Node.
type cacheHost struct{ *Store }

func (h cacheHost) Stores(p store.Partition) bool           { return h.stores(p) }
func (h cacheHost) Serves(p store.Partition) bool           { return h.serves(p) }
func (h cacheHost) Vector(p store.Partition) *causal.Vector { return h.partitions[p].snapshot() }
func (h cacheHost) Patience() time.Duration                 { return probeFactor * h.cfg.Router.HedgeAfter(OpRead) }

func (h cacheHost) Choose(p store.Partition) p2p.NodeID {
	order := h.orderFor(OpRead, p)
	if len(order) == 0 || order[0] == h.cfg.Self || !h.linked(order[0]) {
		return ""
	}
	return order[0]
}

func (h cacheHost) Healthy(node p2p.NodeID) bool {
	return node != h.cfg.Self && h.linked(node) && !h.cfg.Router.Ejected(OpRead, node)
}

func (h cacheHost) View(fn func(subscription.Snapshot) error) error {
	return h.engine.View(func(snapshot store.Snapshot) error { return fn(snapshotReader{h.Store, snapshot}) })
}

func (h cacheHost) Await(ctx context.Context, needs []wire.PartitionDemand) error {
	return h.awaitDemands(ctx, needs)
}

func (h cacheHost) Renew(ctx context.Context, node p2p.NodeID, request subscription.RenewRequest) (reply subscription.RenewReply, err error) {
	done := h.cfg.Router.Begin(OpRead, node)
	err = h.attempt(ctx, node, protoRenew, request, &reply)
	done(outcomeOf(err))
	return reply, err
}

func (h cacheHost) Fill(ctx context.Context, node p2p.NodeID, request subscription.FillRequest) (reply subscription.FillReply, err error) {
	err = h.attempt(ctx, node, protoFill, request, &reply)
	return reply, err
}

func (h cacheHost) Push(ctx context.Context, peer p2p.NodeID, part subscription.FeedPart) error {
	return h.links.Send(ctx, peer, protoFeed, must(cbor.Marshal(part)))
}

func (h cacheHost) Deliver(ctx context.Context, peer p2p.NodeID, part subscription.FeedPart) error {
	return h.call(ctx, peer, protoFeed, part, new(struct{}))
}

func (s *Store) handleFill(ctx context.Context, from p2p.NodeID, request subscription.FillRequest) (reply subscription.FillReply, err error) {
	if len(request.ID) > store.MaxRequestID {
		return reply, wire.ErrMalformed
	}
	defer func(began time.Time) { s.traceServed(ctx, "read", request.ID, from, began, err) }(time.Now())
	return s.publisher.HandleFill(ctx, from, request)
}
