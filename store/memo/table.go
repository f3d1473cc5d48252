package memo

import "strings"

// Table caches values that no change of a row invalidates, such as the results of a pure function.
// It is safe for concurrent use.
type Table[V any] struct {
	table *table
	size  func(V) int
}

// NewTable adds a table to a cache, which may be nil. name identifies it in metrics, and size
// estimates the memory of a value, in bytes.
func NewTable[V any](c *Cache, name string, size func(V) int) Table[V] {
	return Table[V]{c.newTable(name), size}
}

// Get returns a key's value, if it is cached.
func (t Table[V]) Get(key string) (v V, ok bool) {
	e, ok := t.table.get(key)
	if !ok {
		t.table.counts.RecordMisses(1)
		return v, false
	}
	t.table.counts.RecordHits(1)
	return e.value.(V), true
}

// Put caches a value.
func (t Table[V]) Put(key string, v V) { t.table.put(strings.Clone(key), v, t.size(v), version{}) }
