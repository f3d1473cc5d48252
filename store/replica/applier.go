package replica

import (
	"context"
	"errors"
	"runtime"
	"sync/atomic"
	"time"

	"golang.org/x/sync/semaphore"

	"grapevine/crdt/hlc"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/watermark"
)

// applier is the only writer of rows. It commits the work that the other parts and the peers queue, and then passes the
// changes to the stream and to the other owners.
type applier struct {
	*base
	copies     *localCopies
	net        *network
	replicator *replicator
	stream     *changeStream

	identity identities
	clock    *hlc.Clock

	queue       chan queued
	room        *semaphore.Weighted
	lackedSpace atomic.Pointer[time.Time] // when a commit last failed with ErrNoSpace
	lastLocal   atomic.Int64              // time from the start to the last client write coordinated here

	// Only the applier's goroutine uses these, once the partitions are loaded.
	keyFilter keyFilter
	spare     *engineBatch // the previous engine batch, whose memory the next one reuses
	acks      acks
	// reconciled has the committed writes of Config.Reconcile that are not yet on their way to the other owners.
	reconciled []work
}

func newApplier(b *base, copies *localCopies, net *network, rep *replicator, cs *changeStream) *applier {
	return &applier{
		base: b, copies: copies, net: net, replicator: rep, stream: cs,
		queue: make(chan queued, queueLen), room: semaphore.NewWeighted(queueBytes), acks: acks{},
	}
}

// work is a change to the engine. The applier calls its methods in this order.
type work interface {
	// add adds the effects to the engine batch. An error means that the engine batch is unusable; if
	// only this work is rejected, finish reports that.
	add(*engineBatch) error
	// finish reports that the effects are durable, or why they are not.
	finish(error)
	// size estimates the memory that the work uses while it is queued, in bytes.
	size() int64
}

// barrier is work without effect. It is done when everything queued before it is done.
type barrier chan error

func (b barrier) size() int64            { return 0 }
func (b barrier) add(*engineBatch) error { return nil }
func (b barrier) finish(err error)       { b <- err }
func (b barrier) wait() error            { return <-b }

const (
	queueLen   = 4096     // maximum number of queued work items
	queueBytes = 32 << 20 // maximum total size of queued work
)

// queued is work in the applier's queue, with the time when it was submitted.
type queued struct {
	work
	since time.Time
}

// taken records how long queued work has waited, and returns the work.
func (ap *applier) taken(q queued) work {
	ap.metrics.waited.Observe(time.Since(q.since).Seconds())
	return q.work
}

// submit queues work. It waits for space until ctx ends, and then returns ErrOverloaded.
// The finish method of queued work is always called, with an error if the store closes.
func (ap *applier) submit(ctx context.Context, w work) error {
	brought := queued{w, time.Now()}
	// Waiting on ctx may allocate a timer, so only wait if the queue has no space.
	if ctx.Err() != nil || !ap.room.TryAcquire(w.size()) && ap.room.Acquire(ctx, w.size()) != nil {
		return store.ErrOverloaded
	}
	ap.submitting.RLock()
	defer ap.submitting.RUnlock()
	if ap.ctx.Err() != nil { // the applier may have ended, and would not process the work
		ap.room.Release(w.size())
		return store.ErrEngineClosed
	}
	select {
	case ap.queue <- brought:
		return nil
	default:
	}
	select {
	case ap.queue <- brought:
		return nil
	case <-ctx.Done():
		ap.room.Release(w.size())
		return store.ErrOverloaded
	case <-ap.ctx.Done():
		ap.room.Release(w.size())
		return store.ErrEngineClosed
	}
}

// do submits work that reports its result on a channel, and waits for it.
func (ap *applier) do(ctx context.Context, w interface {
	work
	wait() error
}) error {
	if err := ap.submit(ctx, w); err != nil {
		return err
	}
	return w.wait()
}

