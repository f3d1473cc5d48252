package replica

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/watermark"
)

const (
	maxBatchBytes = 192 << 10 // a published batch is split beyond this
	maxUnacked    = 32 << 20  // bytes of batches kept for pushing
	window        = 4 << 20   // publishing waits while more bytes are unacknowledged
	windowWait    = 250 * time.Millisecond
	deliveryLife  = 10 * time.Second     // after this only anti-entropy delivers a batch
	minAckTimeout = 3 * backgroundLinger // a batch and its acknowledgement may both be held back
	maxAckTimeout = time.Second
	minPatience   = 500 * time.Millisecond // longer than a round trip between continents
	maxPatience   = 1500 * time.Millisecond
	pushers       = 8 // concurrent direct pushes to one peer
)

// delivery is a batch being sent to the other owners of its partitions. It accepts more deltas
// until it is sealed, so batches grow when publishing is slow.
type delivery struct {
	set     *ownerSet
	batch   batch
	size    int             // in bytes: an estimate while open, then the size of message
	began   time.Time       // when its first write was committed
	urgency urgency         // of its most urgent write
	span    *watermark.Span // set before it is sealed; then guarded by outbox.mu

	message []byte        // nil while open
	writes  []store.Seen  // in message
	sent    time.Time     // when it was sealed
	sealed  chan struct{} // closed when it is sealed

	mu          sync.Mutex
	acked       map[p2p.NodeID]bool       // node that has it on disk -> whether it is caught up
	copied      bool                      // an owner in acked is caught up
	refusers    []p2p.NodeID              // peers that cannot store it now, and so serve none of its rows
	hintHolders map[p2p.NodeID]hintHolder // asked to hold it for slow or unreachable owners
	progress    chan struct{}             // closed and replaced when copies may have changed
	nudge       *time.Timer               // closes the first progress channel; nil once that is closed
}

// nudgeAfter is how long writes wait for their copies before they start their own timer and check
// whether their client has gone. Few wait longer.
const nudgeAfter = 50 * time.Millisecond

func newDelivery(set *ownerSet, b batch, u urgency) *delivery {
	d := &delivery{
		set: set, batch: b, began: time.Now(), urgency: u, sealed: make(chan struct{}),
		acked: map[p2p.NodeID]bool{}, progress: make(chan struct{}),
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	if u != background {
		d.nudge = time.AfterFunc(nudgeAfter, d.recheck)
	}
	return d
}

// awaited reports whether a client may still wait for an acknowledgement of a sealed delivery.
func (d *delivery) awaited() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.urgency == allPeers || d.urgency == onePeer && !d.copied
}

// wakesSoon reports whether every progress channel created so far will be closed within nudgeAfter.
func (d *delivery) wakesSoon() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.nudge != nil
}

func (d *delivery) recheck() {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.wake()
}

// ack records an acknowledgement and reports whether it is the first.
func (d *delivery) ack(from p2p.NodeID, counts bool) (first bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	first = len(d.acked) == 0
	if i := slices.Index(d.set.owners, from); counts && i >= 0 && !d.copied && d.urgency != background {
		d.copied = true
		d.set.fastest.Store(&d.set.owners[i])
	}
	d.acked[from] = d.acked[from] || counts
	d.wake()
	return first
}

// arrived reports whether any peer has acknowledged the batch.
func (d *delivery) arrived() bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return len(d.acked) > 0
}

func (d *delivery) wake() {
	if d.nudge != nil {
		d.nudge.Stop()
		d.nudge = nil
	}
	close(d.progress)
	d.progress = make(chan struct{})
}

// outstanding returns the reachable peers that have not acknowledged the batch.
func (d *delivery) outstanding(alive func(p2p.NodeID) bool) []p2p.NodeID {
	d.mu.Lock()
	defer d.mu.Unlock()
	var out []p2p.NodeID
	for _, peer := range d.set.peers {
		if _, acked := d.acked[peer]; !acked && alive(peer) {
			out = append(out, peer)
		}
	}
	return out
}

func (d *delivery) hasAck(peer p2p.NodeID) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	_, acked := d.acked[peer]
	return acked
}

