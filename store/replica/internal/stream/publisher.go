package stream

import (
	"context"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/ring"
	"grapevine/store/watermark"
)

const (
	// LeaseTime is how long a subscriber uses its cached rows after it last knew them to be current.
	LeaseTime = time.Second
	// maxExtension is how long after a renewal the batches extend a lease.
	maxExtension = 10 * time.Second
	// Changes are published at once, until batchBurst batches have been sent in quick succession. Then
	// there is one every batchInterval, or as soon as it has fullBatch bytes.
	batchInterval, batchBurst, fullBatch = 200 * time.Millisecond, 16, 128 << 10
	// A batch goes to every subscriber. With many, the interval is intervalEach for each, so that a node's rate of
	// messages does not grow with the cluster. It stays short enough for the batches to extend the leases. It grows
	// by intervalStep, so that sources with about as many subscribers have the same.
	intervalEach, intervalStep, maxInterval = 5 * time.Millisecond, 50 * time.Millisecond, LeaseTime / 2
	// For the same reason a burst has at most burstMessages, but at least minBurst batches.
	burstMessages, minBurst = 192, 2
	// maxLag is how many bytes of the log a subscriber can miss and still catch up.
	maxLag = 512 << 10
	// idleTime is how long a partition is published after the last renewal that named it.
	idleTime = 10 * time.Minute
)

// Node is the part of the local store that a Publisher uses. Ring must not be nil when the
// Publisher is called.
type Node interface {
	Rows
	// Ring returns the current placement.
	Ring() *ring.Ring
	// Offers reports whether this node serves a partition to its peers.
	Offers(store.Partition) bool
	// Vector returns a copy of the dots that are applied in a partition.
	Vector(store.Partition) *causal.Vector
	// Related is a store.Related.
	Related(store.Entry) []store.Read
	// Await waits until this node meets the demands of a read, or returns why it cannot.
	Await(context.Context, []wire.PartitionDemand) error
	// Deliver calls a peer's Subscriber.HandleDeliver.
	Deliver(context.Context, p2p.NodeID, Part) error
	// Now returns the cluster's time.
	Now() time.Time
	// Work returns this node's work since the last call.
	Work() watermark.Update
}

// Publisher publishes the changes of the partitions that peers subscribe to. Its work does not depend on
// what they cache. It is safe for concurrent use.
type Publisher struct {
	node    Node
	spawn   Spawn
	topic   p2p.Topic
	id      uint64
	started time.Time
	pace    *rate.Limiter
	full    chan struct{} // signals that a batch is full

	mu         sync.Mutex
	partitions map[store.Partition]*publication
	leases     map[p2p.NodeID]*lease
	// epoch grows whenever the batches must stop extending leases, so that all subscribers renew.
	epoch     uint64
	log       []byte // only appended to, or replaced
	base      uint64 // the position of the start of log
	lastBatch uint64 // the position of the start of the last batch
	sent      uint64 // and of its end
	sending   bool   // run is running

	lastWithdrawal time.Time
	// earlierLeases is when the leases from before a restart have ended. Their holders are unknown.
	earlierLeases time.Time
}

// publication is a partition whose changes are being published.
type publication struct {
	since uint64 // the epoch in which that began
	asked time.Time
}

// lease is what a Publisher knows of a subscriber.
type lease struct {
	end    time.Time // the latest time at which it can end
	extend time.Time // batches extend it until then
}

// NewPublisher joins the topic of this node. It calls spawn only from Append.
func NewPublisher(self p2p.NodeID, node Node, gossip p2p.Broadcaster, spawn Spawn) (*Publisher, error) {
	topic, err := gossip.Join(topicOf(self), func(p2p.NodeID, []byte) {})
	if err != nil {
		return nil, err
	}
	return &Publisher{
		node: node, spawn: spawn, topic: topic, id: rand.Uint64() | 1, started: time.Now(),
		pace: rate.NewLimiter(rate.Every(batchInterval), batchBurst), full: make(chan struct{}, 1),
		partitions: map[store.Partition]*publication{}, leases: map[p2p.NodeID]*lease{},
	}, nil
}

// Restarted makes flushes wait for the leases that this node may have granted before. Call it before any other method.
func (pub *Publisher) Restarted() { pub.earlierLeases = pub.started.Add(LeaseTime) }

// Close leaves the topic.
func (pub *Publisher) Close() error { return pub.topic.Close() }

func (pub *Publisher) end() uint64 { return pub.base + uint64(len(pub.log)) }

