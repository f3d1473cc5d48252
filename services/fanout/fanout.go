// Package fanout is the engine that derives the consequences of writes; package rules says what they are.
// It reads this node's change log from a durable cursor, applies the rules to each change at least once,
// and writes the results in batches. DESIGN.md describes which node does the work and how others take over.
package fanout

import (
	"context"
	"errors"
	"log/slog"
	"math"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/prometheus/client_golang/prometheus"

	"grapevine/crdt/causal"
	"grapevine/services/fanout/rules"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/tasks"
	"grapevine/store"
	"grapevine/store/watermark"
)

// consumer is the name of the worker's cursor in the change log.
const consumer = "fanout"

// Stages returns the worker and its review, whose progress moves with a partition.
func Stages() []store.Stage {
	return []store.Stage{
		deriving:  {Consumer: consumer, Reads: func(f store.Family) bool { return schema.KindOf(f).HasConsequences() }},
		reviewing: {Consumer: reviewer, Reads: rules.IsReviewed},
	}
}

// The indexes of Stages. A stage skips a change whose Done is higher than its index.
const (
	deriving = iota
	reviewing
)

// Config holds the dependencies and limits of a Worker. Log, Rows, Rules, Leads and
// PartitionOf are required.
type Config struct {
	Log   store.ChangeLog
	Rows  store.Rows
	Rules *rules.Set
	// Leads reports whether this node is the partition's first healthy owner, which processes
	// changes immediately. It is called often and must be cheap.
	Leads func(store.Partition) bool
	// Lags reports whether this node owns the partition but has not caught up with it.
	// Other owners then answer its reads, and they may lack writes that are in this
	// node's log. A missing row would prove nothing, so the worker waits. Nil means
	// never.
	Lags func(store.Partition) bool
	// OwnersHave reports whether reads find some writes of Log. On a node that no longer owns their partition, or does
	// not yet, they may not, so the worker waits for that too. Nil means always.
	OwnersHave func(context.Context, store.Partition, []causal.Dot) bool
	// Generation returns a number that changes whenever Lags becomes true. Work during which it has
	// changed is repeated. Nil means that it never changes.
	Generation func(store.Partition) int
	// Hinted reports whether this node stores the partition's writes only as hints for
	// owners that it could not reach. Those owners derive the consequences once they have
	// the writes. Nil means never.
	Hinted func(store.Partition) bool
	// Applied reports whether a write is in Log, whether or not the worker has read it. Only then
	// does another node's announcement of its consequences count. It is called often and must be
	// cheap. Nil means always false.
	Applied func(store.Seen) bool
	// Steady reports whether all members have been reachable for a while, so that no write can come
	// from the other side of a split. An announcement then counts even if it arrives shortly before
	// its write. Nil means never.
	Steady func() bool
	// PartitionOf returns the partition of a slot, by which mutations are grouped into
	// writes.
	PartitionOf func(store.Slot) store.Partition
	// Current reports whether this node serves a slot. Nil means never.
	Current func(context.Context, store.Slot) bool
	// Held reads this node's rows of an indexed family. Only Idle needs it.
	Held func(store.IndexRange) ([]store.Entry, error)
	// Announce notifies the other owners, on a best-effort basis, of the writes whose consequences
	// are written; they pass these to Done. It must not block. Nil disables announcements.
	Announce func(done []store.Seen)
	// Work records the changes in progress, for watermarks. It may be nil.
	Work *watermark.Tracker
	// Gather lets a busy worker pause between reads of the log and between rounds of writes, so
	// that it wakes less often and consequences share writes and messages.
	Gather bool
	// TakeOver is how long another node may leave work undone. 0 means 5 s.
	TakeOver time.Duration
	// MaxPending is the maximum number of changes held in memory, and of pairs waiting for review.
	// 0 means 100,000.
	MaxPending int
	// InFlight is the maximum number of partitions processed concurrently. 0 means 64.
	InFlight int
	Logger   *slog.Logger          // nil means none
	Metrics  prometheus.Registerer // nil means none
}

