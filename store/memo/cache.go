// Package memo caches values that are computed from rows, and keeps them valid without help from
// the code that computes them.
//
// A Memo maps an ID to a value. While a value is computed, the store reports each read (Observe),
// from which the memo learns the families that its values depend on. A change to a row of such a
// family increments a counter for the row's ID. A cached value is served only while that counter is
// unchanged, and while the store vouches for the ID's slot: to this request, with its session and
// consistency, and with no change missed in between.
//
// A Table holds values that depend on no rows. All memos and tables of a node share one Cache, and
// so one size limit.
package memo

import (
	"context"
	"math/bits"
	"sync"
	"sync/atomic"

	"github.com/maypok86/otter/v2"
	"github.com/maypok86/otter/v2/stats"
	"github.com/zeebo/xxh3"

	"grapevine/store"
	"grapevine/store/fault"
)

const (
	maxTables = 64
	// IDs share 2^counterBits counters. A change to one ID also invalidates the few others with
	// the same counter.
	counterBits = 18
	// entryBytes estimates the memory of an entry besides its key and value.
	entryBytes = 160
)

// Versions is the part of the store that a Cache uses.
type Versions interface {
	// Versions returns a version for each slot, which changes whenever Cache.Invalidate may have
	// missed a change there. It is 0 if ctx's request must not use cached values of the slot. It may
	// wait for one round trip.
	Versions(ctx context.Context, slots []store.Slot) []uint64
}

// Config configures a Cache. All fields are required.
type Config struct {
	Store Versions
	// Bytes is the size limit.
	Bytes uint64
	// SlotOf returns the slot of an ID, and false for a string that is not an ID.
	SlotOf func(id string) (uint16, bool)
	// IDOf returns the ID that a row's key begins with.
	IDOf func(store.Key) string
}

// Cache holds the values of memos and tables. It is safe for concurrent use. A nil Cache holds
// nothing.
type Cache struct {
	cfg     Config
	entries *otter.Cache[key, entry]

	// byID and bySlot have, for each family, a bit for each memo that has read it: under the ID of a
	// value, or elsewhere in the ID's slot.
	byID, bySlot [1 << 8]atomic.Uint64
	counters     [1 << counterBits]atomic.Uint32

	mu     sync.Mutex
	tables []*table
}

type key struct {
	table *table
	id    string
}

type entry struct {
	value   any
	version version
	bytes   uint32
}

// version identifies the state of the rows that a value was computed from.
type version struct {
	slot    uint64 // from Versions; 0 is never current
	changes uint32
}

// NewCache returns an empty cache. Its Invalidate must be called for every change from then on.
func NewCache(cfg Config) (*Cache, error) {
	entries, err := otter.New(&otter.Options[key, entry]{
		MaximumWeight: cfg.Bytes,
		Weigher:       func(_ key, e entry) uint32 { return e.bytes },
		Executor:      func(fn func()) { fn() }, // start no background goroutines
		OnAtomicDeletion: func(e otter.DeletionEvent[key, entry]) {
			t := e.Key.table
			t.entries.Add(-1)
			t.bytes.Add(-int64(e.Value.bytes))
			if e.WasEvicted() {
				t.counts.RecordEviction(e.Value.bytes)
			}
		},
	})
	return &Cache{cfg: cfg, entries: entries}, err
}

// Invalidate is a store.Invalidator.
func (c *Cache) Invalidate(keys []store.Key) {
	for _, k := range keys {
		if memos := c.byID[k.Family].Load(); memos != 0 {
			c.increment(memos, xxh3.HashString(c.cfg.IDOf(k)))
		}
		c.increment(c.bySlot[k.Family].Load(), uint64(k.Slot))
	}
}

func (c *Cache) increment(memos, hash uint64) {
	for ; memos != 0 && !fault.IgnoreChanges.IsOn(); memos &= memos - 1 {
		c.counter(bits.TrailingZeros64(memos), hash).Add(1)
	}
}

func (c *Cache) counter(memo int, hash uint64) *atomic.Uint32 {
	return &c.counters[(hash*maxTables+uint64(memo))*0x9e3779b97f4a7c15>>(64-counterBits)] // Fibonacci hashing
}

// changes returns a number that increases with each change to the rows that a memo reads for an ID.
func (c *Cache) changes(memo int, id string, slot store.Slot) uint32 {
	return c.counter(memo, xxh3.HashString(id)).Load() + c.counter(memo, uint64(slot)).Load()
}

// Tracks reports whether ctx's request is served from caches in the slot of an ID. If not, the caller
// may prefer to read only the rows that it needs. c may be nil.
func (c *Cache) Tracks(ctx context.Context, id string) bool {
	if c == nil {
		return false
	}
	slot, ok := c.cfg.SlotOf(id)
	return ok && c.cfg.Store.Versions(ctx, []store.Slot{store.Slot(slot)})[0] != 0
}

// Stats returns the statistics of the memos and tables, by name.
func (c *Cache) Stats() map[string]store.CacheStats {
	c.mu.Lock()
	defer c.mu.Unlock()
	all := map[string]store.CacheStats{}
	for _, t := range c.tables {
		s := t.counts.Snapshot()
		all[t.name] = store.CacheStats{
			Hits: s.Hits, Misses: s.Misses, Evictions: s.Evictions,
			Entries: int(t.entries.Load()), Bytes: uint64(t.bytes.Load()),
		}
	}
	return all
}

// table is the part of a Cache that belongs to one Memo or Table.
type table struct {
	cache          *Cache // may be nil
	number         int
	name           string
	counts         *stats.Counter
	entries, bytes atomic.Int64
}

func (c *Cache) newTable(name string) *table {
	t := &table{cache: c, name: name, counts: stats.NewCounter()}
	if c == nil {
		return t
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if t.number = len(c.tables); t.number == maxTables {
		panic("memo: a cache has too many tables")
	}
	c.tables = append(c.tables, t)
	return t
}

func (t *table) get(id string) (entry, bool) {
	if t.cache == nil {
		return entry{}, false
	}
	return t.cache.entries.GetIfPresent(key{t, id})
}

func (t *table) put(id string, value any, bytes int, v version) {
	if t.cache == nil {
		return
	}
	e := entry{value, v, uint32(entryBytes + len(id) + bytes)}
	t.entries.Add(1)
	t.bytes.Add(int64(e.bytes))
	t.cache.entries.Set(key{t, id}, e)
}