// Append adds a committed write to the log, if its partition is published. It does not retain r.
// Calls must be in commit order.
func (pub *Publisher) Append(r *Record) {
	pub.mu.Lock()
	defer pub.mu.Unlock()
	if pub.partitions[r.Partition] == nil {
		return
	}
	if !pub.node.Offers(r.Partition) { // the changes of a copy that is catching up or being dropped are not the current rows
		pub.withdraw(r.Partition)
		return
	}
	if pub.log = r.append(pub.log); len(pub.log) > 2*maxLag {
		cut := len(pub.log) - maxLag
		pub.log, pub.base = slices.Clone(pub.log[cut:]), pub.base+uint64(cut)
	}
	if pub.end()-pub.sent >= fullBatch {
		select {
		case pub.full <- struct{}{}:
		default:
		}
	}
	if !pub.sending {
		pub.sending = true
		pub.spawn(pub.run)
	}
}

// withdraw stops publishing a partition. The caller holds mu.
func (pub *Publisher) withdraw(p store.Partition) {
	delete(pub.partitions, p)
	pub.lastWithdrawal = time.Now()
	pub.nextEpoch()
}

// withdrawUnserved withdraws the partitions that this node no longer serves, and those that nobody asks for. The
// caller holds mu.
func (pub *Publisher) withdrawUnserved() {
	now := time.Now()
	for p, published := range pub.partitions {
		if !pub.node.Offers(p) || now.Sub(published.asked) > idleTime {
			pub.withdraw(p)
		}
	}
}

// nextEpoch stops the extension of all current leases. The caller holds mu.
func (pub *Publisher) nextEpoch() {
	pub.epoch++
	for _, l := range pub.leases {
		l.extend = time.Time{}
	}
}

// since returns the log from a position on. If that is too far back, the result is empty and begins at
// the end, which shows the gap. The caller holds mu.
func (pub *Publisher) since(from uint64) Part {
	if end := pub.end(); from < pub.base || from > end || end-from > maxLag {
		from = end
	}
	return Part{Log: pub.id, From: from, Records: pub.log[from-pub.base:]}
}

// after returns what a subscriber lacks. The caller holds mu.
func (pub *Publisher) after(log, position uint64) Part {
	if log != pub.id {
		position = pub.end()
	}
	return pub.since(position)
}

// After returns what a subscriber at a position lacks. That has all the changes of its partitions only if its lease
// is of the returned epoch.
func (pub *Publisher) After(at Position) (part Part, epoch uint64) {
	pub.mu.Lock()
	defer pub.mu.Unlock()
	pub.withdrawUnserved()
	return pub.after(at.Log, at.Next), pub.epoch
}

// run publishes batches until the log has no more. Subscribers recover a lost one by a renewal.
func (pub *Publisher) run(ctx context.Context) {
	for more := true; more && pub.awaitTurn(ctx); {
		work := pub.node.Work() // first, so that the batch has all that it reports as done
		work.Next = pub.untilTurn()
		message, err := encodeBatch(pub.nextBatch(), work)
		if err == nil {
			_ = pub.topic.Publish(ctx, message)
		}
		pub.mu.Lock()
		more = pub.sent < pub.end()
		pub.sending = more
		pub.mu.Unlock()
	}
}

// awaitTurn waits until the next batch is due, and reports false if ctx ends first.
func (pub *Publisher) awaitTurn(ctx context.Context) bool {
	if wait := pub.untilTurn(); wait > 0 {
		due := time.NewTimer(wait)
		defer due.Stop()
		select {
		case <-due.C:
		case <-pub.full:
			return true
		case <-ctx.Done():
		}
	}
	pub.pace.Reserve()
	return ctx.Err() == nil
}

// untilTurn returns how long a batch must wait. All busy sources publish at the same times, the multiples of their
// interval, because a watermark is only as recent as the oldest of their batches.
func (pub *Publisher) untilTurn() time.Duration {
	if pub.pace.Tokens() >= 1 {
		return 0
	}
	pub.mu.Lock()
	defer pub.mu.Unlock()
	now, interval := pub.node.Now(), pub.interval()
	return now.Truncate(interval).Add(interval).Sub(now)
}

// interval returns the time between the batches of a busy source. The caller holds mu.
func (pub *Publisher) interval() time.Duration {
	return min(max(batchInterval, (intervalEach*time.Duration(len(pub.leases))).Round(intervalStep)), maxInterval)
}

// nextBatch takes the unsent records. The batch vouches for all published partitions, so those that this
// node no longer serves are withdrawn first.
func (pub *Publisher) nextBatch() Batch {
	pub.mu.Lock()
	defer pub.mu.Unlock()
	pub.withdrawUnserved()
	now := time.Now()
	for _, l := range pub.leases {
		if !now.After(l.extend) {
			l.end = now.Add(LeaseTime)
		}
	}
	pub.pace.SetLimit(rate.Every(pub.interval()))
	pub.pace.SetBurst(min(max(burstMessages/max(len(pub.leases), 1), minBurst), batchBurst))
	part := pub.since(pub.sent)
	pub.lastBatch, pub.sent = part.From, part.end()
	return Batch{Part: part, Epoch: pub.epoch, At: now.Sub(pub.started)}
}

