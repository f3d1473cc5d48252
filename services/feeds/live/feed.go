package live

import (
	"slices"
	"sync/atomic"
	"time"

	"grapevine/crdt/causal"
	"grapevine/store"
)

// maxEntries is the maximum number of entries that a feed holds, and that one read of a list
// returns. A follower that is further behind gets a gap event.
const maxEntries = 200

// feed is a list that is followed on this node. It is read once for all its followers.
// The hub's mutex guards it.
type feed struct {
	list    list
	tails   []*tail
	since   time.Time // when it began
	oldest  time.Time // for home and public: of the posts that have arrived or were missed, and are not known to be sent
	authors []string  // that a home timeline follows

	// ring holds the newest entries in order of arrival, and end is the position after
	// the last.
	ring []entry
	end  uint64
	// now is the vector of the writes that the replica had applied when the list was last read. It
	// is never modified in place. Nil means that the list has not been read, or has no vector.
	now *causal.Vector

	known  chan struct{}  // when not nil, closed once now is known
	queued bool           // to be read
	busy   bool           // being read; concurrent reads could skip each other's entries
	wakes  uint64         // number of wake-ups
	need   *store.Request // writes that the next read must include
}

// ready reports whether new entries can be distinguished from existing ones.
func (f *feed) ready() bool { return f.now != nil || f.list.isHome() || f.list.spans() }

// append adds new entries, oldest first. lost means that others may be missing.
func (f *feed) append(added []entry, lost bool) {
	if lost {
		f.ring, f.end = nil, f.end+1 // a position that no tail can have reached
	}
	f.ring = append(f.ring, added...)
	f.end += uint64(len(added))
	if extra := len(f.ring) - maxEntries; extra > 0 {
		f.ring = slices.Clone(f.ring[extra:])
	}
	for _, t := range f.tails {
		t.wake()
	}
}

// expect records that there may be new posts from a time on. The zero time means none.
func (f *feed) expect(from time.Time) {
	if !from.IsZero() && (f.oldest.IsZero() || from.Before(f.oldest)) {
		f.oldest = from
	}
}

// setVector records the vector of a read.
func (f *feed) setVector(now *causal.Vector) {
	first := f.now == nil
	if f.now = now; !first {
		return
	}
	if f.known != nil {
		close(f.known)
	}
	for _, t := range f.tails {
		if t.seen == nil {
			t.seen, t.pos = now, f.end
		}
		t.wake()
	}
}

// has reports whether an entry is among the newest.
func (f *feed) has(id string) bool {
	return slices.ContainsFunc(f.ring, func(e entry) bool { return e.ID == id })
}

// waiter is woken for new entries. It belongs to a stream.
type waiter struct {
	woken   chan struct{} // capacity 1
	ready   []*tail
	recheck atomic.Bool // the stream's token must be checked again
}

func newWaiter() *waiter { return &waiter{woken: make(chan struct{}, 1)} }

// tail is a waiter's position in a feed. The hub's mutex guards it.
type tail struct {
	feed *feed
	w    *waiter
	// tag identifies the tail to its waiter.
	tag uint64
	// pos is the feed position up to which everything was taken.
	pos uint64
	// seen is the vector of what the waiter has received of the list, nil until the feed
	// is ready. It is never modified in place.
	seen *causal.Vector
	// backlog holds entries from before the tail joined, and backlogSeen is the vector of what has
	// been seen once they are taken.
	backlog     []entry
	backlogSeen *causal.Vector
	missed      bool // the backlog is incomplete
	held        bool // the backlog is being read
	waiting     bool // in w.ready
}

func (t *tail) wake() {
	if t.held {
		return
	}
	if !t.waiting {
		t.waiting = true
		t.w.ready = append(t.w.ready, t)
	}
	signal(t.w.woken)
}

// delivery is a batch of entries for a waiter, with the state of the tail after it.
type delivery struct {
	entries []entry
	gap     bool // entries before these were left out
	lost    bool // the feed has left them out, rather than the backlog
	more    bool
	next    tail
}

// peek returns up to limit entries that are new to the waiter. They count as delivered once advance
// is called.
func (t *tail) peek(limit int) delivery {
	c := delivery{next: *t, gap: t.missed}
	c.next.missed = false
	if len(t.backlog) > 0 || t.backlogSeen != nil {
		n := min(limit, len(t.backlog))
		c.entries, c.next.backlog = t.backlog[:n], t.backlog[n:]
		if c.more = true; n == len(t.backlog) {
			c.next.seen, c.next.backlogSeen, c.next.backlog = union(t.seen, t.backlogSeen), nil, nil
		}
		return c
	}
	f := t.feed
	first := f.end - uint64(len(f.ring))
	if c.next.pos < first {
		c.gap, c.lost, c.next.pos = true, true, first
	}
	for ; c.next.pos < f.end && len(c.entries) < limit; c.next.pos++ {
		e := f.ring[c.next.pos-first]
		if e.Dot.IsZero() || t.seen == nil || !t.seen.Contains(e.Dot) {
			c.entries = append(c.entries, e)
		}
	}
	if c.more = c.next.pos < f.end; !c.more {
		c.next.seen = union(t.seen, f.now)
	}
	return c
}

// advance moves the tail past a delivery.
func (t *tail) advance(c delivery) {
	t.pos, t.backlog, t.backlogSeen, t.missed = c.next.pos, c.next.backlog, c.next.backlogSeen, c.next.missed
	if c.next.seen != nil { // the feed may have become ready since
		t.seen = c.next.seen
	}
	if c.more {
		t.wake()
	}
	t.feed.trim()
}

// trim drops the entries if all tails have taken them. Public keeps them, to detect
// duplicates.
func (f *feed) trim() {
	taken := func(t *tail) bool { return t.pos == f.end }
	if f.list != public && len(f.ring) > 0 && !slices.ContainsFunc(f.tails, func(t *tail) bool { return !taken(t) }) {
		f.ring = nil
	}
}

// union returns the union of two vectors. It returns one of them if that suffices.
func union(a, b *causal.Vector) *causal.Vector {
	switch {
	case a == nil || b != nil && b.Covers(a):
		return b
	case b == nil:
		return a
	}
	u := a.Clone()
	u.Merge(b)
	return u
}
