package replica

import (
	"cmp"
	"context"
	"slices"
	"sort"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/stream"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/rowcache"
	"grapevine/store/watermark"
)

// changeStream has the row cache and both ends of the change stream, and exchanges the watermarks.
type changeStream struct {
	*base
	copies *localCopies
	net    *network
	// await is readPath.await. The writes that a source waits for return here through the applier.
	await func(context.Context, []wire.PartitionDemand) error

	cache      *rowcache.Cache
	subscriber *stream.Subscriber
	publisher  *stream.Publisher
	watermarks *watermark.Watermarks
	split      splitState
	record     stream.Record // scratch memory of the applier's goroutine
}

func newChangeStream(b *base, copies *localCopies, net *network) *changeStream {
	return &changeStream{base: b, copies: copies, net: net, watermarks: watermark.New(b.cfg.Now)}
}

// localTerm returns the term of a partition that this node serves. It misses changes only while it does not store it.
func (cs *changeStream) localTerm(p store.Partition) uint64 {
	return 1 + cs.partitions[p].assigned.Load()
}

// openStream creates the row cache, and both ends of the change stream.
func (cs *changeStream) openStream(isNewDisk bool) (err error) {
	cs.cache = must(rowcache.New(cmp.Or(cs.cfg.CacheBytes, defaultCacheBytes)))
	cs.subscriber = stream.NewSubscriber(stream.Config{
		Cluster: streamHost{cs}, Gossip: cs.cfg.Broadcaster, Cache: cs.cache,
		Cached: cs.cfg.Cached, Invalidate: cs.cfg.Invalidate, Listener: cs.cfg.Listener, Heard: cs.watermarks.Heard,
		Spawn: func(fn func(context.Context)) { cs.spawn(func() { fn(cs.ctx) }) },
	})
	// Only the applier appends, and Close is waiting for it.
	spawn := func(fn func(context.Context)) { cs.done.Go(func() { fn(cs.ctx) }) }
	cs.publisher, err = stream.NewPublisher(cs.cfg.Self, streamHost{cs}, cs.cfg.Broadcaster, spawn)
	if err == nil && !isNewDisk {
		cs.publisher.Restarted()
	}
	return err
}

// defaultCacheBytes is the default of Config.CacheBytes.
const defaultCacheBytes = 32 << 20

// CacheStats returns the statistics of the row cache.
func (cs *changeStream) CacheStats() store.CacheStats { return cs.cache.Stats() }

// CacheFull reports whether the row cache has had to evict rows.
func (cs *changeStream) CacheFull() bool { return cs.cache.Full() }

// Follow implements store.Follower.
func (cs *changeStream) Follow(ctx context.Context) []uint64 {
	if cs.placement.Load() == nil {
		return nil
	}
	terms := make([]uint64, len(cs.partitions))
	cs.subscriber.Follow(ctx, terms)
	for p := range terms {
		if cs.copies.serves(store.Partition(p)) {
			terms[p] = cs.localTerm(store.Partition(p))
		}
	}
	return terms
}

// spread passes the changes of a commit to the caches, and then to the listener and to other nodes.
func (cs *changeStream) spread(eb *engineBatch) {
	cs.subscriber.Committed(eb.stale, func(k store.Key) crdt.Row { return eb.stage(k).row })
	for rest := eb.indexRows; len(rest) > 0; { // first, so that whoever hears of a write can read its counts
		n := sort.Search(len(rest), func(i int) bool { return rest[i].Slot > rest[0].Slot })
		cs.emit(eb, cs.partitionOf(rest[0].Slot), causal.Dot{}, rest[:n])
		rest = rest[n:]
	}
	for _, c := range eb.changes {
		cs.emit(eb, c.Partition, c.Dot, c.Keys)
	}
	for i, k := range eb.stale { // rows can change without a write in the log
		if r := eb.stage(k); !r.emitted {
			cs.emit(eb, cs.partitionOf(k.Slot), causal.Dot{}, eb.stale[i:i+1])
		}
	}
}

