package replica

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"grapevine/store"
	"grapevine/store/ring"
)

// base is what all parts of a Store share: the configuration, the partitions and their placement, the pacing of
// background work, and the lifetime of the goroutines. It calls none of the parts.
type base struct {
	cfg     Config
	log     *slog.Logger
	engine  store.Engine
	metrics *metrics
	started time.Time
	*pacer

	placement   atomic.Pointer[placement] // nil before this node has joined
	partitions  []*partition              // set before placement
	known       chan struct{}             // closed when placement is set
	ringChanged signal
	histories   histories // change before placement

	ctx    context.Context
	cancel context.CancelFunc
	done   sync.WaitGroup
	// submitting is read-locked to queue work or to spawn. The applier locks it once, to refuse what is queued.
	submitting sync.RWMutex
}

func newBase(cfg Config) *base {
	b := &base{cfg: cfg, log: cfg.Log, engine: cfg.Engine, started: time.Now(), known: make(chan struct{})}
	b.pacer, b.histories.changing = &pacer{started: b.started}, make(chan struct{}, 1)
	b.ctx, b.cancel = context.WithCancel(context.Background())
	return b
}

// Serving returns a channel that is closed when the store knows the ring and accepts
// requests.
func (b *base) Serving() <-chan struct{} { return b.known }

// Ring returns the placement that follows from the ring view, or nil before this node has
// joined.
func (b *base) Ring() *ring.Ring {
	if pl := b.placement.Load(); pl != nil {
		return pl.ring
	}
	return nil
}

// partitionOf returns the partition of a slot. It needs the ring.
func (b *base) partitionOf(slot store.Slot) store.Partition {
	pl := b.placement.Load()
	if pl == nil {
		return 0
	}
	return pl.ring.PartitionOf(slot)
}

// stores reports whether the ring assigns a copy of a partition to this node.
func (b *base) stores(p store.Partition) bool { return b.placement.Load().hold[p] }

// spawn runs fn in a goroutine that Close waits for. It does nothing if the store is
// closing.
func (b *base) spawn(fn func()) {
	b.submitting.RLock()
	defer b.submitting.RUnlock()
	if b.ctx.Err() == nil { // the applier still runs, so Close still waits for b.done
		b.done.Go(fn)
	}
}
