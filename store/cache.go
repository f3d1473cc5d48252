package store

import "context"

// Invalidator is called with the keys of changed rows. For a row that this node stores, that is before the
// write is acknowledged, so that caches serve no older value afterwards. For another, it is when the change
// arrives by a subscription. Calls may be concurrent. It must not block, nor keep the slice.
type Invalidator func(keys []Key)

// Subscriptions lets caches keep values made from rows that other nodes own. An owner pushes the changes of
// the rows that this node has read, and the Invalidator is called for them. A value is cached with the Version
// from before its rows were read, provided that Subscribed was true then.
type Subscriptions interface {
	// Subscribed reports whether a request may use the values of a slot whose Version still holds. They reflect
	// the session's writes, and what an owner had at most a second ago. It may wait for one round trip.
	Subscribed(ctx context.Context, slot Slot) bool
	// Expect begins what Subscribed would wait for, so that these waits overlap.
	Expect(ctx context.Context, slot Slot)
	// Version returns a number that changes whenever changes of some families in a slot may have been missed;
	// without families, of any. It is 0 exactly while this node serves the slot itself.
	Version(slot Slot, families ...Family) uint64
	// Prefetch prepares for reads that are about to follow, with one request to each owner. Each list is of
	// one slot, and is fetched only if its first read would have to ask another node.
	Prefetch(ctx context.Context, lists ...[]Read)
}

// ReadKind tells the methods of Rows apart.
type ReadKind uint8

// The kinds of reads.
const (
	ReadRow   ReadKind = iota // Get, of the row whose Sort is the Prefix
	ReadRange                 // Scan
	ReadCount                 // Count
)

// Read describes a read of any kind.
type Read struct {
	Kind ReadKind
	Range
}

// RowRead returns the read of one row.
func RowRead(k Key) Read {
	return Read{ReadRow, Range{Slot: k.Slot, Family: k.Family, Prefix: k.Sort, Limit: 1}}
}

// RangeRead returns the scan of a range.
func RangeRead(r Range) Read { return Read{ReadRange, r} }

// CountRead returns the count of a range.
func CountRead(r Range) Read { return Read{ReadCount, r} }