func (c *Config) setDefaults() {
	if c.Announce == nil {
		c.Announce = func([]store.Seen) {}
	}
	if c.Current == nil {
		c.Current = func(context.Context, store.Slot) bool { return false }
	}
	if c.Lags == nil {
		c.Lags = func(store.Partition) bool { return false }
	}
	if c.OwnersHave == nil {
		c.OwnersHave = func(context.Context, store.Partition, []causal.Dot) bool { return true }
	}
	if c.Generation == nil {
		c.Generation = func(store.Partition) int { return 0 }
	}
	if c.Hinted == nil {
		c.Hinted = func(store.Partition) bool { return false }
	}
	if c.Applied == nil {
		c.Applied = func(store.Seen) bool { return false }
	}
	if c.Steady == nil {
		c.Steady = func() bool { return false }
	}
	if c.TakeOver == 0 {
		c.TakeOver = 5 * time.Second
	}
	if c.MaxPending == 0 {
		c.MaxPending = 100_000
	}
	if c.InFlight == 0 {
		c.InFlight = 64
	}
	if c.Logger == nil {
		c.Logger = slog.New(slog.DiscardHandler)
	}
}

const (
	readChunk    = 512                    // changes read from the log at once
	tickInterval = 100 * time.Millisecond // between announcements, while there is work
	saveEvery    = time.Second            // between saves of the cursor, while it advances
)

// Worker is the fan-out of one node.
type Worker struct {
	cfg             Config
	out             *outbox
	deletionLookups *deletionLookups
	metrics         *metrics
	slots           chan struct{}  // one per partition being processed
	lanes           sync.WaitGroup // goroutines of lanes and of the review, which Run waits for
	unsaved         bool           // the cursor could not be saved last time
	pace            pace
	reviewed        atomic.Uint64 // the position in the log up to which the review is done

	mu           sync.Mutex
	backlog      *backlog
	queues       map[laneID]*lane
	waiting      map[store.Partition]*watch
	standingIn   map[store.Partition]time.Time // when StandIn was last called
	deferred     []*item                       // items with tombstones or postponed keys, by due time
	finished     []store.Seen                  // to be announced
	announceable int                           // length of finished at the last tick
}

// New returns a worker. Run starts it.
func New(cfg Config) *Worker {
	cfg.setDefaults()
	w := &Worker{
		cfg:             cfg,
		slots:           make(chan struct{}, cfg.InFlight),
		deletionLookups: newDeletionLookups(cfg),
		backlog:         newBacklog(),
		queues:          map[laneID]*lane{},
		waiting:         map[store.Partition]*watch{},
		standingIn:      map[store.Partition]time.Time{},
	}
	w.metrics = newMetrics(cfg.Metrics, w.Pending)
	w.out = newOutbox(cfg, w.metrics)
	return w
}

// Run works until ctx ends, waits for the goroutines it started, and returns nil. It
// returns an error if it cannot read its cursors. Call it only once.
func (w *Worker) Run(ctx context.Context) error {
	after, err := w.cfg.Log.Cursor(ctx, consumer)
	if err != nil {
		return err
	}
	reverses, err := newReview(ctx, w)
	if err != nil {
		return err
	}
	w.mu.Lock()
	w.backlog.begin(after)
	w.mu.Unlock()
	w.lanes.Go(func() { reverses.run(ctx) })
	appended, stop := w.cfg.Log.Appended()
	defer stop()
	w.loop(ctx, appended, w.save(ctx, noCursor))
	w.lanes.Wait()
	w.out.wait()
	w.announceable = len(w.finished)
	w.announce()
	// The cursor is saved even though ctx has ended.
	last, cancel := context.WithTimeout(context.WithoutCancel(ctx), saveEvery)
	defer cancel()
	w.save(last, after)
	return nil
}