// runApplier is the only writer of rows. While one commit is synced, the next group of
// work accumulates: the slower the disk, the larger the groups.
func (ap *applier) runApplier() {
	for size, usual := 0, 0.0; ; usual += (float64(size) - usual) / 8 {
		select {
		case w := <-ap.queue:
			if usual > sharedGroup && ap.cfg.Yield != nil {
				ap.gather()
			} else if size > 1 {
				runtime.Gosched() // runnable goroutines may queue more
			}
			size = ap.applyGroup(ap.taken(w))
		case <-ap.ctx.Done():
			ap.refuseQueued()
			return
		}
	}
}

const (
	// The applier calls gather when the average group size exceeds sharedGroup. It stops yielding
	// once largeGroup items are queued.
	sharedGroup, largeGroup = 3, 128
	maxYields               = 4
)

// gather yields the CPU for as long as the queue keeps growing. When cores are scarce, the OS
// scheduler favours the applier, which mostly sleeps, and that makes its groups small. Unlike a
// timer, gather returns immediately if a core is free.
func (ap *applier) gather() {
	for range maxYields {
		before := len(ap.queue)
		if before >= largeGroup {
			return
		}
		ap.cfg.Yield()
		if runtime.Gosched(); len(ap.queue) == before {
			return
		}
	}
}

// refuseQueued refuses all queued work, after making sure that no more can be queued.
func (ap *applier) refuseQueued() {
	ap.submitting.Lock()
	defer ap.submitting.Unlock()
	for {
		select {
		case w := <-ap.queue:
			ap.room.Release(w.size())
			w.finish(store.ErrEngineClosed)
		default:
			return
		}
	}
}

func (ap *applier) applyGroup(first work) (size int) {
	if ap.clock.Rewind() {
		ap.log.Warn("earlier writes of this node are dated in the future, because its clock was ahead; " +
			"new ones get the current time")
	}
	span := ap.stream.watermarks.Begin(watermark.Replicating)
	defer span.End()
	group := []work{first}
	err := ap.inEngineBatch(func(eb *engineBatch) error {
		err := first.add(eb)
		for err == nil {
			w := ap.nextWork(eb)
			if w == nil {
				break
			}
			group = append(group, w)
			err = w.add(eb)
		}
		return err
	})
	if err != nil && (len(group) > 1 || errors.Is(err, store.ErrBatchTooLarge)) {
		// A single item may have caused the failure, or the group may be larger than estimated.
		for _, w := range group {
			ap.finishGroup([]work{w}, ap.applyAlone(w), span)
		}
	} else {
		ap.finishGroup(group, err, span)
	}
	ap.flushAcks()
	return len(group)
}

// applyAlone commits one work item, in parts if necessary: small changes to large rows need a large
// batch.
func (ap *applier) applyAlone(w work) error {
	err := ap.inEngineBatch(w.add)
	whole, ok := w.(interface {
		parts() []func(*engineBatch) error
	})
	if !ok || !errors.Is(err, store.ErrBatchTooLarge) {
		return err
	}
	for _, part := range whole.parts() {
		if err := ap.inEngineBatch(part); err != nil {
			return err
		}
	}
	return nil
}

// inEngineBatch runs fn on an engine batch over a snapshot and commits it.
func (ap *applier) inEngineBatch(fn func(*engineBatch) error) error {
	var eb *engineBatch
	var reconciled []work
	err := ap.engine.View(func(snapshot store.Snapshot) (err error) {
		eb = ap.newEngineBatch(snapshot)
		defer func() { eb.snapshot = nil }() // eb outlives the snapshot
		if err := fn(eb); err != nil {
			return err
		}
		if reconciled, err = eb.reconcile(); err != nil {
			return err
		}
		return eb.updateIndexes()
	})
	if err == nil {
		err = ap.commit(eb)
	}
	if err == nil {
		ap.reconciled = append(ap.reconciled, reconciled...)
	}
	return err
}

