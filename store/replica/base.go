package replica

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"grapevine/store"
)

// base is what all parts of a Store share: the configuration, the partitions and their placement, and the lifetime of
// the goroutines. It calls none of the parts.
type base struct {
	cfg     Config
	log     *slog.Logger
	engine  store.Engine
	metrics *metrics
	started time.Time

	placement   atomic.Pointer[placement] // nil before this node has joined
	partitions  []*partition              // set before placement
	known       chan struct{}             // closed when placement is set
	ringChanged signal

	ctx    context.Context
	cancel context.CancelFunc
	done   sync.WaitGroup
	// submitting is read-locked to queue work or to spawn. The applier locks it once, to refuse what is queued.
	submitting sync.RWMutex
}

func newBase(cfg Config) *base {
	b := &base{cfg: cfg, log: cfg.Log, engine: cfg.Engine, started: time.Now(), known: make(chan struct{})}
	b.ctx, b.cancel = context.WithCancel(context.Background())
	return b
}
