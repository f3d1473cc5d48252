package live

import (
	"context"
	"slices"
	"sync"
	"time"

	"grapevine/crdt/causal"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	workers      = 4           // goroutines that read lists
	tickInterval = time.Second // between retries, and checks of the change stream
)

// hub holds the feeds of a node and wakes their followers.
type hub struct {
	cfg     Config
	metrics *metrics

	mu          sync.Mutex
	feeds       map[list]*feed
	homes       homes
	dirty       []*feed               // to be read
	failed      []*feed               // to be read again at the next tick
	counted     map[string]causal.Dot // posts whose counts changed, with the last write that changed them
	unseen      *missedChanges        // since the last tick, or nil
	rescan      bool                  // public may have missed posts
	rescanLater bool                  // like rescan, but at the next tick
	flowing     chan struct{}         // closed once the change stream is followed; nil while nobody needs it
	streams     int
	draining    bool

	accounts accounts
	inbox    inbox

	work    chan struct{} // signals dirty feeds to a worker
	first   chan struct{} // signals that the change stream is needed again
	drained chan struct{} // closed when the service drains
	running sync.WaitGroup
}

func newHub(cfg Config, m *metrics) *hub {
	return &hub{
		cfg: cfg, metrics: m,
		feeds: map[list]*feed{}, inbox: inbox{woken: make(chan struct{}, 1)},
		homes:   homes{all: map[*feed]struct{}{}, byAuthor: map[uint64]map[*feed]struct{}{}},
		counted: map[string]causal.Dot{},
		work:    make(chan struct{}, workers), first: make(chan struct{}, 1), drained: make(chan struct{}),
	}
}

func (h *hub) drain() {
	h.mu.Lock()
	defer h.mu.Unlock()
	if !h.draining {
		h.draining = true
		close(h.drained)
	}
}

// run works until ctx ends.
func (h *hub) run(ctx context.Context) {
	for range workers {
		h.running.Go(func() { h.readLists(ctx) })
	}
	h.running.Go(func() { h.takeNotices(ctx) })
	h.running.Go(func() { h.follow(ctx) })
	for pause(ctx, untilTick()) == nil {
		h.onTick()
	}
	h.drain()
	h.running.Wait()
}

// signal sends on ch, unless a signal is already pending.
func signal(ch chan struct{}) {
	select {
	case ch <- struct{}{}:
	default:
	}
}

// join adds a tail to a list, starting now or from what the waiter has seen. resume
// reports whether the entries in between must be read with hub.resume. A client's vector
// is used for its own tail only.
func (h *hub) join(l list, w *waiter, tag uint64, seen *causal.Vector) (t *tail, resume bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f := h.feed(l)
	t = &tail{feed: f, w: w, tag: tag, pos: f.end, seen: f.now}
	f.tails = append(f.tails, t)
	if resume = seen != nil && f.now != seen && !l.isHome(); resume {
		t.seen, t.held = seen, true
	} else if f.ready() {
		t.wake()
	}
	return t, resume
}

// feed returns the feed of a list, and creates it if necessary. The caller holds h.mu and
// adds a follower.
func (h *hub) feed(l list) *feed {
	f := h.feeds[l]
	if f != nil {
		return f
	}
	f = &feed{list: l, since: h.cfg.Now()}
	if l.isHome() {
		return f // it is not shared
	}
	if h.feeds[l] = f; !l.spans() {
		h.markDirty(f, causal.Dot{})
	}
	return f
}

// leave removes a tail, and its feed if it has no other follower.
func (h *hub) leave(t *tail) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f := t.feed
	if i := slices.Index(f.tails, t); i >= 0 {
		f.tails = slices.Delete(f.tails, i, i+1)
	}
	t.w.ready = slices.DeleteFunc(t.w.ready, func(r *tail) bool { return r == t })
	if f.list.isHome() {
		h.homes.set(f, f.authors, false)
	} else if len(f.tails) == 0 && h.feeds[f.list] == f {
		delete(h.feeds, f.list)
	}
}

