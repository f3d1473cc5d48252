// Package cache provides a bounded cache of values that are computed from rows. It never serves a
// value older than an invalidation.
package cache

import (
	"context"
	"sync"

	"github.com/maypok86/otter/v2"
	"github.com/maypok86/otter/v2/stats"
	"github.com/zeebo/xxh3"

	"grapevine/services/social"
	"grapevine/store"
)

// Cache holds values by key. Put stores a value only if its shard had no Drop since
// before the value was read from the store, so a value that was read before a change is
// never cached after it. Cache is safe for concurrent use.
type Cache[V any] struct {
	values *otter.Cache[string, any] // holds entry[V]: each instantiation of otter adds about half a MiB to the binary
	counts *stats.Counter
	shards [256]shard

	subscriptions store.Subscriptions // may be nil
	families      []store.Family
}

// entry is a value with the version of its rows.
type entry[V any] struct {
	value   V
	slot    store.Slot
	version uint64
}

// evictions records only evictions from otter, which would count an outdated value as a hit.
type evictions struct{ *stats.Counter }

func (evictions) RecordHits(int)   {}
func (evictions) RecordMisses(int) {}

type shard struct {
	mu    sync.Mutex
	drops uint64
}

// New returns a cache that holds at most maxBytes, as measured by weigh. It fails only
// when maxBytes is out of range.
func New[V any](maxBytes uint64, weigh func(key string, v V) uint32) (*Cache[V], error) {
	counts := stats.NewCounter()
	values, err := otter.New(&otter.Options[string, any]{
		MaximumWeight: maxBytes,
		Weigher:       func(key string, v any) uint32 { return weigh(key, v.(*entry[V]).value) },
		StatsRecorder: evictions{counts},
		Executor:      func(fn func()) { fn() }, // start no background goroutines
	})
	return &Cache[V]{values: values, counts: counts}, err
}

// Subscribe lets a new cache hold values for slots that other nodes own. The cache's keys must be
// ids, and each value must be computed from rows of the given families in its key's slot.
// subscriptions may be nil.
func (c *Cache[V]) Subscribe(subscriptions store.Subscriptions, families ...store.Family) {
	c.subscriptions, c.families = subscriptions, families
}

// Subscribed reports whether the cache may be used for a slot that this node does not own.
func (c *Cache[V]) Subscribed(ctx context.Context, slot store.Slot) bool {
	return c.subscriptions != nil && c.subscriptions.Subscribed(ctx, slot)
}

// Track reports whether this node receives changes to the given families in a slot, because it is
// current there or subscribed to it, and returns their version. A value computed from these rows
// afterwards is valid as long as both results stay the same. subscriptions may be nil.
func Track(ctx context.Context, current func(context.Context, store.Slot) bool, subscriptions store.Subscriptions, slot store.Slot, families ...store.Family) (version uint64, tracked bool) {
	if current(ctx, slot) {
		return 0, true
	}
	if subscriptions == nil || !subscriptions.Subscribed(ctx, slot) {
		return 0, false
	}
	return subscriptions.Version(slot, families...), true
}

// Expect prepares for Subscribed, without waiting.
func (c *Cache[V]) Expect(ctx context.Context, slot store.Slot) {
	if c.subscriptions != nil {
		c.subscriptions.Expect(ctx, slot)
	}
}

func (c *Cache[V]) version(slot store.Slot) uint64 {
	if c.subscriptions == nil {
		return 0
	}
	return c.subscriptions.Version(slot, c.families...)
}

func (c *Cache[V]) slot(key string) store.Slot {
	if c.subscriptions == nil {
		return 0
	}
	slot, _ := social.SlotOf(key)
	return store.Slot(slot)
}

func (c *Cache[V]) shard(key string) *shard {
	return &c.shards[xxh3.HashString(key)%uint64(len(c.shards))]
}

// Get returns a key's value, if it is cached.
func (c *Cache[V]) Get(key string) (v V, ok bool) {
	held, _ := c.values.GetIfPresent(key)
	if e, ok := held.(*entry[V]); ok && e.version == c.version(e.slot) {
		c.counts.RecordHits(1)
		return e.value, true
	}
	c.counts.RecordMisses(1)
	return v, false
}

// Drops returns a number that changes with each Drop in a key's shard, and with the version of its
// rows. Call it before reading the store, and pass the result to Put.
func (c *Cache[V]) Drops(key string) uint64 {
	s, version := c.shard(key), c.version(c.slot(key))
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.drops + version
}

// Put caches a value, unless Drops has changed since it returned drops.
func (c *Cache[V]) Put(key string, v V, drops uint64) {
	s, e := c.shard(key), &entry[V]{value: v, slot: c.slot(key)}
	e.version = c.version(e.slot)
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.drops+e.version == drops {
		c.values.Set(key, e)
	}
}

// Drop removes a key's value, and prevents Put for values that are being read at the
// moment.
func (c *Cache[V]) Drop(key string) {
	s := c.shard(key)
	s.mu.Lock()
	defer s.mu.Unlock()
	s.drops++
	if _, held := c.values.GetEntryQuietly(key); held { // most keys are not cached, and this check is much cheaper
		c.values.Invalidate(key)
	}
}

// Stats holds a cache's statistics since it was created, and its current size.
type Stats struct {
	Hits      uint64 // lookups that found a value
	Misses    uint64 // lookups that did not
	Evictions uint64 // values removed to make room
	Entries   int    // values held now
	Bytes     uint64 // their total weight
}

// Measured is a cache of any value type that reports statistics.
type Measured interface {
	// Stats may be called at any time, and costs no more than a few lookups.
	Stats() Stats
}

// Stats implements Measured.
func (c *Cache[V]) Stats() Stats {
	s := c.counts.Snapshot()
	return Stats{
		Hits: s.Hits, Misses: s.Misses, Evictions: s.Evictions,
		Entries: c.values.EstimatedSize(), Bytes: c.values.WeightedSize(),
	}
}
