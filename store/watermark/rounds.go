package watermark

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"time"

	"golang.org/x/time/rate"

	"grapevine/p2p"
)

const (
	// maxSkew is how far the clocks of two nodes may differ, beyond the time that a message takes between them.
	maxSkew = 5 * time.Millisecond
	// maxLateness is how long after its time a peer's Update is still expected.
	maxLateness = 10 * time.Millisecond
	// nearRound is the longest round for which readers wait although it involves another zone.
	nearRound = 20 * time.Millisecond
	// maxPause is the longest time between a reader's rounds while work holds the watermark back.
	maxPause = 50 * time.Millisecond
	// unsettledPause is the time after a round that did not count. It is short of using up the budget.
	unsettledPause = 200 * time.Millisecond
)

// ErrUnsettled means that a round must not count.
var ErrUnsettled = errors.New("watermark: the nodes do not agree yet on which of them are reachable")

// Peer is a reachable node.
type Peer struct {
	ID p2p.NodeID
	// Distant means that it is in another zone.
	Distant bool
}

// Cluster gives access to the other nodes. It must be safe for concurrent use.
type Cluster interface {
	// Peers returns all that are reachable.
	Peers() []Peer
	// IsSettled is false just after a member has failed or returned. Its writes and its fan-out are then being taken
	// over, which no report shows.
	IsSettled() bool
	// Ask calls a peer's Tracker.Report, with a time limit. When it succeeds, this node's caches must have all that
	// the peer had committed when it reported. The error is ErrUnsettled if it is too early to go on without the peer.
	Ask(ctx context.Context, peer p2p.NodeID, since int64) (Report, error)
}

// peer is what another node has reported.
type peer struct {
	history
	heard    time.Time // monotonic
	expected time.Time // its next Update should have come by then
}

// reach returns the time up to which a report from before this round counts. Those of one round need no margin:
// they are made together, so the slowest clock decides.
func (p *peer) reach() int64 { return p.at - maxSkew.Microseconds() }

// peer returns what a node has reported, which may be nothing. The caller holds mu.
func (w *Watermarks) peer(id p2p.NodeID) *peer {
	if p := w.peers[id]; p == nil || p.at > w.now().UnixMicro() { // the second if the clock was set back
		w.peers[id] = new(peer)
	}
	return w.peers[id]
}

// record adds a report to the history of a peer. The caller holds mu.
func (w *Watermarks) record(p *peer, r Report, since int64) {
	p.add(r, since)
	p.at, p.heard = min(p.at, w.now().UnixMicro()), time.Now() // a fast clock cannot vouch for the future
}

// Heard takes a peer's Update. This node's caches must have all that the peer had committed when it made it. Updates
// may be lost, late or repeated.
func (w *Watermarks) Heard(from p2p.NodeID, u Update) {
	w.mu.Lock()
	defer w.mu.Unlock()
	p := w.peer(from)
	if u.Report.At < p.at || u.Report.At > w.now().Add(maxSkew).UnixMicro() {
		return
	}
	w.record(p, u.Report, u.Since)
	if p.expected = (time.Time{}); u.Next > 0 {
		p.expected = time.UnixMicro(u.Report.At).Add(min(u.Next, usualDelay) + maxLateness)
	}
	if time.Since(w.lastWanted) < Horizon {
		signal(w.changed)
	}
}

// Run advances the watermarks until ctx ends.
func (w *Watermarks) Run(ctx context.Context, cluster Cluster) {
	for {
		var due <-chan time.Time
		if next, isNeeded := w.nextRound(); isNeeded {
			due = time.After(time.Until(next))
		}
		select {
		case <-ctx.Done():
			return
		case <-w.changed:
		case <-due:
		}
		if !w.runRound(ctx, cluster) {
			w.mu.Lock()
			w.isUnsettled = true
			w.mu.Unlock()
			sleep(ctx, unsettledPause, nil)
		}
	}
}

