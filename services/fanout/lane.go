package fanout

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"time"

	"grapevine/crdt/causal"
	"grapevine/services/fanout/rules"
	"grapevine/store"
	"grapevine/store/watermark"
)

// laneID identifies a lane, whose items are processed in order: the consequences of two changes to
// a partition must not be reordered. Deleting an account can take a long time, so it has its own
// lane.
type laneID struct {
	partition store.Partition
	departure bool
}

// lane is a queue of items with a running goroutine.
type lane struct {
	id         laneID
	queue      []*item
	backlogged bool // the last call to take left items in the queue
	failing    bool // its items are being retried
}

// watch holds the items of a partition that another node, the leader, should process.
type watch struct {
	items    []*item
	progress time.Time // when the leader last announced a change of the partition
	advanced time.Time // when it last announced one of the items
	frontier time.Time // when this node had read the newest item that the leader announced
}

// overdue reports whether this node should take over an item that has waited for at least takeOver.
// It should if the leader has been silent for that long, if the leader has announced a change that
// arrived here much later than the item, or if the item has waited a long time and the leader has
// announced no item in that time. A leader that is merely behind gets no help, since that would
// only duplicate its work.
func (v *watch) overdue(it *item, takeOver time.Duration, now time.Time) bool {
	long := longWaitFactor * takeOver
	switch {
	case now.Sub(it.read) < takeOver:
		return false
	case now.Sub(v.progress) >= takeOver, v.frontier.Sub(it.read) >= long:
		return true
	}
	return now.Sub(it.read) >= long && now.Sub(v.advanced) >= long
}

// laneBatch is the maximum number of rows whose consequences are derived together, though a single
// change may have more. A batch is announced as a whole, so small batches are announced sooner.
const laneBatch = 128

// longWaitFactor times Config.TakeOver is the long wait in overdue: how long a leader that is
// making progress elsewhere may leave an item undone.
const longWaitFactor = 6

// room returns the last change read, and how many more may be read.
func (w *Worker) room() (after uint64, room int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.backlog.read, w.cfg.MaxPending - w.backlog.len()
}

// caughtUp records that the log was read to its end.
func (w *Worker) caughtUp() {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.backlog.caughtUp()
}

// accept distributes changes: to this node's lanes if it leads the partition or every owner must
// process them, and otherwise to the partition's watch.
func (w *Worker) accept(ctx context.Context, changes []store.Change, span *watermark.Span) {
	now := time.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, c := range changes {
		w.cfg.Rules.Observe(c)
		hasConsequences := false
		for _, part := range partsOf(c) {
			if it := w.backlog.add(part, now); it != nil {
				hasConsequences = true
				w.assign(ctx, it, span)
			}
		}
		w.pace.note(c, hasConsequences)
	}
}

// assign distributes an item that was just read. The caller holds w.mu.
func (w *Worker) assign(ctx context.Context, it *item, span *watermark.Span) {
	switch p := it.seen.Partition; {
	case w.cfg.Hinted(p):
		w.backlog.finish(it)
	case it.everywhere || w.cfg.Leads(p):
		w.holdWatermarks(it, span)
		w.enqueue(ctx, it)
	case w.standsIn(p, it.read):
		w.holdWatermarks(it, span)
		w.takeOverItem(ctx, it)
	case it.read.Sub(w.backlog.announced.when(it.seen)) < w.cfg.TakeOver/2 && w.cfg.Steady():
		w.backlog.finish(it) // this node is just busy, and checking would add to its load
	default:
		w.watch(p, it.read).add(it)
	}
}

// holdWatermarks keeps the watermarks below an item's consequences, unless those may take long. The caller holds w.mu.
func (w *Worker) holdWatermarks(it *item, span *watermark.Span) {
	id := laneOf(it)
	if isFailing := w.queues[id] != nil && w.queues[id].failing; it.span == nil && !id.departure && !isFailing {
		it.span = span.Share()
	}
}

// StandIn tells the worker that a partition's leader cannot process a write: it refused it, or is catching up. For the
// next Config.TakeOver, this node takes over the partition's changes without waiting.
func (w *Worker) StandIn(p store.Partition) {
	span := w.cfg.Work.Begin(watermark.Deriving)
	defer span.End()
	w.mu.Lock()
	defer w.mu.Unlock()
	w.standingIn[p] = time.Now()
	if watched := w.waiting[p]; watched != nil {
		for _, it := range watched.items {
			if !it.done {
				w.holdWatermarks(it, span)
			}
		}
	}
}

// standsIn is called with w.mu held.
func (w *Worker) standsIn(p store.Partition, now time.Time) bool {
	return now.Sub(w.standingIn[p]) < w.cfg.TakeOver
}

func (w *Worker) watch(p store.Partition, now time.Time) *watch {
	watched := w.waiting[p]
	if watched == nil {
		watched = &watch{progress: now}
		w.waiting[p] = watched
	}
	return watched
}