// refused records that a peer cannot store the batch.
func (d *delivery) refused(by p2p.NodeID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.refusers = append(d.refusers, by)
	d.wake()
}

func (d *delivery) wasRefusedBy(peer p2p.NodeID) bool {
	d.mu.Lock()
	defer d.mu.Unlock()
	return slices.Contains(d.refusers, peer)
}

// outbox holds the batches that some reachable owner has not acknowledged.
type outbox struct {
	mu      sync.Mutex
	pending map[uint64]*delivery
	open    map[*ownerSet]*delivery
	order   []*delivery // oldest first; may include completed ones
	next    uint64
	bytes   int
	encoded []byte        // scratch buffer for seal
	latency time.Duration // smoothed time to an acknowledgement
	freed   chan struct{} // closed and replaced when fewer bytes may be in flight
	kick    chan struct{} // wakes the pusher
	pushing map[p2p.NodeID]bool
	// slow is the peer that was expected to acknowledge a write first and made it wait for another.
	// No owner set relies on it until it is first again.
	slow atomic.Pointer[p2p.NodeID]
}

func (o *outbox) isSlow(peer p2p.NodeID) bool {
	slow := o.slow.Load()
	return slow != nil && *slow == peer
}

func newOutbox(first uint64) *outbox {
	return &outbox{
		pending: map[uint64]*delivery{}, open: map[*ownerSet]*delivery{}, next: first, latency: 10 * time.Millisecond,
		freed: make(chan struct{}), kick: make(chan struct{}, 1), pushing: map[p2p.NodeID]bool{},
	}
}

// add adds the delta of a write to the open delivery of an owner set. If none has space, it creates
// one and sets isNew, and the caller must have it dispatched.
func (o *outbox) add(set *ownerSet, l *localWrite, start func() batch) (d *delivery, isNew bool) {
	size := int(l.bytes)
	o.mu.Lock()
	defer o.mu.Unlock()
	d = o.open[set]
	if d == nil || d.size+size > maxBatchBytes {
		d, isNew = o.begin(set, start(), l.urgency), true
		o.open[set] = d
	}
	d.batch.deltas = append(d.batch.deltas, l.delta)
	d.urgency = min(d.urgency, l.urgency)
	d.size += size
	o.bytes += size
	return d, isNew
}

// addWhole creates a delivery that accepts no further deltas. The caller must have it dispatched.
func (o *outbox) addWhole(set *ownerSet, b batch, deltas []delta) *delivery {
	o.mu.Lock()
	defer o.mu.Unlock()
	b.deltas = deltas
	return o.begin(set, b, allPeers)
}

// begin creates a delivery. The caller holds mu.
func (o *outbox) begin(set *ownerSet, b batch, u urgency) *delivery {
	o.next++
	b.number = o.next
	d := newDelivery(set, b, u)
	o.pending[o.next], o.order = d, append(o.order, d)
	return d
}

// patience returns how long a write relies on a node before it asks another to hold it.
func (o *outbox) patience() time.Duration {
	o.mu.Lock()
	defer o.mu.Unlock()
	return min(max(4*o.latency, minPatience), maxPatience)
}

// seal encodes a delivery and closes it to further deltas. If the outbox is too large, it
// drops the oldest deliveries and leaves them to anti-entropy.
func (o *outbox) seal(d *delivery, now time.Time) {
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.open[d.set] == d {
		delete(o.open, d.set)
	}
	o.encoded = d.batch.append(o.encoded[:0])
	d.message, d.sent = slices.Clone(o.encoded), now
	d.writes = make([]store.Seen, len(d.batch.deltas))
	for i, delta := range d.batch.deltas {
		d.writes[i] = store.Seen{Partition: delta.partition, Dot: delta.dot}
	}
	d.batch.deltas = nil
	o.bytes += len(d.message) - d.size
	d.size = len(d.message)
	close(d.sealed)
	for o.bytes > maxUnacked && len(o.order) > 1 && o.order[0].message != nil && o.order[0] != d {
		o.dropLocked(o.order[0])
		o.order = o.order[1:]
	}
	select {
	case o.kick <- struct{}{}:
	default:
	}
}

