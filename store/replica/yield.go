package replica

import (
	"context"
	"sync"
	"time"
)

// maxYield is the most that one step counts for in a pause.
const maxYield = 250 * time.Millisecond

// noteClient records that this node coordinates a write now.
func (ap *applier) noteClient() { ap.lastLocal.Store(int64(time.Since(ap.started))) }

// hasClients reports whether this node has coordinated a write in the last second, or has some waiting.
func (ap *applier) hasClients() bool {
	idle := time.Since(ap.started) - time.Duration(ap.lastLocal.Load())
	return len(ap.queue) > 0 || idle < time.Second
}

// yield gives priority to clients: while there are any, it pauses for as long as the last page took.
func (ap *applier) yield(ctx context.Context, began time.Time) {
	if ap.hasClients() {
		sleep(ctx, min(time.Since(began), maxYield))
	}
}

// Pace pauses after a step of work that no request waits for. While there are clients, all such work together takes at
// most half of the time, however many goroutines do it.
func (ap *applier) Pace(ctx context.Context, began time.Time) {
	if ap.hasClients() {
		sleep(ctx, ap.pauses.add(2*min(time.Since(began), maxYield)))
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
