package store

import "context"

// Invalidator is called with the keys of changed rows. For a row stored on this node, it is called
// before the write is acknowledged, so that caches serve no older value afterwards. For other rows,
// it is called when the change stream brings the change, possibly with only a prefix of the key. Calls may be concurrent. It must not block
// or retain the slice.
type Invalidator func(keys []Key)

// Prefetcher fills the row cache ahead of reads, so that those which do not depend on each other share a round trip.
// It does nothing for a request that may not use the cached rows of other nodes.
type Prefetcher interface {
	// Missing returns the indexes of the reads that would have to ask another node, ascending.
	Missing(ctx context.Context, reads ...Read) []int
	// Prefetch fetches the missing reads, with one request per source. It ignores failures, which the later reads meet.
	Prefetch(ctx context.Context, reads ...Read)
}

// Related returns the reads that usually follow that of a row. A source answers those in the row's slot with the same
// reply, and then the reads that are related to their rows.
type Related func(Entry) []Read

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
	// Expand matters only to a Prefetch of a range.
	Expand Expansion
}

// Expansion selects the entries of a range whose Related reads are fetched too. The zero value selects none.
type Expansion struct {
	Rows  int    // at most so many, from the first
	Floor string // the least key, without the range's prefix
}

// RowRead returns a Read that gets one row.
func RowRead(k Key) Read {
	return Read{Kind: ReadRow, Range: Range{Slot: k.Slot, Family: k.Family, Prefix: k.Sort, Limit: 1}}
}

// RangeRead returns a Read that scans a range.
func RangeRead(r Range) Read { return Read{Kind: ReadRange, Range: r} }

// ExpandedRead is like RangeRead, and expands all entries.
func ExpandedRead(r Range) Read { return Read{ReadRange, r, Expansion{Rows: r.Limit}} }

// CountRead returns a Read that counts the rows in a range.
func CountRead(r Range) Read { return Read{Kind: ReadCount, Range: r} }
