package fanout

import (
	"context"
	"fmt"
	"slices"
	"time"

	"grapevine/services/fanout/rules"
	"grapevine/store"
)

// reviewer is the name of the review's cursor in the change log.
const reviewer = "mirrors" // stored, so it keeps this name

const (
	reviewInterval = time.Second      // between rounds, while pairs are waiting
	reviewSave     = 10 * time.Second // between saves of the cursor, while it advances
	reviewChunk    = 256              // pairs read at once
)

// reviewItem is a row that changed on this node, and that the rules check again.
type reviewItem struct {
	changed store.Key
	seq     uint64
	seen    store.Seen
	due     time.Time
}

// review reads the change log with a cursor of its own, behind the worker.
type review struct {
	worker  *Worker
	items   []reviewItem // waiting for review
	after   uint64       // the last change read
	more    bool         // the log was not read to its end
	saved   uint64       // the durable cursor
	savedAt time.Time
}

// newReview returns a review that continues from the saved cursor.
func newReview(ctx context.Context, w *Worker) (*review, error) {
	after, err := w.cfg.Log.Cursor(ctx, reviewer)
	if err != nil {
		return nil, fmt.Errorf("reverse index repair cursor: %w", err)
	}
	r := &review{worker: w, after: after, more: true, saved: noCursor}
	r.save(ctx)
	return r, nil
}

// run compares pairs until ctx ends. The rest is done after the next start.
// It does not use logtail, which cannot stop reading in mid-chunk when too many pairs wait.
func (r *review) run(ctx context.Context) {
	appended, stop := r.worker.cfg.Log.Appended()
	defer stop()
	urgent, stopUrgent := r.worker.cfg.Log.Appended(rules.Reviewed()...)
	defer stopUrgent()
	for ctx.Err() == nil {
		if !r.more && len(r.items) == 0 && r.cursor() == r.saved {
			select {
			case <-ctx.Done():
			case <-appended:
			}
		}
		if r.readFor(ctx, reviewInterval, urgent); ctx.Err() == nil {
			r.reviewDue(ctx)
			r.worker.reviewed.Store(r.cursor())
			r.save(ctx)
		}
	}
}

// readFor reads the log after d has passed, and meanwhile whenever urgent fires: under load, the
// log keeps less than one reviewInterval of changes in memory.
func (r *review) readFor(ctx context.Context, d time.Duration, urgent <-chan struct{}) {
	for over := time.After(d); ; r.read(ctx) {
		select {
		case <-urgent:
		case <-over:
			r.read(ctx)
			return
		case <-ctx.Done():
			return
		}
	}
}

// read reads changes until the end of the log, or until too many pairs are waiting.
func (r *review) read(ctx context.Context) {
	for r.more = true; r.more; {
		changes, err := r.worker.cfg.Log.Changes(ctx, r.after, readChunk)
		if err != nil {
			return // the worker reads the same log, and logs the error
		}
		for _, c := range changes {
			if len(r.items) >= r.worker.cfg.MaxPending {
				return
			}
			r.note(c)
		}
		r.more = len(changes) > 0
	}
}

// note queues the review items for a change. It skips what a previous owner has
// reviewed, and hints, which their owners will review.
func (r *review) note(c store.Change) {
	r.after = c.Seq
	if c.Done > reviewing || r.worker.cfg.Hinted(c.Partition) {
		return
	}
	for _, k := range c.Keys {
		if !rules.IsReviewed(k.Family) {
			continue
		}
		now, wait := time.Now(), r.worker.cfg.TakeOver
		if !r.worker.cfg.Leads(c.Partition) {
			wait *= 2 // the leader usually repairs the pair first
		}
		r.items = append(r.items, reviewItem{changed: k, seq: c.Seq, seen: writeOf(c), due: now.Add(wait)})
	}
}

// reviewDue checks and repairs the rows that are due.
func (r *review) reviewDue(ctx context.Context) {
	var due []reviewItem
	now := time.Now()
	r.items = slices.DeleteFunc(r.items, func(l reviewItem) bool {
		if now.Before(l.due) || r.worker.cfg.Lags(l.seen.Partition) || !r.workerDone(l) {
			return false
		}
		due = append(due, l)
		return true
	})
	if len(r.items) == 0 {
		r.items = nil // release memory after a burst
	}
	for chunk := range slices.Chunk(due, reviewChunk) {
		r.repair(ctx, chunk)
	}
}

// workerDone reports whether the worker is done with the change that produced a review item.
func (r *review) workerDone(l reviewItem) bool {
	r.worker.mu.Lock()
	defer r.worker.mu.Unlock()
	return l.seq <= r.worker.backlog.read && r.worker.backlog.bySeen[l.seen] == nil
}

// repair repairs what the rules find wrong. Rows that cannot be read or written now are postponed.
func (r *review) repair(ctx context.Context, items []reviewItem) {
	keys := make([]store.Key, len(items))
	for i, l := range items {
		keys[i] = l.changed
	}
	wrong, ms, again := r.worker.cfg.Rules.Review(ctx, keys)
	if err := r.worker.out.send(ctx, ms, false); err != nil {
		r.worker.cfg.Logger.Debug("could not repair rows; will retry", "rows", len(ms), "err", err)
		again = append(again, wrong...)
	} else {
		r.worker.metrics.repaired.Add(float64(len(ms)))
	}
	for _, l := range items {
		if slices.Contains(again, l.changed) {
			l.due = time.Now().Add(longWaitFactor * r.worker.cfg.TakeOver)
			r.items = append(r.items, l)
		}
	}
}

// cursor returns the last change up to which all pairs were compared.
func (r *review) cursor() uint64 {
	at := r.after
	for _, l := range r.items {
		at = min(at, l.seq-1)
	}
	return at
}

// save stores the cursor durably, at most once per reviewSave. It ignores errors: the worker
// already logs a full disk.
func (r *review) save(ctx context.Context) {
	at := r.cursor()
	if at == r.saved || time.Since(r.savedAt) < reviewSave {
		return
	}
	r.savedAt = time.Now()
	if err := r.worker.cfg.Log.SaveCursor(ctx, reviewer, at); err == nil {
		r.saved = at
	}
}
