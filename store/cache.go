package store

import "context"

// Invalidator is called with the keys of changed rows. For a row stored on this node, it is called
// before the write is acknowledged, so that caches serve no older value afterwards. For other rows,
// it is called when the change stream brings the change, possibly with only a prefix of the key. Calls may be concurrent. It must not block
// or retain the slice.
type Invalidator func(keys []Key)

// Prefetcher fills the row cache ahead of reads.
type Prefetcher interface {
	// Prefetch prepares for upcoming reads with one request per owner. Each list belongs to one
	// slot, and is fetched only if its first read would have to query another node.
	Prefetch(ctx context.Context, lists ...[]Read)
}

// CacheStats holds a cache's statistics since it was created, and its current size.
type CacheStats struct {
	Hits      uint64 // lookups that found a value
	Misses    uint64 // lookups that did not
	Evictions uint64 // values removed to make room
	Entries   int    // values held now
	Bytes     uint64 // an estimate of their memory
}

// ReadKind identifies a read method of Rows.
type ReadKind uint8

// The kinds of reads.
const (
	ReadRow   ReadKind = iota // Get; Prefix is the row's Sort
	ReadRange                 // Scan
	ReadCount                 // Count
)

// Read describes a read of any kind.
type Read struct {
	Kind ReadKind
	Range
}

// RowRead returns a Read that gets one row.
func RowRead(k Key) Read {
	return Read{ReadRow, Range{Slot: k.Slot, Family: k.Family, Prefix: k.Sort, Limit: 1}}
}

// RangeRead returns a Read that scans a range.
func RangeRead(r Range) Read { return Read{ReadRange, r} }

// CountRead returns a Read that counts the rows in a range.
func CountRead(r Range) Read { return Read{ReadCount, r} }
