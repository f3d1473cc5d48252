// Package rowcache caches the rows that requests have read, and keeps them up to date as they
// change. It tracks which key ranges it holds completely, so it can also answer scans, counts and
// reads of absent rows.
//
// The first read of a family in a slot also fetches the last key there. From then on, the cache
// stores all rows added after that key. IDs sort by time, so an author's new posts and their likes
// are cached before they are first requested.
//
// The caller must apply every change to the rows, in order, each with an increasing position. If it
// cannot, it must use a new version for those rows, which invalidates the cached data.
package rowcache

import (
	"slices"
	"sync/atomic"

	"github.com/maypok86/otter/v2"
	"github.com/maypok86/otter/v2/stats"

	"grapevine/crdt"
	"grapevine/store"
)

// Cache is a size-limited row cache. It is safe for concurrent use. It copies the rows that it
// is given and those that it returns.
type Cache struct {
	groups *otter.Cache[uint32, weighed]
	counts *stats.Counter
	full   atomic.Bool
}

// weighed is a group with its size at some moment.
type weighed struct {
	*group
	bytes uint32
}

// New returns a cache of about maxBytes.
func New(maxBytes uint64) (c *Cache, err error) {
	c = &Cache{counts: stats.NewCounter()}
	c.groups, err = otter.New(&otter.Options[uint32, weighed]{
		MaximumWeight: maxBytes,
		Weigher:       func(_ uint32, w weighed) uint32 { return w.bytes },
		Executor:      func(fn func()) { fn() }, // start no background goroutines
		OnAtomicDeletion: func(e otter.DeletionEvent[uint32, weighed]) {
			if e.WasEvicted() {
				c.counts.RecordEviction(e.Value.bytes)
				c.full.Store(true)
			}
		},
	})
	return c, err
}

// Full reports whether the cache has had to evict rows.
func (c *Cache) Full() bool { return c.full.Load() }

func keyOf(slot store.Slot, family store.Family) uint32 { return uint32(family)<<16 | uint32(slot) }

// Stats counts reads. Its entries are row groups.
func (c *Cache) Stats() store.CacheStats {
	s := c.counts.Snapshot()
	return store.CacheStats{Hits: s.Hits, Misses: s.Misses, Evictions: s.Evictions, Entries: c.groups.EstimatedSize(), Bytes: c.groups.WeightedSize()}
}

// Answer is the answer to a read. Only the field for the read's kind is set.
type Answer struct {
	Row     crdt.Row
	Entries []store.Entry
	Count   int
}

// Answer answers a read, if the cache can. It counts a hit; Begin counts a miss.
func (c *Cache) Answer(read store.Read, version uint64) (a Answer, ok bool) {
	g, ok := c.groups.GetIfPresent(keyOf(read.Slot, read.Family))
	if !ok || g.version != version {
		return a, false
	}
	if a, ok = g.answer(read); ok {
		c.counts.RecordHits(1)
	}
	return a, ok
}

func (g *group) answer(read store.Read) (a Answer, ok bool) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.unread = 0
	if read.Kind == store.ReadRow {
		a.Row, ok = g.get(read.Prefix)
		return a, ok
	}
	from, to, ok := g.scan(read.Range)
	if a.Count = to - from; ok && read.Kind == store.ReadRange {
		if a.Entries = g.rows.entries(read.Range, from, to); read.Reverse {
			slices.Reverse(a.Entries)
		}
	}
	return a, ok
}

// Result is the result of a read from the store.
type Result struct {
	// Entries are the existing rows, in the order of the read. They are omitted for a large count.
	Entries []store.Entry
	Count   int
	// Last is the greatest sort key of the family in the slot, "" if there is none. It is set if HasLast.
	Last    string
	HasLast bool
}

// Answer returns the answer to the read.
func (r Result) Answer() Answer {
	a := Answer{Entries: r.Entries, Count: r.Count}
	if len(r.Entries) > 0 {
		a.Row = r.Entries[0].Row
	}
	return a
}

// Fill is a read from the store whose result is to be cached.
type Fill struct {
	// WantsLast means that the result should include the last key.
	WantsLast bool

	cache *Cache
	group *group
	read  store.Read
}

// Begin must be called before the store is read.
func (c *Cache) Begin(read store.Read, version uint64) Fill {
	c.counts.RecordMisses(1)
	g, _ := c.groups.Compute(keyOf(read.Slot, read.Family), func(old weighed, found bool) (weighed, otter.ComputeOp) {
		if found && old.version == version {
			return old, otter.CancelOp
		}
		return weighed{&group{version: version}, groupBytes}, otter.WriteOp
	})
	g.mu.Lock()
	defer g.mu.Unlock()
	return Fill{WantsLast: !g.hasLast, cache: c, group: g.group, read: read}
}

// End caches a result that reflects all changes up to a position, unless a later change has
// arrived.
func (f Fill) End(result Result, position uint64) {
	g := f.group
	g.mu.Lock()
	if g.changed <= position {
		g.addResult(f.read, result)
	}
	f.cache.unlock(keyOf(f.read.Slot, f.read.Family), g)
}

// Apply applies a change. row returns the new state, and is called only if needed.
func (c *Cache) Apply(k store.Key, row func() crdt.Row, version, position uint64) {
	key := keyOf(k.Slot, k.Family)
	held, ok := c.groups.GetEntryQuietly(key)
	if !ok || held.Value.version != version {
		return
	}
	g := held.Value.group
	g.mu.Lock()
	g.changed = position
	if g.unread++; g.unread > maxUnread || row == nil {
		g.content = content{}
		g.mu.Unlock()
		c.groups.Invalidate(key)
		return
	}
	g.change(k, row)
	c.unlock(key, g)
}

// Drop is Apply for a change whose rows are not known. It forgets the key's family in its slot.
func (c *Cache) Drop(k store.Key, version, position uint64) { c.Apply(k, nil, version, position) }

// unlock ends a modification of a group. If the group's size has changed by an eighth, it updates
// the group's weight in the cache.
func (c *Cache) unlock(key uint32, g *group) {
	if g.overgrown() {
		g.content = content{}
	}
	size := g.size()
	reweigh := max(size-g.weighed, g.weighed-size) > size/8
	if reweigh {
		g.weighed = size
	}
	g.mu.Unlock()
	if reweigh {
		c.groups.ComputeIfPresent(key, func(old weighed) (weighed, otter.ComputeOp) {
			if old.group != g { // it was evicted, and may have missed changes since
				return old, otter.CancelOp
			}
			return weighed{g, uint32(size)}, otter.WriteOp
		})
	}
}
