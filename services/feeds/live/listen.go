package live

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

const (
	// maxNotices is the maximum number of notices that wait for the hub. After more, all lists are read again.
	maxNotices = 16 << 10
	// pollTicks is the number of ticks between two reads of the lists in a partition whose changes do not arrive.
	pollTicks = 3
)

// notice is what the change stream says about one list: public and changed get an entry, and any other
// list only the dot of a write to it.
type notice struct {
	list    list
	entry   entry
	readers schema.Readers // for an author's posts
}

// inbox passes notices from the store, which must not wait, to the hub.
type inbox struct {
	open  atomic.Bool // somebody is following lists
	woken chan struct{}

	mu      sync.Mutex
	notices []notice
	dropped bool
}

func (in *inbox) add(n notice) {
	in.mu.Lock()
	defer in.mu.Unlock()
	if in.dropped = in.dropped || len(in.notices) == maxNotices; !in.dropped {
		in.notices = append(in.notices, n)
	}
	signal(in.woken)
}

func (in *inbox) take() (notices []notice, dropped bool) {
	in.mu.Lock()
	defer in.mu.Unlock()
	notices, dropped = in.notices, in.dropped
	in.notices, in.dropped = nil, false
	return notices, dropped
}

// Listen is a store.Listener. It must get the change stream.
func (s *Service) Listen(e store.Event) {
	in := &s.hub.inbox
	if !in.open.Load() {
		return
	}
	for _, row := range e.Rows {
		switch k := row.Key; {
		case k.Family == schema.FamilyPost && isNew(row.Row, e.Dot):
			in.add(notice{list: public, entry: entry{ID: k.Sort}})
		case k.Family == schema.FamilyAuthorPost:
			in.add(notice{listOf(k), entry{ID: schema.Other(k), Dot: e.Dot}, schema.ReadersOf(row)})
		case followed(k.Family):
			in.add(notice{list: listOf(k), entry: entry{Dot: e.Dot}})
		}
		if c, ok := changeOf(e, row); ok {
			in.add(notice{list: changed, entry: entry{ID: c.Post, change: &c}})
		}
	}
}

// isNew reports whether a write has created a post, and not by an import.
func isNew(post crdt.Row, dot causal.Dot) bool {
	_, imported := post.Field(schema.FieldImported)
	return !imported && !schema.IsSet(post, schema.FieldRestoredBy) && slices.ContainsFunc(post.Births, func(b crdt.Birth) bool { return b.Dot == dot })
}

// takeNotices passes notices to their feeds until ctx ends.
func (h *hub) takeNotices(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-h.inbox.woken:
		}
		notices, dropped := h.inbox.take()
		h.mu.Lock()
		for _, n := range notices {
			h.take(n)
		}
		if dropped {
			h.missed(func(store.Partition) bool { return true })
		}
		h.mu.Unlock()
	}
}

// take passes a notice to its feeds. The caller holds h.mu.
func (h *hub) take(n notice) {
	if n.list.Family == schema.FamilyAuthorPost {
		h.homes.add(n)
	}
	switch f := h.feeds[n.list]; {
	case f == nil:
	case n.list == public:
		h.publish([]entry{n.entry}, false)
	case n.list == changed:
		h.takeChange(*n.entry.change)
	default:
		h.markDirty(f, n.entry.Dot)
	}
}

// missed makes the feeds look for entries in partitions whose changes may not all have arrived. The caller
// holds h.mu.
func (h *hub) missed(in func(store.Partition) bool) {
	h.rescan = true
	signal(h.work)
	h.homes.missed()
	for l, f := range h.feeds {
		if !l.spans() && in(h.cfg.Ring.PartitionOf(l.Slot)) {
			h.markDirty(f, causal.Dot{})
		}
	}
}

// follow keeps the change stream flowing for as long as anybody follows lists, until ctx ends.
func (h *hub) follow(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-h.first:
		}
		h.mu.Lock()
		flowing := h.flowing
		h.mu.Unlock()
		terms := h.cfg.Store.Follow(ctx)
		close(flowing)
		silent := make([]int, len(terms)) // the ticks for which each partition has had no term
		for h.awaitTick(ctx) {
			missed := make([]bool, len(terms))
			for p, term := range h.cfg.Store.Follow(ctx) {
				if silent[p]++; term != 0 {
					missed[p], terms[p], silent[p] = term != terms[p], term, 0
				} else {
					missed[p] = silent[p]%pollTicks == 0
				}
			}
			h.mu.Lock()
			if slices.Contains(missed, true) {
				h.missed(func(p store.Partition) bool { return missed[p] })
			}
			h.mu.Unlock()
		}
	}
}

// awaitTick waits for the next tick, and reports whether anybody still follows lists.
func (h *hub) awaitTick(ctx context.Context) bool {
	if pause(ctx, untilTick()) != nil {
		return false
	}
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.streams == 0 {
		h.flowing = nil
		h.inbox.open.Store(false)
	}
	return h.flowing != nil
}

// awaitFlow waits until the change stream is being followed. A list that is read afterwards misses no change.
// The caller has a stream.
func (h *hub) awaitFlow(ctx context.Context) error {
	h.mu.Lock()
	if h.flowing == nil {
		h.flowing = make(chan struct{})
		h.inbox.open.Store(true)
		signal(h.first)
	}
	flowing := h.flowing
	h.mu.Unlock()
	select {
	case <-flowing:
		return nil
	case <-ctx.Done():
		return ctx.Err()
	}
}

// untilTick returns the time until the next multiple of tickInterval, when an idle node also wakes
// for other work.
func untilTick() time.Duration { return hlc.UntilNext(time.Now(), tickInterval) }
