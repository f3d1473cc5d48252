package replica

import (
	"context"
	"sync"
	"time"
)

// maxYield is the most that one step counts for in a pause.
const maxYield = 250 * time.Millisecond

// hasClients reports whether this node has coordinated a write in the last second, or has some waiting.
func (s *Store) hasClients() bool {
	idle := time.Since(s.started) - time.Duration(s.lastLocal.Load())
	return len(s.queue) > 0 || idle < time.Second
}

// yield gives priority to clients: while there are any, it pauses for as long as the last page took.
func (s *Store) yield(ctx context.Context, began time.Time) {
	if s.hasClients() {
		sleep(ctx, min(time.Since(began), maxYield))
	}
}

// Pace pauses after a step of work that no request waits for. While there are clients, all such work together takes at
// most half of the time, however many goroutines do it.
func (s *Store) Pace(ctx context.Context, began time.Time) {
	if s.hasClients() {
		sleep(ctx, s.pauses.add(2*min(time.Since(began), maxYield)))
	}
}

// pauses is a queue of pauses, each of which begins when the previous one ends.
type pauses struct {
	mu  sync.Mutex
	end time.Time
}

// add returns the time until the new pause ends.
func (p *pauses) add(d time.Duration) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	d += max(time.Until(p.end), 0)
	p.end = time.Now().Add(d)
	return d
}
