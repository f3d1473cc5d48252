package jobs

import (
	"context"
	"errors"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// sweepEvery is the interval between sweeps for ended jobs to delete.
const sweepEvery = 10 * time.Minute

// sweepSometimes removes the ended jobs of the partitions that this node leads, if it is time.
func (b *Broker) sweepSometimes(ctx context.Context) {
	now := b.cfg.Now()
	if now.Sub(b.swept) < sweepEvery {
		return
	}
	b.swept = now
	var led []store.Partition
	b.mu.Lock()
	for p := range b.parts {
		led = append(led, p)
	}
	b.mu.Unlock()
	b.work.Go(func() {
		err := b.eachQueue(led, func(user, queue string) error {
			return errors.Join(
				b.sweep(ctx, user, queue, social.JobDone, now.Add(-social.DoneJobRetention), social.MaxFinishedJobs),
				b.sweep(ctx, user, queue, social.JobDead, now.Add(-social.DeadJobRetention), social.MaxDeadJobs))
		})
		if err != nil && ctx.Err() == nil && !errors.Is(err, store.ErrUnavailable) {
			b.cfg.Logger.Warn("could not remove finished jobs; will retry", "err", err)
		}
	})
}

// sweep removes the jobs of a queue that ended before oldest, and keeps no more than the latest
// most.
func (b *Broker) sweep(ctx context.Context, user, queue string, state social.JobState, oldest time.Time, most int) error {
	kept := 0
	for after := ""; ; {
		ended, err := b.cfg.Rows.Scan(ctx, schema.JobPlaces(user, queue, state, after, true, readChunk))
		if err != nil {
			return err
		}
		var w store.Write
		for _, e := range ended {
			_, _, p, _ := schema.SplitPlace(e.Key)
			if after = p.Text(); kept < most && p.At.After(oldest) {
				kept++
				continue
			}
			w.Mutations = append(w.Mutations,
				store.Mutation{Key: e.Key, Op: store.Remove, If: store.IfExists}, // it may have been retried
				store.Mutation{Key: schema.Job(user, p.Job), Op: store.Remove})
		}
		if len(w.Mutations) > 0 {
			w.Serial = true
			if _, err := b.cfg.Rows.Write(ctx, w); err != nil && !errors.Is(err, store.ErrNotFound) {
				return err
			}
		}
		if len(ended) < readChunk {
			return nil
		}
	}
}
