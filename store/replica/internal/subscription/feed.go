package subscription

import (
	"context"
	"encoding/binary"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/ring"
)

const (
	// LeaseTime is how long a subscriber uses its cached rows after it has asked for a renewal.
	LeaseTime = time.Second
	// A feed pushes changes at once, until it has sent pushBurst messages in quick succession. Then it
	// sends one every pushInterval.
	pushInterval, pushBurst = 200 * time.Millisecond, 16
	// maxFeed is the maximum size, in bytes, of the changes that a subscriber has not confirmed.
	// Beyond it the feed ends.
	maxFeed = 512 << 10
	// feedLife is how long a feed is kept without a renewal.
	feedLife = 2 * subscriptionTime
)

// Node is the part of the local store that a Publisher uses. Ring must not be nil when the
// Publisher is called.
type Node interface {
	Rows
	// Ring returns the current placement.
	Ring() *ring.Ring
	// Serves reports whether this node owns a partition and has caught up with it.
	Serves(store.Partition) bool
	// Vector returns a copy of the dots that are applied in a partition.
	Vector(store.Partition) *causal.Vector
	// Await waits until this node meets the demands of a read, or returns why it cannot.
	Await(context.Context, []wire.PartitionDemand) error
	// Push sends changes to a peer's Subscriber.HandleFeed and does not wait for it.
	Push(context.Context, p2p.NodeID, FeedPart) error
	// Deliver is like Push, but waits until the peer has applied the changes.
	Deliver(context.Context, p2p.NodeID, FeedPart) error
}

// Publisher has a feed for each peer that caches rows of this node. It is safe for concurrent use.
type Publisher struct {
	node  Node
	spawn Spawn

	mu    sync.Mutex
	feeds map[p2p.NodeID]*feed
}

// NewPublisher returns a Publisher without feeds. It calls spawn only from Append.
func NewPublisher(node Node, spawn Spawn) *Publisher {
	return &Publisher{node: node, spawn: spawn, feeds: map[p2p.NodeID]*feed{}}
}

// feed is the stream of changes to the row groups that a peer has read. Positions in it are byte
// offsets.
type feed struct {
	id      uint64
	tracked [1 << 8]*[store.Slots / 64]uint64 // a bit for each slot, by family
	log     []byte                            // key, length and row of each change; only appended to
	base    uint64                            // the position of the start of log
	sent    uint64
	lease   time.Time // the latest time at which the peer's lease can end
	ended   bool      // changes were left out
	pushing bool
	pace    *rate.Limiter
}

// FeedPart is a run of consecutive changes from a feed.
type FeedPart struct {
	_       struct{} `cbor:",toarray"`
	Feed    uint64
	From    uint64
	Changes []byte
}

func (f *feed) tracks(g Group) bool {
	slots := f.tracked[g.family()]
	return slots != nil && slots[g.slot()/64]>>(g.slot()%64)&1 == 1
}

func (f *feed) track(g Group) {
	if f.tracked[g.family()] == nil {
		f.tracked[g.family()] = new([store.Slots / 64]uint64)
	}
	f.tracked[g.family()][g.slot()/64] |= 1 << (g.slot() % 64)
}

func (f *feed) untrack(g Group) {
	if f.tracks(g) {
		f.tracked[g.family()][g.slot()/64] &^= 1 << (g.slot() % 64)
	}
}

func (f *feed) end() uint64 { return f.base + uint64(len(f.log)) }

// abort ends a feed. It leaves a gap in the positions, which the peer detects.
func (f *feed) abort() {
	f.base, f.log, f.ended = f.end()+1, nil, true
	clear(f.tracked[:])
}

// take returns the retained changes from a position on, and marks them as sent.
func (f *feed) take(from uint64) FeedPart {
	from = min(max(from, f.base), f.end())
	f.sent = f.end()
	return FeedPart{Feed: f.id, From: from, Changes: f.log[from-f.base:]}
}

// open returns a peer's feed if it has this id and has not ended. The caller holds mu.
func (pub *Publisher) open(peer p2p.NodeID, id uint64) *feed {
	if f := pub.feeds[peer]; f != nil && f.id == id && !f.ended {
		return f
	}
	return nil
}

// track adds row groups to a peer's feed, and returns its position.
func (pub *Publisher) track(peer p2p.NodeID, id uint64, reads []fillRead) uint64 {
	pub.mu.Lock()
	defer pub.mu.Unlock()
	f := pub.open(peer, id)
	if f == nil {
		return 0
	}
	for _, r := range reads {
		if r.Track {
			f.track(groupOf(r.Span.Slot, r.Span.Family))
		}
	}
	return f.end()
}

// since returns the changes that a peer lacks, or zero if its feed has ended.
func (pub *Publisher) since(peer p2p.NodeID, id, from uint64) FeedPart {
	pub.mu.Lock()
	defer pub.mu.Unlock()
	if f := pub.open(peer, id); f != nil {
		return f.take(from)
	}
	return FeedPart{}
}

