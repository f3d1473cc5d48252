package live

import (
	"context"
	"slices"
	"sync"
	"time"

	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

const (
	workers      = 4           // goroutines that read lists
	tickInterval = time.Second // between host checks and retries
)

// hub holds the feeds of a node and wakes their followers.
type hub struct {
	cfg     Config
	metrics *metrics

	mu          sync.Mutex
	feeds       map[list]*feed
	begun       uint64                // the end of the log when the hub last had no feeds
	dirty       []*feed               // to be read by this node
	failed      []*feed               // to be read again at the next tick
	unplaced    []*feed               // without a host
	counted     map[string]causal.Dot // posts whose counts changed, with the last write that changed them
	rescan      bool                  // public may have missed posts
	rescanLater bool                  // like rescan, but at the next tick
	peers       map[string]*peer
	avoid       map[string]time.Time // when nodes failed as hosts; kept for avoidTime
	sessions    map[string]*session  // by the node that follows lists here
	streams     int
	draining    bool

	accounts accounts

	work    chan struct{} // signals dirty feeds to a worker
	placing chan struct{} // signals feeds without a host
	first   chan struct{} // signals that there is a feed again
	drained chan struct{} // closed when the service drains
	running sync.WaitGroup
}

func newHub(cfg Config, m *metrics) *hub {
	return &hub{
		cfg: cfg, metrics: m,
		feeds: map[list]*feed{}, peers: map[string]*peer{}, avoid: map[string]time.Time{}, sessions: map[string]*session{},
		counted: map[string]causal.Dot{},
		work:    make(chan struct{}, workers), placing: make(chan struct{}, 1), first: make(chan struct{}, 1), drained: make(chan struct{}),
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
	h.running.Go(func() { h.followLog(ctx) })
	tick := time.NewTimer(untilTick())
	defer tick.Stop()
	for ctx.Err() == nil {
		select {
		case <-ctx.Done():
		case <-h.placing:
			h.placeNew(ctx)
		case <-tick.C:
			h.placeAll(ctx)
			h.onTick()
			h.expire()
			tick.Reset(untilTick())
		}
	}
	h.drain()
	h.running.Wait()
}

// untilTick returns the time until the next multiple of tickInterval, when an idle node also wakes
// for other work.
func untilTick() time.Duration { return hlc.UntilNext(time.Now(), tickInterval) }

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
	return h.joinLocked(l, w, tag, seen)
}

// joinFrom is join for another node. If the list is not followed yet, the feed starts
// from that node's vector, so that one read serves both.
func (h *hub) joinFrom(l list, w *waiter, tag uint64, seen *causal.Vector) (t *tail, resume bool) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if f := h.feed(l); len(f.tails) == 0 && f.now == nil {
		f.now = seen
	}
	return h.joinLocked(l, w, tag, seen)
}

func (h *hub) joinLocked(l list, w *waiter, tag uint64, seen *causal.Vector) (t *tail, resume bool) {
	f := h.feed(l)
	t = &tail{feed: f, w: w, tag: tag, pos: f.end, seen: f.now}
	f.tails = append(f.tails, t)
	if resume = seen != nil && f.now != seen; resume {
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
	if len(h.feeds) == 0 {
		h.begun = h.cfg.Store.Last() // before any list is read
		signal(h.first)
	}
	f = &feed{list: l, since: h.cfg.Now()}
	h.feeds[l] = f
	if !l.spans() {
		h.unplaced = append(h.unplaced, f)
		signal(h.placing)
		return f
	}
	for p := range h.cfg.Nodes.Partitions() {
		h.feed(postsOf(store.Partition(p))).pins++
	}
	return f
}

// leave removes a tail, and its feed if it has no other follower.
func (h *hub) leave(t *tail) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.leaveLocked(t)
}

func (h *hub) leaveLocked(t *tail) {
	f := t.feed
	if i := slices.Index(f.tails, t); i >= 0 {
		f.tails = slices.Delete(f.tails, i, i+1)
	}
	t.w.ready = slices.DeleteFunc(t.w.ready, func(r *tail) bool { return r == t })
	h.release(f)
}

