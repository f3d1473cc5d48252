package replica

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

const (
	// useLasts is how long the cluster counts as in use after a request. It spans the rounds of
	// anti-entropy that take the news to all nodes of a large cluster.
	useLasts = 10 * time.Second
	// maxSlowdown is the longest pause, as a multiple of its step. It keeps other work from starving one of short steps.
	maxSlowdown = 20
)

// pacer implements store.Pacer.
type pacer struct {
	started   time.Time
	usedUntil atomic.Int64 // relative to started

	mu        sync.Mutex
	pausesEnd time.Time
}

// NoteUse records that this node serves a client now.
func (p *pacer) NoteUse() { p.extendUse(useLasts) }

// InUse implements store.Pacer.
func (p *pacer) InUse() bool { return p.useLeft() > 0 }

// useLeft returns how much longer the cluster counts as in use. Nodes tell each other this rather than a time of
// day, so that a wrong clock cannot prolong it.
func (p *pacer) useLeft() time.Duration {
	return max(time.Duration(p.usedUntil.Load())-time.Since(p.started), 0)
}

// extendUse makes the cluster count as in use for at least that much longer.
func (p *pacer) extendUse(left time.Duration) {
	until := int64(time.Since(p.started) + min(left, useLasts))
	for known := p.usedUntil.Load(); left > 0 && known < until; known = p.usedUntil.Load() {
		p.usedUntil.CompareAndSwap(known, until)
	}
}

// Pace implements store.Pacer. A pause is twice as long as its step, and begins when the previous one ends.
// So all paced work of a node together takes at most half of the time, and its steps do not coincide.
func (p *pacer) Pace(ctx context.Context, took time.Duration) {
	if took > 0 && p.InUse() {
		sleep(ctx, p.queuePause(min(took, maxYield)))
	}
}

// queuePause returns the time until the pause for a step ends.
func (p *pacer) queuePause(step time.Duration) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	ahead := max(p.pausesEnd.Sub(now), 0)
	pause := min(ahead+2*step, maxSlowdown*step)
	p.pausesEnd = now.Add(max(ahead, pause))
	return pause
}