// finishGroup replicates the committed writes and notifies all waiting callers.
func (ap *applier) finishGroup(group []work, err error, span *watermark.Span) {
	if errors.Is(err, store.ErrNoSpace) {
		ap.lackedSpace.Store(new(time.Now()))
		ap.markMissedWrites(group)
	} else if err != nil {
		ap.log.Error("commit failed", "error", err, "work", len(group))
	}
	if err == nil {
		ap.notifyCoordinated(group)
		ap.replicator.replicate(group, span)
	}
	if len(ap.reconciled) > 0 {
		ap.notifyCoordinated(ap.reconciled)
		ap.replicator.replicate(ap.reconciled, span)
		ap.reconciled = nil
	}
	for _, w := range group {
		ap.room.Release(w.size())
		w.finish(err)
	}
}

// lackedSpaceWithin reports whether a commit has failed that recently because the disk was full.
func (ap *applier) lackedSpaceWithin(d time.Duration) bool {
	refused := ap.lackedSpace.Load()
	return refused != nil && time.Since(*refused) < d
}

// markMissedWrites stops reads from partitions whose writes this node could not store
// because its disk is full. Other owners serve them until there is space and anti-entropy
// has fetched the missed writes.
func (ap *applier) markMissedWrites(group []work) {
	missed := func(id store.Partition) {
		if p := ap.partitions[id]; p.ready() {
			p.fallBehind()
		}
	}
	for _, w := range group {
		switch w := w.(type) {
		case *remoteBatch:
			for i := range w.batch.deltas {
				missed(w.batch.deltas[i].partition)
			}
		case *page:
			missed(w.partition)
		}
	}
}

// notifyCoordinated passes the writes that this node coordinated to Config.Coordinated.
func (ap *applier) notifyCoordinated(group []work) {
	if ap.cfg.Coordinated == nil {
		return
	}
	for _, w := range group {
		if l, ok := w.(*localWrite); ok && l.err == nil && len(l.delta.rows) > 0 {
			ap.cfg.Coordinated(l.partition, l.delta.dot, l.delta.rows)
		}
	}
}

// nextWork returns more work for the engine batch, or nil if the engine batch is full or
// the queue is empty.
func (ap *applier) nextWork(eb *engineBatch) work {
	if eb.size() > maxCommit*5/8 { // a large write or a page takes a third of a batch
		return nil
	}
	select {
	case w := <-ap.queue:
		return ap.taken(w)
	default:
		return nil
	}
}

// commit makes the engine batch durable and then visible. It invalidates caches before it updates
// the vectors, so that a reader that sees a dot cannot get a cached value from before that write.
func (ap *applier) commit(eb *engineBatch) error {
	if err := eb.finish(ap.copies.changes.Last()); err != nil || len(eb.out.Ops) == 0 {
		return err
	}
	// A commit must not be cancelled halfway, since it must be known whether its dots were used.
	ctx := context.WithoutCancel(ap.ctx)
	if fault.AckBeforeFsync.IsOn() {
		ap.done.Go(func() { _ = ap.engine.Commit(ctx, &eb.out) })
	} else if err := ap.engine.Commit(ctx, &eb.out); err != nil {
		return err
	}
	ap.stream.spread(eb)
	ap.settleEngineBatch(eb)
	if n := len(eb.changes); n > 0 {
		ap.metrics.applied.Add(float64(n))
		ap.copies.changes.committed(eb.changes)
		ap.stream.watermarks.Logged() // before fan-out is woken
		ap.copies.changes.appended.notify(eb.changes)
		ap.copies.applied.broadcast()
	}
	return nil
}

// settleEngineBatch updates the in-memory state after an engine batch has become durable.
func (ap *applier) settleEngineBatch(eb *engineBatch) {
	now := time.Now()
	for _, p := range eb.used {
		ap.partitions[p].add(&eb.parts[p], now)
	}
	ap.copies.indexProgress.Store(eb.indexProgress)
	for _, then := range eb.then {
		then()
	}
}