func (v *watch) add(it *item) { v.items = append(v.items, it) }

// handleAnnouncement records that the leader has announced the item or, if it is nil, another
// write.
func (v *watch) handleAnnouncement(it *item, now time.Time) {
	v.progress = now
	if it == nil {
		return
	}
	v.advanced = now
	if it.read.After(v.frontier) {
		v.frontier = it.read
	}
}

// Done records that another node has written the consequences of these writes. The leader still
// checks them, because the other node may have lacked a change that the leader has processed.
func (w *Worker) Done(done []store.Seen) {
	now := time.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, seen := range done {
		if w.cfg.Leads(seen.Partition) {
			w.backlog.announced.add(seen, now)
			continue
		}
		it := w.backlog.handleAnnouncement(seen, w.cfg.Applied, now)
		if watched := w.waiting[seen.Partition]; watched != nil {
			watched.handleAnnouncement(it, now)
		}
	}
}

// takeOver enqueues items that others left undone: all items of partitions that this node
// now leads or stands in for, and overdue ones.
func (w *Worker) takeOver(ctx context.Context, now time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for p, watched := range w.waiting {
		takesAll := w.cfg.Leads(p) || w.standsIn(p, now)
		watched.items = slices.DeleteFunc(watched.items, func(it *item) bool {
			if !it.done && (takesAll || watched.overdue(it, w.cfg.TakeOver, now)) {
				w.takeOverItem(ctx, it)
				return true
			}
			return it.done
		})
		if len(watched.items) == 0 {
			delete(w.waiting, p)
		}
	}
}

// takeOverItem is called with w.mu held.
func (w *Worker) takeOverItem(ctx context.Context, it *item) {
	it.takenOver = true
	w.metrics.takenOver.Inc()
	w.enqueue(ctx, it)
}

// resume enqueues the deferred items that are due. Until then, the rows that record a deletion reach
// every owner, whose change stream tells live streams who could see the post.
func (w *Worker) resume(ctx context.Context, now time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for len(w.deferred) > 0 && !now.Before(w.deferred[0].due) {
		w.enqueue(ctx, w.deferred[0])
		w.deferred = w.deferred[1:]
	}
}

// laneOf returns the lane of an item.
func laneOf(it *item) laneID {
	return laneID{it.seen.Partition, slices.ContainsFunc(it.keys, rules.TakesLong)}
}

// isBacklogged reports whether the last call to take left items in an item's lane.
func (w *Worker) isBacklogged(it *item) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	l := w.queues[laneOf(it)]
	return l != nil && l.backlogged
}

// enqueue adds an item to its lane and starts the lane. The caller holds w.mu.
func (w *Worker) enqueue(ctx context.Context, it *item) {
	id := laneOf(it)
	l := w.queues[id]
	if l == nil {
		l = &lane{id: id}
		w.queues[id] = l
		w.lanes.Go(func() { w.runLane(ctx, l) })
	}
	l.queue = append(l.queue, it)
}

// runLane processes the items of a lane until there are none or ctx ends.
func (w *Worker) runLane(ctx context.Context, l *lane) {
	for {
		items := w.take(l)
		if len(items) == 0 || !w.process(ctx, items) {
			return
		}
		w.finish(items)
	}
}

// take returns the next items of a lane, without those that another node has done
// meanwhile. If there are none, it ends the lane.
func (w *Worker) take(l *lane) []*item {
	w.mu.Lock()
	defer w.mu.Unlock()
	var items []*item
	var n, keys int
	for ; n < len(l.queue); n++ {
		it := l.queue[n]
		if it.done {
			continue
		}
		if keys += len(it.keys); len(items) > 0 && keys > laneBatch {
			break
		}
		it.takenOver = it.takenOver || !it.everywhere && w.backlog.announced.has(it.seen)
		items = append(items, it)
	}
	l.queue, l.backlogged, l.failing = l.queue[n:], n < len(l.queue), false
	if len(items) == 0 {
		delete(w.queues, l.id)
	}
	return items
}

// finish records that the consequences of items are written. Items with tombstones or postponed
// keys are enqueued again later.
func (w *Worker) finish(items []*item) {
	now := time.Now()
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, it := range items {
		if it.endSpan(); it.due.IsZero() {
			w.metrics.delay.Observe(now.Sub(it.read).Seconds())
		}
		if len(it.tombstones)+len(it.postponed) > 0 {
			it.due = now.Add(w.cfg.TakeOver / 2) // before others take it over
			w.deferred = append(w.deferred, it)
			continue
		}
		w.backlog.finish(it)
		if !it.everywhere {
			w.finished = append(w.finished, it.seen)
		}
	}
}

// busy reports whether there is anything to finish, announce, watch or save.
func (w *Worker) busy(saved uint64) bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.backlog.len() > 0 || len(w.finished) > 0 || len(w.waiting) > 0 || w.backlog.cursor() != saved
}

