package jobs

import (
	"context"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// A job's writes can reach a new leader in any order. A place that does not match its job is removed, but not while
// an earlier write of the job is missing: the job would be left without a place, and never run.

// maxEarly is the time after which such a write counts as lost.
const maxEarly = social.DeadJobRetention

// dropLease removes an expired lease whose job is not waiting. It returns store.ErrNotFound while the write that
// made the job wait has not arrived, which leaves a mark on the place that the lease has removed.
func (b *Broker) dropLease(ctx context.Context, lease store.Entry) error {
	user, queue, p, _ := schema.SplitPlace(lease.Key)
	if from, _ := lease.Row.First(); len(from.Value) > 0 && b.isRecent(from.Time.Time()) {
		rows, err := b.cfg.Rows.GetMany(ctx, []store.Key{schema.PlaceKey(user, queue, string(from.Value))})
		if err != nil {
			return err
		}
		if len(rows[0].Removed) > 0 {
			return store.ErrNotFound
		}
	}
	return b.moves.drop(ctx, user, queue, p)
}

// lacksJob reports whether a job's row has the status that came with a waiting place, but not the job itself.
func (b *Broker) lacksJob(job crdt.Row, p schema.JobPlace) bool {
	return !job.Exists() && len(job.Fields) > 0 && b.isRecent(p.At)
}

func (b *Broker) isRecent(at time.Time) bool { return b.cfg.Now().Sub(at) < maxEarly }

// postpone keeps a waiting place out of its queue for a while.
func (b *Broker) postpone(place store.Key) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.early.set(place, b.cfg.Now().Add(retryDelay))
}