func (o *outbox) dropLocked(d *delivery) {
	if _, ok := o.pending[d.batch.number]; !ok {
		return
	}
	delete(o.pending, d.batch.number)
	d.endSpan()
	o.bytes -= d.size
	o.signalFreed()
}

// endSpan stops the delivery from holding the watermarks back. The caller holds outbox.mu.
func (d *delivery) endSpan() {
	d.span.End()
	d.span = nil
}

// signalFreed wakes the goroutines that wait for the window. The caller holds mu.
func (o *outbox) signalFreed() {
	close(o.freed)
	o.freed = make(chan struct{})
}

// noteLatency records how long an acknowledgement has taken. It returns its delivery, unless that is complete, or was
// not sent yet, so that no peer can have it.
func (o *outbox) noteLatency(number uint64, pushed, now time.Time) *delivery {
	o.mu.Lock()
	defer o.mu.Unlock()
	d := o.pending[number]
	if d == nil || d.message == nil {
		return nil
	}
	o.latency += (now.Sub(cmp.Or(pushed, d.sent)) - o.latency) / 16
	return d
}

// acked records that a peer has a delivery, which is dropped once all reachable peers have it.
func (o *outbox) acked(d *delivery, from p2p.NodeID, lags bool, now time.Time, alive func(p2p.NodeID) bool) {
	expected := d.set.fastest.Load()
	first, done := d.ack(from, !lags), len(d.outstanding(alive)) == 0
	if first && o.isSlow(from) {
		o.slow.Store(nil)
	} else if expected != nil && expected != d.set.fastest.Load() && now.Sub(d.sent) >= linger {
		o.slow.Store(expected)
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	if done {
		o.dropLocked(d)
	} else if first {
		o.signalFreed()
	}
}

// overdue returns the deliveries that have waited longer than acknowledgements usually
// take, and when to check again (0: nothing is pending). It drops the deliveries that are
// complete or expired.
func (o *outbox) overdue(now time.Time, alive func(p2p.NodeID) bool) (late []*delivery, again time.Duration) {
	o.mu.Lock()
	defer o.mu.Unlock()
	timeout := min(max(4*o.latency, minAckTimeout), maxAckTimeout)
	o.order = slices.DeleteFunc(o.order, func(d *delivery) bool {
		_, pending := o.pending[d.batch.number]
		if pending && d.message != nil && (now.Sub(d.sent) > deliveryLife || len(d.outstanding(alive)) == 0) {
			o.dropLocked(d)
			pending = false
		}
		return !pending
	})
	for _, d := range o.order {
		if d.message == nil || now.Sub(d.sent) < timeout {
			break
		}
		late = append(late, d)
		mayServe := func(peer p2p.NodeID) bool { return !d.wasRefusedBy(peer) }
		if !slices.ContainsFunc(d.outstanding(alive), mayServe) {
			d.endSpan() // no reader can miss its rows
		}
	}
	if len(o.order) == 0 {
		return nil, 0
	}
	return late, timeout / 2
}

// recheck makes all waiting writes count their copies again, since the set of reachable
// peers may have changed.
func (o *outbox) recheck() {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, d := range o.pending {
		d.recheck()
	}
}

// waitWindow delays publishing while many bytes are unacknowledged, for a limited time,
// since full queues drop messages.
func (o *outbox) waitWindow(ctx context.Context) {
	var deadline <-chan time.Time
	for {
		o.mu.Lock()
		full, freed := o.bytes > window && o.recent(time.Now()) > window, o.freed
		o.mu.Unlock()
		if !full {
			return
		}
		if deadline == nil {
			deadline = time.After(windowWait)
		}
		select {
		case <-freed:
		case <-deadline:
			return
		case <-ctx.Done():
			return
		}
	}
}

// recent returns the bytes that may still be in flight. The fastest owner determines the pace: an
// unresponsive one must not delay the others, and the batches that it missed are pushed later.
func (o *outbox) recent(now time.Time) (bytes int) {
	for _, d := range o.pending {
		if d.message == nil || now.Sub(d.sent) < maxAckTimeout && !d.arrived() {
			bytes += d.size
		}
	}
	return bytes
}

// hasRoom reports whether the window is definitely open.
func (o *outbox) hasRoom() bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.bytes <= window
}
