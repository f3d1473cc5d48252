package replica

import (
	"context"
	"errors"
	"runtime"
	"time"

	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/watermark"
)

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
func (s *Store) taken(q queued) work {
	s.metrics.waited.Observe(time.Since(q.since).Seconds())
	return q.work
}

// submit queues work. It waits for space until ctx ends, and then returns ErrOverloaded.
// The finish method of queued work is always called, with an error if the store closes.
func (s *Store) submit(ctx context.Context, w work) error {
	brought := queued{w, time.Now()}
	// Waiting on ctx may allocate a timer, so only wait if the queue has no space.
	if ctx.Err() != nil || !s.room.TryAcquire(w.size()) && s.room.Acquire(ctx, w.size()) != nil {
		return store.ErrOverloaded
	}
	s.submitting.RLock()
	defer s.submitting.RUnlock()
	if s.ctx.Err() != nil { // the applier may have ended, and would not process the work
		s.room.Release(w.size())
		return store.ErrEngineClosed
	}
	select {
	case s.queue <- brought:
		return nil
	default:
	}
	select {
	case s.queue <- brought:
		return nil
	case <-ctx.Done():
		s.room.Release(w.size())
		return store.ErrOverloaded
	case <-s.ctx.Done():
		s.room.Release(w.size())
		return store.ErrEngineClosed
	}
}

// spawn runs fn in a goroutine that Close waits for. It does nothing if the store is
// closing.
func (b *base) spawn(fn func()) {
	b.submitting.RLock()
	defer b.submitting.RUnlock()
	if b.ctx.Err() == nil { // the applier still runs, so Close still waits for b.done
		b.done.Go(fn)
	}
}

// runApplier is the only writer of rows. While one commit is synced, the next group of
// work accumulates: the slower the disk, the larger the groups.
func (s *Store) runApplier() {
	for size, usual := 0, 0.0; ; usual += (float64(size) - usual) / 8 {
		select {
		case w := <-s.queue:
			if usual > sharedGroup && s.cfg.Yield != nil {
				s.gather()
			} else if size > 1 {
				runtime.Gosched() // runnable goroutines may queue more
			}
			size = s.applyGroup(s.taken(w))
		case <-s.ctx.Done():
			s.refuseQueued()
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
func (s *Store) gather() {
	for range maxYields {
		before := len(s.queue)
		if before >= largeGroup {
			return
		}
		s.cfg.Yield()
		if runtime.Gosched(); len(s.queue) == before {
			return
		}
	}
}

// refuseQueued refuses all queued work, after making sure that no more can be queued.
func (s *Store) refuseQueued() {
	s.submitting.Lock()
	defer s.submitting.Unlock()
	for {
		select {
		case w := <-s.queue:
			s.room.Release(w.size())
			w.finish(store.ErrEngineClosed)
		default:
			return
		}
	}
}

func (s *Store) applyGroup(first work) (size int) {
	if s.clock.Rewind() {
		s.log.Warn("earlier writes of this node are dated in the future, because its clock was ahead; new ones get the current time")
	}
	span := s.watermarks.Begin(watermark.Replicating)
	defer span.End()
	group := []work{first}
	err := s.inEngineBatch(func(eb *engineBatch) error {
		err := first.add(eb)
		for err == nil {
			w := s.nextWork(eb)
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
			s.finishGroup([]work{w}, s.applyAlone(w), span)
		}
	} else {
		s.finishGroup(group, err, span)
	}
	s.flushAcks()
	return len(group)
}

// applyAlone commits one work item, in parts if necessary: small changes to large rows need a large
// batch.
func (s *Store) applyAlone(w work) error {
	err := s.inEngineBatch(w.add)
	whole, ok := w.(interface {
		parts() []func(*engineBatch) error
	})
	if !ok || !errors.Is(err, store.ErrBatchTooLarge) {
		return err
	}
	for _, part := range whole.parts() {
		if err := s.inEngineBatch(part); err != nil {
			return err
		}
	}
	return nil
}

// inEngineBatch runs fn on an engine batch over a snapshot and commits it.
func (s *Store) inEngineBatch(fn func(*engineBatch) error) error {
	var eb *engineBatch
	err := s.engine.View(func(snapshot store.Snapshot) error {
		eb = s.newEngineBatch(snapshot)
		defer func() { eb.snapshot = nil }() // eb outlives the snapshot
		if err := fn(eb); err != nil {
			return err
		}
		return eb.updateIndexes()
	})
	if err != nil {
		return err
	}
	return s.commit(eb)
}

// finishGroup replicates the committed writes and notifies all waiting callers.
func (s *Store) finishGroup(group []work, err error, span *watermark.Span) {
	if errors.Is(err, store.ErrNoSpace) {
		s.lackedSpace.Store(new(time.Now()))
		s.markMissedWrites(group)
	} else if err != nil {
		s.log.Error("commit failed", "error", err, "work", len(group))
	}
	if err == nil {
		s.notifyCoordinated(group)
		s.replicate(group, span)
	}
	for _, w := range group {
		s.room.Release(w.size())
		w.finish(err)
	}
}

// markMissedWrites stops reads from partitions whose writes this node could not store
// because its disk is full. Other owners serve them until there is space and anti-entropy
// has fetched the missed writes.
func (s *Store) markMissedWrites(group []work) {
	missed := func(id store.Partition) {
		if p := s.partitions[id]; p.ready() {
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
func (s *Store) notifyCoordinated(group []work) {
	if s.cfg.Coordinated == nil {
		return
	}
	for _, w := range group {
		if l, ok := w.(*localWrite); ok && l.err == nil && len(l.delta.rows) > 0 {
			s.cfg.Coordinated(l.partition, l.delta.dot, l.delta.rows)
		}
	}
}

// nextWork returns more work for the engine batch, or nil if the engine batch is full or
// the queue is empty.
func (s *Store) nextWork(eb *engineBatch) work {
	if eb.size() > maxCommit*5/8 { // a large write or a page takes a third of a batch
		return nil
	}
	select {
	case w := <-s.queue:
		return s.taken(w)
	default:
		return nil
	}
}

// commit makes the engine batch durable and then visible. It invalidates caches before it updates
// the vectors, so that a reader that sees a dot cannot get a cached value from before that write.
func (s *Store) commit(eb *engineBatch) error {
	if err := eb.finish(s.changes.Last()); err != nil || len(eb.out.Ops) == 0 {
		return err
	}
	// A commit must not be cancelled halfway, since it must be known whether its dots were used.
	ctx := context.WithoutCancel(s.ctx)
	if fault.AckBeforeFsync.IsOn() {
		s.done.Go(func() { _ = s.engine.Commit(ctx, &eb.out) })
	} else if err := s.engine.Commit(ctx, &eb.out); err != nil {
		return err
	}
	s.spread(eb)
	s.settleEngineBatch(eb)
	if n := len(eb.changes); n > 0 {
		s.metrics.applied.Add(float64(n))
		s.changes.committed(eb.changes)
		s.watermarks.Logged() // before fan-out is woken
		s.changes.appended.notify(eb.changes)
		s.applied.broadcast()
	}
	return nil
}

// settleEngineBatch updates the in-memory state after an engine batch has become durable.
func (s *Store) settleEngineBatch(eb *engineBatch) {
	now := time.Now()
	for _, p := range eb.used {
		s.partitions[p].add(&eb.parts[p], now)
	}
	s.indexProgress.Store(eb.indexProgress)
	for _, then := range eb.then {
		then()
	}
}