// next returns a waiter's next tail that has new entries, and a delivery of them.
func (h *hub) next(w *waiter, limit int) (*tail, delivery) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(w.ready) == 0 {
		return nil, delivery{}
	}
	t := w.ready[0]
	w.ready = slices.Delete(w.ready, 0, 1)
	t.waiting = false
	return t, t.peek(limit)
}

func (h *hub) advance(t *tail, c delivery) {
	h.mu.Lock()
	defer h.mu.Unlock()
	t.advance(c)
}

// wakeAgain wakes the tail's waiter again, to retry a failed delivery.
func (h *hub) wakeAgain(t *tail) {
	h.mu.Lock()
	defer h.mu.Unlock()
	t.wake()
}

// markDirty queues a feed to be read. The caller holds h.mu.
func (h *hub) markDirty(f *feed, dot causal.Dot) {
	if f.wakes++; !dot.IsZero() {
		if f.need == nil {
			f.need = &store.Request{}
		}
		f.need.Record(store.Receipt{Partition: h.cfg.Ring.PartitionOf(f.list.Slot), Dot: dot})
	}
	if !f.queued {
		f.queued = true
		h.metrics.wakes.Inc()
		if !f.busy {
			h.dirty = append(h.dirty, f)
		}
	}
	signal(h.work)
}

// onTick retries failed reads and sends changed counts.
func (h *hub) onTick() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.dirty = append(h.dirty, h.failed...)
	h.failed = nil
	h.rescan, h.rescanLater = h.rescan || h.rescanLater, false
	h.flushCounts()
	if h.unseen != nil {
		h.broadcast(change{Kind: KindGap, missed: h.unseen})
		h.unseen = nil
	}
	if len(h.dirty) > 0 || h.rescan {
		signal(h.work)
	}
}

// readLists runs one worker, which reads dirty feeds.
func (h *hub) readLists(ctx context.Context) {
	for ctx.Err() == nil {
		h.mu.Lock()
		var f *feed
		if len(h.dirty) > 0 {
			f, h.dirty = h.dirty[0], h.dirty[1:]
			f.queued, f.busy = false, true
		}
		scan := f == nil && h.rescan
		h.rescan = h.rescan && !scan
		if more := len(h.dirty) > 0; more {
			signal(h.work)
		}
		h.mu.Unlock()
		switch {
		case f != nil:
			h.finish(f, h.read(ctx, f))
		case scan:
			h.scanPublic(ctx)
		default:
			select {
			case <-ctx.Done():
			case <-h.work:
			}
		}
	}
}

// readTime is the timeout for one read of a list.
const readTime = 5 * time.Second

// finish ends the read of a feed. The feed is read again if it became dirty meanwhile or, after an
// error, at the next tick.
func (h *hub) finish(f *feed, err error) {
	h.mu.Lock()
	defer h.mu.Unlock()
	f.busy = false
	switch {
	case err != nil:
		h.cfg.Logger.Debug("could not read a list for its streams; will retry", "list", f.list, "error", err)
		f.queued = true
		h.failed = append(h.failed, f)
	case f.queued:
		h.dirty = append(h.dirty, f)
		signal(h.work)
	}
}

// scanDepth returns the number of rows in which to look for new ones. Those from the other side of a split may be far down.
func (h *hub) scanDepth() int {
	if h.cfg.StableFor() < healTime {
		return social.MaxNotifications
	}
	return maxEntries
}

// read adds new entries of a list to its feed.
func (h *hub) read(ctx context.Context, f *feed) error {
	h.mu.Lock()
	seen, limit, wakes, need := f.now, h.scanDepth(), f.wakes, f.need
	current := h.feeds[f.list] == f
	h.mu.Unlock()
	if !current {
		return nil
	}
	if seen == nil {
		seen, limit = causal.NewVector(), 1
	}
	ctx, cancel := context.WithTimeout(ctx, readTime)
	defer cancel()
	if need != nil {
		ctx = store.WithRequest(ctx, need)
	}
	rows, now, err := h.cfg.Store.ScanUnseen(ctx, f.list.newest(limit), seen)
	if err != nil {
		return err
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if f.wakes == wakes {
		f.need = nil
	}
	if limit > 1 && len(rows) > 0 {
		f.append(entriesOf(rows), len(rows) >= maxEntries)
	}
	f.setVector(now)
	return nil
}
