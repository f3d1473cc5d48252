package jobs

import (
	"context"
	"errors"
	"time"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/logtail"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/fault"
)

const (
	// grace is how long an expired lease is kept, since an extension that was sent in time may
	// still be in flight.
	grace = 250 * time.Millisecond
	// retryDelay is the delay before due work is attempted again.
	retryDelay = 2 * time.Second
	// maxTasks is the maximum number of timer rows handled concurrently.
	maxTasks = 64
	// orphanWait is how long jobs may exist without their queue's row, which may not have reached
	// this node yet.
	orphanWait = time.Minute
)

// startDue starts a task for each row that is due, and returns the time until the next one is.
// The caller holds b.mu.
func (b *Broker) startDue(ctx context.Context, a *timers, now time.Time, do func(context.Context, store.Key) error) time.Duration {
	for len(a.entries) > 0 && b.tasks < maxTasks {
		first := a.entries[0]
		if left := first.at.Sub(now); left > 0 {
			return left
		}
		row := first.row
		a.set(row, now.Add(retryDelay)) // retry if it fails
		b.tasks++
		b.work.Go(func() { b.run(ctx, row, do) })
	}
	return logtail.Interval
}

// run handles a row that is due, and marks it to be reread.
func (b *Broker) run(ctx context.Context, row store.Key, do func(context.Context, store.Key) error) {
	err := do(ctx, row)
	if err != nil && ctx.Err() == nil && !errors.Is(err, store.ErrNotFound) && !errors.Is(err, store.ErrExists) {
		b.cfg.Logger.Warn("could not process a queue's expired leases and schedules; will retry", "row", row.Sort, "err", err)
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	b.tasks--
	switch {
	case err != nil:
	case row.Family == schema.FamilyQueue:
		b.unverified.remove(row)
	case row.Family == schema.FamilyJob:
		b.duplicates.remove(row)
	default:
		b.early.remove(row)
		b.recheck = append(b.recheck, row)
	}
	b.wakeLoop()
}

// expire ends an expired lease: its job becomes due at once or, after its last attempt, dead.
func (b *Broker) expire(ctx context.Context, place store.Key) error {
	user, _, p, _ := schema.SplitPlace(place)
	rows, err := b.cfg.Rows.GetMany(ctx, []store.Key{place, schema.Job(user, p.Job)})
	if err != nil || !rows[0].Exists() {
		return err
	}
	if fault.KeepLease.IsOn() {
		return store.ErrNotFound
	}
	now := b.cfg.Now()
	if until, err := schema.DecodeLease(rows[0]); err == nil && until.Add(grace).After(now) {
		return nil // it was extended
	}
	if !rows[1].Exists() {
		return b.dropLease(ctx, store.Entry{Key: place, Row: rows[0]})
	}
	j, err := schema.DecodeJob(p.Job, rows[1])
	if err != nil {
		return err
	}
	if j.State != social.JobWaiting { // after a network split, two workers may have had it
		return b.dropLease(ctx, store.Entry{Key: place, Row: rows[0]})
	}
	j.Attempts, j.Lease = attemptOf(p.Lease), p.Lease
	fail(&j, "the lease expired: the worker neither finished nor extended it", now)
	err = b.moves.step(ctx, user, p, &j)
	if err == nil {
		b.metrics.expired.Inc()
	}
	return err
}

// removeOrphans removes rows that arrived after their queue was deleted, from a node that had not
// seen the deletion. Fan-out removes the earlier rows.
func (b *Broker) removeOrphans(ctx context.Context, queue store.Key) error {
	user, _, _ := schema.Split(queue)
	for _, family := range schema.Under(schema.FamilyQueue) {
		for {
			left, err := b.cfg.Rows.Scan(ctx, schema.Below(queue, family, "", readChunk))
			if err != nil || len(left) == 0 {
				return err
			}
			// Read the queue after its rows: later rows may belong to a new queue of the same name.
			if _, err := b.cfg.Rows.Get(consistency.Everyone(ctx), queue); !errors.Is(err, store.ErrNotFound) {
				return err
			}
			if b.cfg.Steady != nil && !b.cfg.Steady() {
				return store.ErrNotFound // try again: a node that is cut off may have the queue
			}
			var w store.Write
			for _, e := range left {
				w.Mutations = append(w.Mutations, store.Mutation{Key: e.Key, Op: store.Remove})
				if _, _, p, ok := schema.SplitPlace(e.Key); ok {
					w.Mutations = append(w.Mutations, store.Mutation{Key: schema.Job(user, p.Job), Op: store.Remove})
				}
			}
			if _, err := b.cfg.Rows.Write(ctx, w); err != nil {
				return err
			}
		}
	}
	return nil
}
