package bulk

import (
	"context"
	"math"
	"sync"
	"time"
)

const (
	// maxQueueDelay is the wait in a link's queues at which a window shrinks.
	maxQueueDelay = 50 * time.Millisecond
	// drainFactor is what a window shrinks to, as a share of what the link holds without a queue. It is below 1, so
	// that the queue empties and all senders measure the true base delay.
	drainFactor = 0.9
	// minStep is the least that a window grows by in a round, in time on the link.
	minStep = maxQueueDelay / 2
	// basePeriod is how long a round trip counts for the base delay: between one and two of these.
	basePeriod = 5 * time.Second

	// The half-life of an unused window is this many base delays, within bounds.
	halfLifeTrips            = 10
	minHalfLife, maxHalfLife = 100 * time.Millisecond, time.Second

	// Sizes of a window, in bytes.
	minWindow     = 2 * minPart
	initialWindow = 16 << 10
	maxWindow     = 64 << 20

	// A part takes about partTime on the link, since other messages wait for all of it. It is between these sizes in
	// bytes, and at most a quarter of a window.
	partTime = 10 * time.Millisecond
	minPart  = 2 << 10
	maxPart  = 512 << 10

	forever = time.Duration(math.MaxInt64)
)

// window limits the bytes that are on their way to one peer, by the delay that they meet. Each part that arrives in
// time lets the limit grow. It shrinks after a round in which none did.
type window struct {
	turn  chan struct{} // capacity 1: held by the sender that is next, so that transfers take turns
	freed chan struct{} // capacity 1: there may be room

	mu        sync.Mutex
	limit     int
	inFlight  int
	arrived   arrivals
	idleSince time.Time
	step      time.Duration // what the limit grows by in a round, in time on the link
	base      baseDelay
	round     round
	shrunkIn  int // the first round after the limit last shrank
}

// round lasts until a part that was sent in it has arrived.
type round struct {
	number  int
	fastest time.Duration // the shortest round trip, since noise only adds delay
	carried int           // the most bytes that arrived during one round trip
}

// arrivals are the parts that a peer has acknowledged so far.
type arrivals struct {
	bytes    int64
	lastSent time.Time // when the last of them was sent, or the window came into use again
}

// flight is a part on its way.
type flight struct {
	size   int
	before arrivals // when it was sent
	round  int
	sent   time.Time
}

func newWindow() *window {
	return &window{
		turn: make(chan struct{}, 1), freed: make(chan struct{}, 1),
		limit: initialWindow, step: forever, round: round{fastest: forever}, idleSince: time.Now(),
	}
}

// reserve waits until there is room for a part of at most the given size. The caller must release it.
func (w *window) reserve(ctx context.Context, most int) (flight, error) {
	select {
	case w.turn <- struct{}{}:
		defer func() { <-w.turn }()
	case <-ctx.Done():
		return flight{}, context.Cause(ctx)
	}
	for ctx.Err() == nil {
		if f, ok := w.tryReserve(most); ok {
			return f, nil
		}
		select {
		case <-w.freed:
		case <-ctx.Done():
		}
	}
	return flight{}, context.Cause(ctx)
}

func (w *window) tryReserve(most int) (flight, bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	if w.inFlight == 0 {
		w.decay(now.Sub(w.idleSince))
		w.arrived.lastSent = now
	}
	size := scale(w.limit, partTime, max(w.base.value(), 4*partTime))
	size = min(max(size, minPart), maxPart, most)
	if w.inFlight+size > w.limit {
		return flight{}, false
	}
	w.inFlight += size
	return flight{size, w.arrived, w.round.number, now}, true
}

// decay halves the limit for each half-life without use, since the link may have become slower. The nearer the peer,
// the sooner the limit grows back, and so the shorter that is.
func (w *window) decay(idle time.Duration) {
	halfLife := min(max(halfLifeTrips*w.base.value(), minHalfLife), maxHalfLife)
	if halvings := idle / halfLife; halvings > 0 && w.limit > initialWindow {
		w.limit, w.step = max(w.limit>>halvings, initialWindow), forever
	}
}

// release frees the room of a part, and learns from its round trip if it has arrived.
func (w *window) release(f flight, hasArrived bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	now := time.Now()
	w.inFlight, w.idleSince = w.inFlight-f.size, now
	select {
	case w.freed <- struct{}{}:
	default:
	}
	if hasArrived {
		w.arrived = arrivals{w.arrived.bytes + int64(f.size), f.sent}
		w.measure(f, now)
	}
}

// measure adjusts the limit to a part that has just arrived.
func (w *window) measure(f flight, now time.Time) {
	if f.round < w.shrunkIn {
		return // its delay is that of a queue that has been dealt with
	}
	roundTrip := max(now.Sub(f.sent), time.Microsecond)
	w.base.observe(now, roundTrip)
	// After a stall, acknowledgements come at once for parts that took long to send. The link is not that fast.
	interval := max(roundTrip, f.sent.Sub(f.before.lastSent))
	carried := scale(int(w.arrived.bytes-f.before.bytes), roundTrip, interval)
	w.grow(carried, roundTrip)
	w.round.fastest, w.round.carried = min(w.round.fastest, roundTrip), max(w.round.carried, carried)
	if f.round == w.round.number {
		w.endRound()
	}
}

// grow raises the limit to what the link has carried in a round trip, and one step more: at most twice as much.
func (w *window) grow(carried int, roundTrip time.Duration) {
	step := w.step
	switch queueDelay := roundTrip - w.base.value(); {
	case queueDelay > maxQueueDelay:
		return
	case queueDelay > minStep:
		step = minStep
	}
	w.limit = min(max(w.limit, carried+scale(carried, min(step, roundTrip), roundTrip)), maxWindow)
}

// endRound shrinks the limit if there is a long queue, and takes larger steps while there is none.
func (w *window) endRound() {
	last, base := w.round, w.base.value()
	w.round = round{number: last.number + 1, fastest: forever}
	queueDelay := last.fastest - base
	if queueDelay > maxQueueDelay {
		withoutQueue := scale(last.carried, base, last.fastest)
		w.limit, w.shrunkIn = max(int(drainFactor*float64(withoutQueue)), minWindow), w.round.number
	}
	if queueDelay > minStep {
		w.step = minStep
	} else if w.step < last.fastest {
		w.step += w.step / 2
	}
}

// scale returns how much of the bytes that a link carries in the time whole it carries in the time part.
func scale(bytes int, part, whole time.Duration) int {
	return int(float64(bytes) * float64(part) / float64(whole))
}

// baseDelay is the shortest recent round trip, which stands for the link without a queue. It forgets, because
// routes change, and because a queue that others keep filled is no reason to starve.
type baseDelay struct {
	current, previous time.Duration // the shortest of this period and of the one before
	since             time.Time
}

func (b *baseDelay) observe(now time.Time, roundTrip time.Duration) {
	switch age := now.Sub(b.since); {
	case age >= 2*basePeriod:
		*b = baseDelay{forever, forever, now}
	case age >= basePeriod:
		*b = baseDelay{forever, b.current, now}
	}
	b.current = min(b.current, roundTrip)
}

// value returns the base delay, or 0 before the first round trip.
func (b *baseDelay) value() time.Duration { return min(b.current, b.previous) }
