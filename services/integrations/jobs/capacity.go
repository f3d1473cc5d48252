package jobs

import (
	"context"
	"fmt"
	"sync"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// capacity limits the number of waiting jobs in a queue. Counting takes linear time, so each node
// counts a queue once and admits jobs up to a fraction of the free room before it counts again.
type capacity struct {
	mu    sync.Mutex
	known map[store.Key]room // at most maxCounted
}

type room struct {
	free int
	full time.Time // when the queue was found to be full
}

const (
	maxCounted = 10_000
	// recount is the time between two counts of a full queue.
	recount = 10 * time.Second
	// roomShare is the part of the free room, as a divisor, that a node uses before it counts
	// again, since other nodes use it too.
	roomShare = 4
)

// take reserves room for jobs, or fails with social.Overloaded.
func (r *capacity) take(ctx context.Context, cfg Config, user, queue string, jobs int) error {
	key, now := schema.Queue(user, queue), cfg.Now()
	r.mu.Lock()
	at := r.known[key]
	if at.free > 0 {
		at.free -= jobs
		r.known[key] = at
		r.mu.Unlock()
		return nil
	}
	r.mu.Unlock()
	if now.Sub(at.full) >= recount || now.Before(at.full) {
		n, err := cfg.Rows.Count(ctx, schema.JobPlaces(user, queue, social.JobWaiting, "", false, social.MaxWaitingJobs))
		if err != nil {
			return fmt.Errorf("count the jobs in %s: %w", queue, err)
		}
		free := (social.MaxWaitingJobs - n) / roomShare
		if at = (room{free: free - jobs}); free == 0 {
			at.full = now
		}
		r.mu.Lock()
		if r.known == nil || len(r.known) >= maxCounted {
			r.known = map[store.Key]room{}
		}
		r.known[key] = at
		r.mu.Unlock()
		if free > 0 {
			return nil
		}
	}
	return social.Errorf(social.Overloaded,
		"%d jobs are waiting in %s; let workers finish some first", social.MaxWaitingJobs, queue).
		WithCode(social.CodeQueueFull)
}
