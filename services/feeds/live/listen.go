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
	"grapevine/services/social"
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
	made    time.Time      // of such a post, if it is new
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
			in.add(notice{listOf(k), entry{ID: schema.Other(k), Dot: e.Dot}, schema.ReadersOf(row), madeAt(row, e.Dot)})
		case s.isLateDeletion(e, row):
			in.add(notice{list: changed, entry: entry{change: &change{Kind: KindGap, Post: k.Sort}}})
		case followed(k.Family):
			in.add(notice{list: listOf(k), entry: entry{Dot: e.Dot}})
		}
		if c, ok := changeOf(e, row); ok {
			in.add(notice{list: listOfChange(c.Kind), entry: entry{ID: c.Post, change: &c}})
		}
	}
}

// isNew reports whether a write has created a post, and not by an import.
func isNew(post crdt.Row, dot causal.Dot) bool {
	_, imported := post.Field(schema.FieldImported)
	return !imported && !schema.IsSet(post, schema.FieldRestoredBy) && slices.ContainsFunc(post.Births, func(b crdt.Birth) bool { return b.Dot == dot })
}

// madeAt returns the time of the post in an author's list, if a write has created it at about that time. One that was
// imported or fetched is older than its write.
func madeAt(listed store.Entry, dot causal.Dot) time.Time {
	at := social.TimeOf(schema.Other(listed.Key))
	if b, ok := listed.Row.First(); ok && b.Dot == dot && b.Time.Time().Sub(at) < overlap {
		return at
	}
	return time.Time{}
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
			h.missed(func(store.Partition) bool { return true }, time.Time{})
			h.broadcast(change{Kind: KindGap, missed: &missedChanges{isCertain: true}})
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
	case n.entry.change != nil:
		h.takeChange(*n.entry.change)
	default:
		h.markDirty(f, n.entry.Dot)
	}
}

// missed makes the feeds look for entries in partitions whose changes may not all have arrived. since, if not zero, is
// when that began. The caller holds h.mu.
func (h *hub) missed(in func(store.Partition) bool, since time.Time) {
	if f := h.feeds[public]; f != nil {
		f.expect(since)
	}
	h.rescan = true
	signal(h.work)
	h.homes.missed(since)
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
			h.compareTerms(terms, h.cfg.Store.Follow(ctx), silent)
		}
	}
}

// compareTerms looks for missed changes, and updates the last terms and the ticks without one.
func (h *hub) compareTerms(last, terms []uint64, silent []int) {
	h.mu.Lock()
	defer h.mu.Unlock()
	missed, longest := make([]bool, len(last)), 0
	for p, term := range terms {
		if silent[p]++; term == 0 {
			missed[p] = silent[p]%pollTicks == 0
			continue
		}
		if missed[p] = term != last[p]; missed[p] {
			h.noteMissed(store.Partition(p), silent[p] > pollTicks)
			longest = max(longest, silent[p])
		}
		last[p], silent[p] = term, 0
	}
	var since time.Time
	if longest > 0 {
		since = h.cfg.Now().Add(-time.Duration(longest+pollTicks) * tickInterval) // it takes a while to notice a failure
	}
	if slices.Contains(missed, true) {
		h.missed(func(p store.Partition) bool { return missed[p] }, since)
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
