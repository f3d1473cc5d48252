package watermark

import (
	"context"
	"sync"
	"time"

	"golang.org/x/time/rate"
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
	// A round costs a call to each peer, counted as minCalls to maxCalls. Readers wait for rounds until callBurst are
	// used up. Then there is one call per callInterval, and so a round every 200 ms to 1 s, and readers do not wait.
	minCalls, maxCalls      = 4, 20
	callInterval, callBurst = 50 * time.Millisecond, 128
	// Readers that require an item wait even then. Their rounds have a higher limit, or a busy node
	// would make one after another. A round counts as at most maxUrgentCalls, or it would come too late.
	urgentInterval, maxUrgentCalls = 20 * time.Millisecond, 25
	// A reader waits for at most shortWait, or for longWait if it requires an item.
	shortWait, longWait = 250 * time.Millisecond, 2 * time.Second
	// nearRound is the longest round for which readers wait although it involves another zone.
	nearRound = 20 * time.Millisecond
	// usualDelay is how long each Depth is assumed to take while no round is recent.
	usualDelay = time.Second
	// recent is longer than a round takes when a node fails during it.
	recent = 2 * time.Second
)

// Round is the result of asking the reachable peers for their reports.
type Round struct {
	Reports []Report
	// CrossesZones means that one of them is in another zone.
	CrossesZones bool
}

// Watermarks has the watermarks of one node. It asks other nodes only while its readers meet new items. It is
// safe for concurrent use.
type Watermarks struct {
	*Tracker
	pace           *rate.Limiter
	wanted, urgent chan struct{} // ask for a round in its turn, or at once

	mu         sync.Mutex
	marks      [depths]time.Time
	lastRound  time.Time // monotonic, like lastWanted
	lastWanted time.Time
	next       chan struct{} // closed when a round ends
	alone, far bool          // in the last round
}

// New returns Watermarks that advance while Run is running.
func New(now func() time.Time) *Watermarks {
	return &Watermarks{
		Tracker: NewTracker(now), pace: rate.NewLimiter(rate.Every(callInterval), callBurst),
		wanted: make(chan struct{}, 1), urgent: make(chan struct{}, 1), next: make(chan struct{}),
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
// waits only while that is quick and the node is not busy.
func (w *Watermarks) Await(ctx context.Context, d Depth, item time.Time, required bool) time.Time {
	patience := shortWait
	if required {
		patience = longWait
	}
	deadline := time.Now().Add(patience)
	for pause := time.Duration(0); ; pause = min(2*pause+time.Millisecond, 50*time.Millisecond) {
		next := w.want(d, item, required)
		// IDs of the item's own millisecond can sort below it, so that must have passed.
		wait := max(pause, item.Add(time.Millisecond).Sub(w.now()))
		if next == nil || wait >= time.Until(deadline) || !sleep(ctx, wait, nil) {
			break
		}
		signal(w.urgent)
		sleep(ctx, time.Until(deadline), next)
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if time.Since(w.lastRound) > recent {
		return w.raise(d, w.now().Add(-time.Duration(d+1)*usualDelay))
	}
	return w.raise(d, time.Time{})
}

// want returns the round that a reader should wait for, or nil.
func (w *Watermarks) want(d Depth, item time.Time, required bool) <-chan struct{} {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.raise(d, time.Time{}).After(item) {
		return nil
	}
	if w.lastWanted = time.Now(); required || w.alone && d == Posts || !w.far && w.pace.Tokens() > maxCalls+minCalls {
		return w.next
	}
	signal(w.wanted)
	return nil
}

// Run makes rounds until ctx ends. ask passes its time to the peers' Tracker.Report. When it returns, this
// node's caches must have all that the peers had committed when they reported.
func (w *Watermarks) Run(ctx context.Context, ask func(ctx context.Context, since int64) Round) {
	limit := rate.NewLimiter(rate.Every(urgentInterval), callBurst)
	for began, calls := (time.Time{}), 0; ; {
		select {
		case <-ctx.Done():
			return
		case <-w.urgent:
		case <-w.wanted:
			sleep(ctx, time.Duration(calls)*callInterval-time.Since(began), w.urgent)
		}
		began = time.Now()
		since := w.Current(depths - 1).UnixMicro()
		round := ask(ctx, since)
		calls = min(max(len(round.Reports), minCalls), maxCalls)
		w.pace.AllowN(time.Now(), calls)
		w.advance(round, combine(append(round.Reports, w.Report(since))), time.Since(began))
		sleep(ctx, limit.ReserveN(began, min(len(round.Reports), maxUrgentCalls)).Delay(), nil)
	}
}

func (w *Watermarks) advance(round Round, marks [depths]int64, took time.Duration) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for d := range depths {
		w.raise(d, time.UnixMicro(marks[d]))
	}
	w.lastRound, w.alone, w.far = time.Now(), len(round.Reports) == 0, round.CrossesZones && took > nearRound
	if w.far && time.Since(w.lastWanted) < Horizon {
		signal(w.wanted) // the next reader will not wait either
	}
	close(w.next)
	w.next = make(chan struct{})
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