// emit adds an event for some rows to the change stream.
func (cs *changeStream) emit(eb *engineBatch, p store.Partition, dot causal.Dot, keys []store.Key) {
	r := &cs.record
	r.Partition, r.Dot, r.Rows, r.Announced = p, dot, r.Rows[:0], r.Announced[:0]
	for _, k := range keys {
		row := eb.stage(k)
		row.emitted = true
		switch prefix, how := cs.cfg.Publication(k); {
		case row.unread: // the change is unfinished work of a previous owner
		case cs.copies.lacks(k.Family), how == store.Announced && len(r.Rows) > 0 && r.Rows[len(r.Rows)-1].Key == prefix:
		case how == store.Announced:
			r.Rows, r.Announced = append(r.Rows, store.Entry{Key: prefix}), append(r.Announced, true)
		case how == store.Published || cs.cfg.Cached(k.Family):
			r.Rows, r.Announced = append(r.Rows, store.Entry{Key: k, Row: row.row}), append(r.Announced, false)
		}
	}
	if len(r.Rows) == 0 {
		return
	}
	if cs.publisher.Append(r); cs.stores(p) {
		cs.cfg.Listener(r.Event)
	}
}

// streamHost implements stream.Cluster and stream.Node.
type streamHost struct{ *changeStream }

func (h streamHost) Stores(p store.Partition) bool           { return h.stores(p) }
func (h streamHost) Serves(p store.Partition) bool           { return h.copies.serves(p) }
func (h streamHost) Vector(p store.Partition) *causal.Vector { return h.partitions[p].snapshot() }
func (h streamHost) Patience() time.Duration                 { return probeFactor * h.cfg.Router.HedgeAfter(OpRead) }

func (h streamHost) Now() time.Time { return h.cfg.Now() }

func (h streamHost) Work() watermark.Update { return h.watermarks.Update() }

func (h streamHost) Offers(p store.Partition) bool {
	return h.copies.serves(p) && !h.net.membership.Redirects()
}

// Choose takes the first owner in ring order, of the healthy ones and then of this node's zone. It ignores
// small differences in latency, so that a zone agrees and each change is published once.
func (h streamHost) Choose(p store.Partition, avoid p2p.NodeID) p2p.NodeID {
	place, now := h.placement.Load(), time.Now()
	usable := slices.DeleteFunc(slices.Clone(place.sets[p].owners), func(node p2p.NodeID) bool {
		return !h.net.linked(node) || h.net.refusals.recent(node, p, now)
	})
	if len(usable) == 0 {
		return ""
	}
	rank := func(node p2p.NodeID) int {
		return 4*one(node == avoid) + 2*one(!h.Healthy(node)) + one(h.cfg.Zone != "" && place.ring.Zone(node) != h.cfg.Zone)
	}
	return slices.MinFunc(usable, func(a, b p2p.NodeID) int { return rank(a) - rank(b) })
}

func (h streamHost) Healthy(node p2p.NodeID) bool {
	return node != h.cfg.Self && h.net.linked(node) && !h.cfg.Router.Ejected(OpRead, node)
}

func (h streamHost) View(fn func(stream.Snapshot) error) error {
	hasIndexes := h.copies.HasIndexes()
	return h.engine.View(func(snapshot store.Snapshot) error {
		return fn(snapshotReader{h.copies, snapshot, hasIndexes})
	})
}

func (h streamHost) Await(ctx context.Context, needs []wire.PartitionDemand) error {
	return h.await(ctx, needs)
}

func (h streamHost) Renew(ctx context.Context, node p2p.NodeID, request stream.RenewRequest) (reply stream.RenewReply, err error) {
	done := h.cfg.Router.Begin(OpRead, node)
	err = h.net.attempt(ctx, node, protoRenew, request, &reply)
	done(outcomeOf(err))
	return reply, err
}

func (h streamHost) Fill(ctx context.Context, node p2p.NodeID, request stream.FillRequest) (reply stream.FillReply, err error) {
	err = h.net.attempt(ctx, node, protoFill, request, &reply)
	return reply, err
}

func (h streamHost) Deliver(ctx context.Context, peer p2p.NodeID, part stream.Part) error {
	return h.net.call(ctx, peer, protoDeliver, part, new(struct{}))
}

func (cs *changeStream) handleFill(
	ctx context.Context, from p2p.NodeID, request stream.FillRequest,
) (reply stream.FillReply, err error) {
	if len(request.ID) > store.MaxRequestID {
		return reply, wire.ErrMalformed
	}
	defer func(began time.Time) { cs.net.traceServed(ctx, "read", request.ID, from, began, err) }(time.Now())
	return cs.publisher.HandleFill(ctx, request)
}