// Limits of the back-off after a failure. Failures with pauses below warnPause are not logged as
// warnings, because every partition has some while its node starts.
const (
	firstPause    = 50 * time.Millisecond
	warnPause     = time.Second
	maxRetryPause = 5 * time.Second
)

// process writes the consequences of items, retrying until it succeeds. It returns false if ctx
// ends first. A change that can never succeed is logged, counted and skipped.
func (w *Worker) process(ctx context.Context, items []*item) bool {
	for pause := firstPause; ; pause = min(2*pause, maxRetryPause) {
		err := w.attempt(ctx, items)
		switch {
		case err == nil:
			return true
		case ctx.Err() != nil:
			return false
		case rules.Permanent(err) && len(items) == 1:
			w.metrics.skipped.Inc()
			w.cfg.Logger.Error("fan-out skipped a change that it cannot process",
				"seq", items[0].seq, "dot", items[0].seen.Dot, "keys", items[0].keys, "err", err)
			return true
		case rules.Permanent(err):
			return w.processEach(ctx, items)
		}
		w.metrics.errors.Inc()
		if pause > firstPause {
			w.noteFailure(items)
		}
		level := slog.LevelDebug
		if pause >= warnPause {
			level = slog.LevelWarn
		}
		w.cfg.Logger.Log(ctx, level, "fan-out failed; will retry", "partition", items[0].seen.Partition,
			"changes", len(items), "in", pause, "err", err)
		select {
		case <-ctx.Done():
			return false
		case <-time.After(pause):
		}
	}
}

// noteFailure stops a lane that keeps failing from holding the watermarks back, or one unreachable
// partition would delay everybody's notifications.
func (w *Worker) noteFailure(items []*item) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if l := w.queues[laneOf(items[0])]; l != nil {
		l.failing, items = true, slices.Concat(items, l.queue)
	}
	for _, it := range items {
		it.endSpan()
	}
}

// processEach processes items one by one, so that only those that can never succeed are
// skipped.
func (w *Worker) processEach(ctx context.Context, items []*item) bool {
	for i := range items {
		if !w.process(ctx, items[i:i+1]) {
			return false
		}
	}
	return true
}

// errLags delays work until this node can read the rows that it depends on.
var errLags = errors.New("this node has not caught up with the partition")

// attempt writes the consequences of items once.
func (w *Worker) attempt(ctx context.Context, items []*item) error {
	p := items[0].seen.Partition
	generation := w.cfg.Generation(p)
	if w.cfg.Lags(p) || !w.cfg.Leads(p) && !w.cfg.OwnersHave(ctx, p, dotsOf(items)) {
		return errLags
	}
	select {
	case w.slots <- struct{}{}:
	case <-ctx.Done():
		return ctx.Err()
	}
	defer func() { <-w.slots }()
	b, backlogged := batchOf(items), w.isBacklogged(items[0])
	b.Confirm = b.Again && !w.cfg.Leads(p)
	b.Send = func(ctx context.Context, ms []store.Mutation, full bool) error {
		return w.out.send(ctx, ms, full || backlogged)
	}
	if !b.Again {
		b.DeletedAccounts = w.deletionLookups.ofActors(ctx, b.Keys, backlogged)
	}
	for _, it := range items {
		it.tried = true
	}
	deferred, err := w.cfg.Rules.Derive(ctx, b)
	if err != nil {
		return err
	}
	if w.cfg.Generation(p) != generation {
		return errLags // another owner may have answered reads, without the changes in question
	}
	for _, it := range items {
		it.tombstones, it.postponed = among(it.keys, deferred.Tombstones), among(it.keys, deferred.Postponed)
	}
	return nil
}

func dotsOf(items []*item) []causal.Dot {
	dots := make([]causal.Dot, len(items))
	for i, it := range items {
		dots[i] = it.seen.Dot
	}
	return dots
}

// batchOf returns the work that is left of some items. It has each key once.
func batchOf(items []*item) (b rules.Batch) {
	named := map[store.Key]struct{}{}
	for _, it := range items {
		keys := it.keys
		if it.due.IsZero() {
			b.Again = b.Again || it.replayed || it.takenOver || it.tried
			b.Copied = b.Copied || it.seen.Dot.IsZero()
		} else {
			keys, b.Tombstones = it.postponed, append(b.Tombstones, it.tombstones...)
			b.Again = b.Again || len(keys) > 0
		}
		if len(it.postponed) > 0 && time.Since(it.read) >= rules.MaxPostponement {
			b.Overdue = append(b.Overdue, keys...)
			continue
		}
		for _, k := range keys {
			if _, again := named[k]; !again {
				named[k] = struct{}{}
				b.Keys = append(b.Keys, k)
			}
		}
	}
	return b
}

// among returns the keys that are in set.
func among(keys []store.Key, set map[store.Key]bool) []store.Key {
	if len(set) == 0 {
		return nil
	}
	return slices.DeleteFunc(slices.Clone(keys), func(k store.Key) bool { return !set[k] })
}
