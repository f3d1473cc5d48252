package replica

import (
	"context"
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

// yield shares the applier with the writes of clients: while there are any, it pauses for as long as the last page
// took. It is for work that requests may wait for. Other work calls Pace.
func (ap *applier) yield(ctx context.Context, began time.Time) {
	if ap.hasClients() {
		sleep(ctx, min(time.Since(began), maxYield))
	}
}
