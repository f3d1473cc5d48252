package watermark

import (
	"context"
	"sync"
	"time"

	"grapevine/p2p"
)

// Depth is the number of times that fan-out runs before an item is in its list.
type Depth uint8

// The depths of lists.
const (
	Posts         Depth = iota // by author, and all public ones
	Derived                    // hashtags, mentions, conversations and channels
	Notifications              // these are derived from derived rows
	depths
)

const (
	// A reader waits for at most shortWait, or for longWait if no round is recent. One that requires an item waits
	// until maxHeldBack.
	shortWait, longWait = 250 * time.Millisecond, 2 * time.Second
	// settleWait is how long a reader waits for a failure to be noticed, and for the cluster to settle.
	settleWait = 5 * time.Second
	// maxHeldBack is the age at which a reader gets an item that it requires. It is less than the Horizon, because a
	// request has only ten seconds, and must still read its page.
	maxHeldBack = Horizon - time.Second
	// usualDelay is how long each Depth is assumed to take between far zones, while no round is recent.
	usualDelay = time.Second
	// recent is longer than a round takes when a node fails during it.
	recent = 2 * time.Second
)

// Watermarks has the watermarks of one node. It asks other nodes only while its readers meet new items. It is
// safe for concurrent use.
type Watermarks struct {
	*Tracker
	changed chan struct{} // wakes Run

	mu         sync.Mutex
	marks      [depths]time.Time
	peers      map[p2p.NodeID]*peer
	waiting    map[*reader]struct{}
	wanted     [depths]time.Time // the watermarks that readers needed, and did not wait for
	budget     budget
	lastRound  time.Time // when all peers had last been asked or heard from; monotonic, like lastWanted
	lastWanted time.Time
	alone, far bool // in the last round

	isUnsettled bool      // the last round did not count
	splitSince  time.Time // see Split
}

// reader waits for a watermark.
type reader struct {
	depth  Depth
	mark   time.Time
	passed chan struct{}
	retry  time.Time // when it needs a round; monotonic
	pause  time.Duration
}

// New returns Watermarks that advance while Run is running.
func New(now func() time.Time) *Watermarks {
	return &Watermarks{
		Tracker: NewTracker(now), changed: make(chan struct{}, 1), budget: newBudget(),
		peers: map[p2p.NodeID]*peer{}, waiting: map[*reader]struct{}{},
	}
}

// Begin is Tracker.Begin. w may be nil.
func (w *Watermarks) Begin(stage Stage) *Span {
	if w == nil {
		return nil
	}
	return w.Tracker.Begin(stage)
}

// IsNear reports whether the last round has waited for no distant zone. It is false if w is nil.
func (w *Watermarks) IsNear() bool {
	if w == nil {
		return false
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	return !w.lastRound.IsZero() && !w.far
}

// Now returns the time.
func (w *Watermarks) Now() time.Time { return w.now() }

// Current returns a whole millisecond. A read that begins afterwards finds all items that are older.
func (w *Watermarks) Current(d Depth) time.Time {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.raise(d, time.Time{})
}

// raise raises a watermark to at least a time, and returns it. The caller holds mu.
func (w *Watermarks) raise(d Depth, to time.Time) time.Time {
	now := w.now()
	if w.marks[d].After(now) || now.Sub(w.marks[d]) > Horizon { // the first if the clock was set back
		w.marks[d] = now.Add(-Horizon)
	}
	if to.After(w.marks[d]) {
		w.marks[d] = to
	}
	return w.marks[d].Truncate(time.Millisecond)
}

// Await tries to raise a watermark above the time of an item, and returns it. Unless the item is required, it
// waits only while the node is not busy, and briefly or for one round.
func (w *Watermarks) Await(ctx context.Context, d Depth, item time.Time, required bool) time.Time {
	began, reach := time.Now(), shortWait
	if required {
		reach = longWait
	}
	// IDs of the item's own millisecond can sort below it, so that must have passed.
	mark := item.Truncate(time.Millisecond).Add(time.Millisecond)
	if now := w.now(); mark.Sub(now) >= reach { // it is out of reach, but the items below it are not
		mark, required = now.Truncate(time.Millisecond), false
	}
	r := w.want(d, mark, required)
	for waits := r != nil; waits; {
		waits = sleep(ctx, shortWait, r.passed) && w.keepsWaiting(r, time.Since(began), required)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	delete(w.waiting, r)
	if w.far && !w.isUnsettled && w.marks[d].Before(mark) && time.Since(w.lastRound) > recent {
		return w.raise(d, w.now().Add(-time.Duration(d+1)*usualDelay))
	}
	return w.raise(d, time.Time{})
}

// keepsWaiting reports whether a reader should wait for longer than it has.
func (w *Watermarks) keepsWaiting(r *reader, waited time.Duration, required bool) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	_, isWaiting := w.waiting[r]
	lacksRound := time.Since(w.lastRound) > recent // the watermark is then too old to use
	holdsBack := required && max(waited, w.now().Sub(r.mark)) < maxHeldBack
	return isWaiting && (holdsBack || lacksRound && waited < longWait || w.isUnsettled && waited < settleWait)
}

// want tells Run that a reader needs a watermark. It returns nil if the reader should not wait.
func (w *Watermarks) want(d Depth, mark time.Time, required bool) *reader {
	w.mu.Lock()
	defer w.mu.Unlock()
	if !w.raise(d, time.Time{}).Before(mark) {
		return nil
	}
	w.lastWanted = time.Now()
	ahead := mark.Sub(w.now())
	if required || w.alone && d == Posts || !w.far && w.budget.isQuiet() {
		r := &reader{depth: d, mark: mark, passed: make(chan struct{}), retry: time.Now().Add(ahead)}
		w.waiting[r] = struct{}{}
		signal(w.changed)
		return r
	}
	if !w.wanted[d].After(w.marks[d]) { // or Run knows already
		signal(w.changed)
	}
	w.wanted[d] = later(w.wanted[d], mark.Add(-max(ahead, 0)))
	return nil
}

func later(a, b time.Time) time.Time {
	if b.After(a) {
		return b
	}
	return a
}

func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}

// sleep waits for d or for wake, and reports false if ctx has ended.
func sleep(ctx context.Context, d time.Duration, wake <-chan struct{}) bool {
	if d > 0 {
		select {
		case <-time.After(d):
		case <-wake:
		case <-ctx.Done():
		}
	}
	return ctx.Err() == nil
}