// runRound asks the peers that the readers need, and advances. It reports false if the cluster is not settled.
func (w *Watermarks) runRound(ctx context.Context, cluster Cluster) bool {
	if !cluster.IsSettled() {
		return false
	}
	peers := cluster.Peers()
	last := w.ask(ctx, cluster, w.plan(peers))
	if last.isUnsettled || !cluster.IsSettled() {
		return false
	}
	w.advance(peers, last)
	return true
}

// nextRound returns when readers need a round, if they do.
func (w *Watermarks) nextRound() (next time.Time, isNeeded bool) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.far && time.Since(w.lastWanted) < Horizon {
		w.wanted[Notifications] = w.now() // the next reader will not wait either
	}
	for d := range depths {
		if now := w.now(); w.wanted[d].After(now) { // the clock was set back
			w.wanted[d] = now
		}
		if w.raise(d, time.Time{}); w.wanted[d].After(w.marks[d]) {
			next, isNeeded = w.budget.nextUsual, true
		}
	}
	for r := range w.waiting {
		if at := later(r.retry, w.budget.nextUrgent); !isNeeded || at.Before(next) {
			next, isNeeded = at, true
		}
	}
	return next, isNeeded
}

// plan returns the peers to ask now: if a round is due, those that have not reported late enough for the readers.
func (w *Watermarks) plan(peers []Peer) (ask []Peer) {
	if next, isNeeded := w.nextRound(); !isNeeded || time.Now().Before(next) {
		return nil
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	needed, now := w.needed(peers), w.now()
	var busy []Peer
	untilOverdue := maxPause
	for _, p := range peers {
		switch known := w.peer(p.ID); {
		case known.reach() >= needed:
		case known.expected.After(now):
			busy, untilOverdue = append(busy, p), min(untilOverdue, known.expected.Sub(now))
		default:
			ask = append(ask, p)
		}
	}
	if len(w.waiting) > 0 && w.budget.allowsEarly(len(busy)) {
		ask = append(ask, busy...)
	}
	w.budget.spend(len(ask))
	for r := range w.waiting {
		if !time.Now().Before(r.retry) {
			r.pause = min(2*r.pause+time.Millisecond, maxPause)
			r.retry = time.Now().Add(min(r.pause, untilOverdue))
		}
	}
	return ask
}

// needed returns the time that all reports must reach for the readers. The caller holds mu.
func (w *Watermarks) needed(peers []Peer) (at int64) {
	marks, now := w.wanted, w.now()
	for r := range w.waiting {
		if !r.mark.After(now) {
			marks[r.depth] = later(marks[r.depth], r.mark)
		}
	}
	all := w.histories(peers)
	for d := range depths {
		if marks[d].After(w.marks[d]) {
			at = max(at, all.needed(d, marks[d].UnixMicro()))
		}
	}
	return at
}

// histories returns this node's history, and then those of peers. The caller holds mu.
func (w *Watermarks) histories(peers []Peer) histories {
	all, since := histories{new(history)}, w.since()
	all[0].add(w.Report(since), since)
	for _, p := range peers {
		all = append(all, &w.peer(p.ID).history)
	}
	return all
}

// since returns the time before which no work matters any more. The caller holds mu.
func (w *Watermarks) since() int64 { return w.raise(Notifications, time.Time{}).UnixMicro() }

// round is the result of asking some peers.
type round struct {
	answered map[p2p.NodeID]bool // has all that were asked
	took     time.Duration

	isUnsettled bool
}

func (w *Watermarks) ask(ctx context.Context, cluster Cluster, peers []Peer) round {
	began, answered := time.Now(), map[p2p.NodeID]bool{}
	since := w.Current(Notifications).UnixMicro()
	var calls sync.WaitGroup
	isUnsettled := false
	for _, p := range peers {
		calls.Go(func() {
			report, err := cluster.Ask(ctx, p.ID, since)
			w.mu.Lock()
			defer w.mu.Unlock()
			isUnsettled = isUnsettled || errors.Is(err, ErrUnsettled)
			if answered[p.ID] = err == nil; err == nil {
				w.record(w.peer(p.ID), report, since)
			}
		})
	}
	calls.Wait()
	return round{answered, time.Since(began), isUnsettled}
}

// advance raises the watermarks as far as the reports allow, and releases the readers. It leaves out the peers that
// have failed to answer in the round.
func (w *Watermarks) advance(peers []Peer, last round) {
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.DeleteFunc(w.peers, func(_ p2p.NodeID, p *peer) bool { return time.Since(p.heard) > Horizon })
	wasAsked := func(p Peer) bool { _, asked := last.answered[p.ID]; return asked }
	if !slices.ContainsFunc(peers, func(p Peer) bool { return p.Distant }) {
		w.far = false
	} else if slices.ContainsFunc(peers, func(p Peer) bool { return p.Distant && wasAsked(p) }) {
		w.far = last.took > nearRound
	}
	peers = slices.DeleteFunc(peers, func(p Peer) bool { return wasAsked(p) && !last.answered[p.ID] })
	all := w.histories(peers)
	at, heard := all[0].at, time.Now()
	for _, p := range peers {
		known := w.peer(p.ID)
		if at = min(at, known.at); !wasAsked(p) {
			at = min(at, known.reach())
		}
		if len(last.answered) == 0 && known.heard.Before(heard) {
			heard = known.heard
		}
	}
	for d, mark := range all.marks(at) {
		w.raise(Depth(d), time.UnixMicro(mark))
	}
	w.lastRound, w.alone, w.isUnsettled = later(w.lastRound, heard), len(peers) == 0, false
	for r := range w.waiting {
		if !w.marks[r.depth].Before(r.mark) {
			close(r.passed)
			delete(w.waiting, r)
		}
	}
}

const (
	// A round costs its calls, counted as minCalls to maxCalls. A node is quiet until callBurst are used up. Then
	// there is one call per callInterval, and so a round every 200 ms to 1 s.
	minCalls, maxCalls      = 4, 20
	callInterval, callBurst = 50 * time.Millisecond, 128
	// Readers that require an item wait even then. Their rounds have a higher limit, or a busy node
	// would make one after another. A round counts as at most maxUrgentCalls, or it would come too late.
	urgentInterval, maxUrgentCalls = 20 * time.Millisecond, 25
	// A call to a peer whose Update is expected only saves the wait for that, so it has a lower limit.
	earlyInterval = 100 * time.Millisecond
)

// budget limits a node's calls.
type budget struct {
	usual, urgent, early *rate.Limiter
	// nextUrgent is the earliest time of a round that a reader waits for, and nextUsual that of any other.
	nextUsual, nextUrgent time.Time
}

func newBudget() budget {
	every := func(d time.Duration) *rate.Limiter { return rate.NewLimiter(rate.Every(d), callBurst) }
	return budget{usual: every(callInterval), urgent: every(urgentInterval), early: every(earlyInterval)}
}

// isQuiet reports whether there have been so few rounds that any reader may wait for one.
func (b *budget) isQuiet() bool { return b.usual.Tokens() > maxCalls+minCalls }

// allowsEarly reports whether a round may ask so many peers whose Updates are expected.
func (b *budget) allowsEarly(calls int) bool { return b.isQuiet() || b.early.AllowN(time.Now(), calls) }

// spend counts a round.
func (b *budget) spend(calls int) {
	now, counted := time.Now(), min(max(calls, minCalls), maxCalls)
	if !b.isQuiet() { // or the readers that require nothing would use up the burst of those that do
		b.nextUrgent = now.Add(b.urgent.ReserveN(now, min(calls, maxUrgentCalls)).DelayFrom(now))
	}
	b.usual.AllowN(now, counted)
	b.nextUsual = now.Add(time.Duration(counted) * callInterval)
}