// loop reads changes as they are appended. While there is work, it also announces, takes
// over and saves the cursor every beat.
// It does not use logtail, which can neither stop reading at a full backlog nor beat this fast.
func (w *Worker) loop(ctx context.Context, appended <-chan struct{}, saved uint64) {
	unread, savedAt := true, time.Now()
	timer, armed := time.NewTimer(tickInterval), true
	defer timer.Stop()
	var paused <-chan time.Time
	for ctx.Err() == nil {
		if unread && paused == nil {
			unread = w.read(ctx)
			if d := w.pace.pause(time.Now()); d > 0 && w.cfg.Gather {
				paused = time.After(d)
			}
		}
		wake := appended
		if paused != nil {
			wake = nil
		}
		if !armed && (unread || w.busy(saved)) {
			timer.Reset(tickInterval)
			armed = true
		}
		select {
		case <-ctx.Done():
		case <-paused:
			paused = nil
		case <-wake:
			unread = true
		case now := <-timer.C:
			armed = false
			w.announce()
			w.takeOver(ctx, now)
			w.resume(ctx, now)
			if now.Sub(savedAt) >= saveEvery {
				saved, savedAt = w.save(ctx, saved), now
			}
		}
	}
}

// read reads changes until the end of the log, or until the backlog is full or the log
// fails. It reports whether there is more to read.
func (w *Worker) read(ctx context.Context) (more bool) {
	span := w.cfg.Work.TakeLogged()
	defer span.End()
	for ctx.Err() == nil {
		after, room := w.room()
		if room <= 0 {
			return true
		}
		changes, err := w.cfg.Log.Changes(ctx, after, min(room, readChunk))
		if err != nil {
			w.cfg.Logger.Warn("fan-out cannot read the change log", "after", after, "err", err)
			return true
		}
		if len(changes) == 0 {
			w.caughtUp()
			return false
		}
		w.accept(ctx, changes, span)
	}
	return true
}

// Pending returns the number of changes that are unread or not known to be done.
func (w *Worker) Pending() float64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	left := float64(w.backlog.len())
	if last := w.cfg.Log.Last(); w.backlog.begun && last > w.backlog.read {
		left += float64(last - w.backlog.read)
	}
	return left
}

// Derived returns the position in the log up to which the changes of some partitions are in their lists. It does not
// wait for the deletion of accounts, or for work that is deferred.
func (w *Worker) Derived(ps []store.Partition) uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, it := range w.backlog.items {
		if !it.done && it.due.IsZero() && slices.Contains(ps, it.seen.Partition) && !laneOf(it).departure {
			return it.seq - 1
		}
	}
	return w.backlog.read
}

// Idle reports whether every change in the log is derived and reviewed, and no row is in doubt, so that the worker
// writes nothing until the log grows.
func (w *Worker) Idle() bool {
	doubts, err := w.cfg.Held(store.IndexRange{Family: schema.FamilyInDoubt, Limit: 1})
	return err == nil && len(doubts) == 0 && w.Pending() == 0 && w.reviewed.Load() >= w.cfg.Log.Last()
}

// Task returns the periodic work of the rules.
func (w *Worker) Task() tasks.Task { return w.cfg.Rules.Task() }

// noCursor stands for a cursor that was never saved. The log is kept only for consumers
// with a saved cursor, even if that is 0.
const noCursor = math.MaxUint64

// save stores the cursor durably if it moved, and returns the durable value.
func (w *Worker) save(ctx context.Context, saved uint64) uint64 {
	w.mu.Lock()
	at := w.backlog.cursor()
	w.mu.Unlock()
	if at == saved {
		return saved
	}
	err := w.cfg.Log.SaveCursor(ctx, consumer, at)
	switch {
	case errors.Is(err, context.Canceled):
		return saved
	case err != nil && !w.unsaved: // logged once, since it may last while the disk is full
		w.cfg.Logger.Warn("fan-out cannot save its cursor; it will repeat some work after a restart", "cursor", at, "err", err)
	case err == nil && w.unsaved:
		w.cfg.Logger.Info("fan-out can save its cursor again", "cursor", at)
	}
	if w.unsaved = err != nil; w.unsaved {
		return saved
	}
	return at
}

// announce notifies the other owners of the changes that were done before the previous call. Later
// changes may not have reached them yet, so announcing those would have no effect.
func (w *Worker) announce() {
	w.mu.Lock()
	done := w.finished[:w.announceable:w.announceable]
	w.finished = w.finished[w.announceable:]
	w.announceable = len(w.finished)
	w.mu.Unlock()
	if len(done) > 0 {
		w.cfg.Announce(done)
	}
}