// Append adds the changed rows of a commit to the feeds that track them. It does not retain the
// rows that rowOf returns. Calls must be in commit order.
func (pub *Publisher) Append(changed []store.Key, rowOf func(store.Key) crdt.Row) {
	pub.mu.Lock()
	defer pub.mu.Unlock()
	var row []byte
	for peer, f := range pub.feeds {
		for _, k := range changed {
			if !f.tracks(GroupOfKey(k)) || faulty(skipFeed) && !rowOf(k).Exists() {
				continue
			}
			row = rowOf(k).Append(row[:0])
			f.log = append(binary.AppendUvarint(wire.AppendKey(f.log, k), uint64(len(row))), row...)
			// While a copy is catching up or being dropped, its changes do not reflect the current
			// rows.
			if len(f.log) > maxFeed || !pub.serves(k.Slot) {
				f.abort()
			}
		}
		if f.sent < f.end() && !f.pushing && time.Now().Before(f.lease) {
			f.pushing = true
			pub.spawn(func(ctx context.Context) { pub.runFeed(ctx, peer, f) })
		}
	}
}

func (pub *Publisher) serves(slot store.Slot) bool {
	return pub.node.Serves(pub.node.Ring().PartitionOf(slot))
}

// runFeed pushes changes until there are none. The next renewal recovers the changes of a lost
// message.
func (pub *Publisher) runFeed(ctx context.Context, peer p2p.NodeID, f *feed) {
	for more := true; more && f.pace.Wait(ctx) == nil; {
		pub.mu.Lock()
		unsent := f.sent < f.end() // a reply may already have carried them
		part := f.take(f.sent)
		pub.mu.Unlock()
		if unsent {
			ctx, cancel := context.WithTimeout(ctx, LeaseTime)
			_ = pub.node.Push(ctx, peer, part)
			cancel()
		}
		pub.mu.Lock()
		more = f.sent < f.end() && time.Now().Before(f.lease)
		f.pushing = more
		pub.mu.Unlock()
	}
}

// RenewRequest confirms the changes of a feed up to a position, and renews the lease.
type RenewRequest struct {
	Feed     uint64            `cbor:"1,keyasint"` // 0 for none
	From     uint64            `cbor:"2,keyasint"`
	Unwanted []Group           `cbor:"3,keyasint,omitempty"`
	Vectors  []store.Partition `cbor:"4,keyasint,omitempty"` // partitions whose vectors are requested too
}

// RenewReply has the changes that the subscriber lacks, and the partitions that the source serves.
type RenewReply struct {
	Changes FeedPart `cbor:"1,keyasint"` // from a new feed if the previous one has ended
	Served  []byte   `cbor:"2,keyasint"` // a bit for each partition
	Vectors [][]byte `cbor:"3,keyasint,omitempty"`
}

func (r *RenewReply) serves(p store.Partition) bool {
	return int(p/8) < len(r.Served) && r.Served[p/8]>>(p%8)&1 == 1
}

// HandleRenew renews a peer's lease, and starts a new feed if the last one has ended.
func (pub *Publisher) HandleRenew(_ context.Context, from p2p.NodeID, request RenewRequest) (reply RenewReply, err error) {
	partitions := pub.node.Ring().Partitions()
	if len(request.Vectors) > wire.MaxVectors || slices.ContainsFunc(request.Vectors, func(p store.Partition) bool { return int(p) >= partitions }) {
		return reply, wire.ErrMalformed
	}
	for _, p := range request.Vectors { // read first, so that the changes of their dots are already in the feed
		reply.Vectors = append(reply.Vectors, pub.node.Vector(p).Append(nil))
	}
	reply.Changes = pub.renew(from, request)
	reply.Served = make([]byte, (partitions+7)/8)
	for p := range partitions {
		if pub.node.Serves(store.Partition(p)) {
			reply.Served[p/8] |= 1 << (p % 8)
		}
	}
	return reply, nil
}

func (pub *Publisher) renew(peer p2p.NodeID, request RenewRequest) FeedPart {
	pub.mu.Lock()
	defer pub.mu.Unlock()
	now, f := time.Now(), pub.open(peer, request.Feed)
	if f == nil || request.From < f.base || request.From > f.end() {
		maps.DeleteFunc(pub.feeds, func(_ p2p.NodeID, f *feed) bool { return now.Sub(f.lease) > feedLife })
		f = &feed{id: rand.Uint64() | 1, pace: rate.NewLimiter(rate.Every(pushInterval), pushBurst)}
		pub.feeds[peer], request.From = f, 0
	}
	for _, g := range request.Unwanted {
		f.untrack(g)
	}
	f.base, f.log, f.lease = request.From, slices.Clone(f.log[request.From-f.base:]), now.Add(LeaseTime)
	return f.take(f.base)
}

// HandleFlush returns when each peer that caches one of the groups has their changes, or its lease
// has ended.
func (pub *Publisher) HandleFlush(ctx context.Context, _ p2p.NodeID, groups []Group) (none struct{}, err error) {
	var peers sync.WaitGroup
	defer peers.Wait()
	pub.mu.Lock()
	defer pub.mu.Unlock()
	for peer, f := range pub.feeds {
		if time.Now().Before(f.lease) && (f.ended || len(f.log) > 0 && slices.ContainsFunc(groups, f.tracks)) {
			part, lease := f.take(f.base), f.lease
			peers.Go(func() {
				ctx, cancel := context.WithDeadline(ctx, lease)
				defer cancel()
				if pub.node.Deliver(ctx, peer, part) != nil {
					<-ctx.Done()
				}
			})
		}
	}
	return none, nil
}