// RenewRequest subscribes to partitions, and asks for a lease and the records after a position.
type RenewRequest struct {
	Log        uint64            `cbor:"1,keyasint"` // 0 for none
	From       uint64            `cbor:"2,keyasint"`
	Epoch      uint64            `cbor:"3,keyasint"` // of the last reply
	Partitions []store.Partition `cbor:"4,keyasint"`
	Vectors    []store.Partition `cbor:"5,keyasint,omitempty"` // partitions whose vectors are requested too
}

// RenewReply has the records that the subscriber lacks, and the partitions of which it may have missed others.
type RenewReply struct {
	Batch       Batch             `cbor:"1,keyasint"`
	Refused     []store.Partition `cbor:"2,keyasint,omitempty"` // not served
	Interrupted []store.Partition `cbor:"3,keyasint,omitempty"` // not published all the time since the last reply
	Vectors     [][]byte          `cbor:"4,keyasint,omitempty"`
}

// HandleRenew publishes the partitions that a peer asks for, and renews its lease.
func (pub *Publisher) HandleRenew(_ context.Context, from p2p.NodeID, request RenewRequest) (reply RenewReply, err error) {
	partitions := pub.node.Ring().Partitions()
	unknown := func(p store.Partition) bool { return int(p) >= partitions }
	if len(request.Vectors) > wire.MaxVectors || len(request.Partitions) > partitions ||
		slices.ContainsFunc(request.Vectors, unknown) || slices.ContainsFunc(request.Partitions, unknown) {
		return reply, wire.ErrMalformed
	}
	for _, p := range request.Vectors { // read first, so that the changes of their dots are already in the log
		reply.Vectors = append(reply.Vectors, pub.node.Vector(p).Append(nil))
	}
	pub.mu.Lock()
	defer pub.mu.Unlock()
	now := time.Now()
	for _, p := range request.Partitions {
		if !pub.node.Offers(p) {
			reply.Refused = append(reply.Refused, p)
			continue
		}
		if pub.partitions[p] == nil {
			pub.partitions[p] = &publication{since: pub.epoch}
		}
		if pub.partitions[p].asked = now; pub.partitions[p].since > request.Epoch {
			reply.Interrupted = append(reply.Interrupted, p)
		}
	}
	if pub.leases[from] == nil {
		maps.DeleteFunc(pub.leases, func(_ p2p.NodeID, l *lease) bool { return now.Sub(l.end) > idleTime })
	}
	pub.leases[from] = &lease{end: now.Add(LeaseTime), extend: now.Add(maxExtension)}
	reply.Batch = Batch{Part: pub.after(request.Log, request.From), Epoch: pub.epoch, At: now.Sub(pub.started)}
	return reply, nil
}

// HandleFlush returns when each subscriber has the changes of the groups, or cannot use its cache
// without them. Gossip has no acknowledgements, so they are delivered directly.
func (pub *Publisher) HandleFlush(ctx context.Context, _ p2p.NodeID, groups []Group) (none struct{}, err error) {
	if left := time.Until(pub.earlierLeases); left > 0 {
		select {
		case <-time.After(left):
		case <-ctx.Done():
		}
	}
	var peers sync.WaitGroup
	defer peers.Wait()
	pub.mu.Lock()
	defer pub.mu.Unlock()
	place := pub.node.Ring()
	// A partition that was just withdrawn is still cached. Its subscribers learn that from the gap.
	withdrawn := func(g Group) bool { return pub.partitions[place.PartitionOf(g.slot())] == nil }
	part := pub.since(pub.lastBatch) // which may still be on its way
	if slices.ContainsFunc(groups, withdrawn) {
		if time.Since(pub.lastWithdrawal) > LeaseTime {
			return none, nil
		}
		part = Part{}
	}
	for peer, l := range pub.leases {
		if end := l.end; time.Now().Before(end) {
			peers.Go(func() { pub.deliver(ctx, peer, part, end) })
		}
	}
	return none, nil
}

// deliver sends a part to a subscriber or, if that fails, waits until the end of its lease.
func (pub *Publisher) deliver(ctx context.Context, peer p2p.NodeID, part Part, end time.Time) {
	ctx, cancel := context.WithDeadline(ctx, end)
	defer cancel()
	if pub.node.Deliver(ctx, peer, part) == nil {
		return
	}
	pub.mu.Lock()
	if l := pub.leases[peer]; l != nil && time.Now().Before(l.extend) {
		pub.nextEpoch() // or every flush would wait for it, for as long as batches may extend its lease
	}
	pub.mu.Unlock()
	<-ctx.Done()
}