func (h *hub) release(f *feed) {
	if len(f.tails) > 0 || f.pins > 0 || h.feeds[f.list] != f {
		return
	}
	delete(h.feeds, f.list)
	if p := h.peers[f.host]; p != nil {
		p.drop(f)
	}
	if !f.list.spans() {
		return
	}
	for l, part := range h.feeds {
		if l.isPosts() && part.pins > 0 {
			part.pins--
			h.release(part)
		}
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

// markDirty queues a feed to be read by this node. The caller holds h.mu.
func (h *hub) markDirty(f *feed, dot causal.Dot) {
	if f.wakes++; !dot.IsZero() {
		if f.need == nil {
			f.need = &store.Request{}
		}
		f.need.Record(store.Receipt{Partition: h.cfg.Nodes.PartitionOf(f.list.Slot), Dot: dot})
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

// read adds new entries of a list to its feed.
func (h *hub) read(ctx context.Context, f *feed) error {
	h.mu.Lock()
	seen, limit, wakes, need := f.now, maxEntries, f.wakes, f.need
	current := h.feeds[f.list] == f && f.host == ""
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
	if limit == maxEntries && len(rows) > 0 {
		f.append(entriesOf(rows), len(rows) == maxEntries)
	}
	f.setVector(now)
	return nil
}

// followLog wakes the feeds of this node as its change log grows. While there are none, it sleeps.
// It does not use logtail, whose durable cursor would retain and replay changes that no stream wants.
func (h *hub) followLog(ctx context.Context) {
	appended, stop := h.cfg.Store.Appended()
	defer stop()
	for after := uint64(0); ctx.Err() == nil; {
		h.mu.Lock()
		followed := len(h.feeds) > 0
		after = max(after, h.begun)
		h.mu.Unlock()
		if !followed {
			select {
			case <-ctx.Done():
			case <-h.first:
			}
			continue
		}
		changes, err := h.cfg.Store.Changes(ctx, after, logChunk)
		var again <-chan time.Time
		if err != nil && ctx.Err() == nil {
			h.cfg.Logger.Warn("streams cannot read the change log", "after", after, "error", err)
			again = time.After(logRetry)
		}
		if len(changes) == 0 {
			select {
			case <-ctx.Done():
			case <-appended:
			case <-again:
			}
			continue
		}
		if after > 0 && changes[0].Seq > after+1 {
			h.wakeAll() // the changes in between were dropped
		}
		after = changes[len(changes)-1].Seq
		h.handleChanges(ctx, changes)
	}
}

const (
	logChunk = 512         // maximum changes read at once
	logRetry = time.Second // after a failure
)

// handleChanges wakes the feeds affected by changes.
func (h *hub) handleChanges(ctx context.Context, changes []store.Change) {
	var posts []store.Key
	var dots []causal.Dot
	h.mu.Lock()
	for _, c := range changes {
		for _, k := range c.Keys {
			switch {
			case len(h.feeds) == 0:
			case k.Family == schema.FamilyPost && h.feeds[postsOf(c.Partition)] != nil:
				posts, dots = append(posts, k), append(dots, c.Dot)
			case followed(k.Family):
				if f := h.feeds[listOf(k)]; f != nil && f.host == "" {
					h.markDirty(f, c.Dot)
				}
			}
		}
	}
	h.mu.Unlock()
	if len(posts) > 0 {
		h.handleNewPosts(ctx, posts, dots)
	}
	for _, c := range changes {
		h.handlePostChanges(ctx, c)
	}
}

// wakeAll wakes all feeds after changes were missed.
func (h *hub) wakeAll() {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.rescan = true
	for _, f := range h.feeds {
		switch {
		case f.list.isPosts():
			h.markPostsLost(f)
		case !f.list.spans() && f.host == "":
			h.markDirty(f, causal.Dot{})
		}
	}
}
