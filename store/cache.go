package store

import "context"

// Invalidator is called with the keys of changed rows. For a row stored on this node, it is called
// before the write is acknowledged, so that caches serve no older value afterwards. For other rows,
// it is called when a subscription delivers the change. Calls may be concurrent. It must not block
// or retain the slice.
type Invalidator func(keys []Key)

// Subscriptions lets caches hold values derived from rows that other nodes own. Owners push changes
// to the rows that this node has read, and the Invalidator is called for them. Cache a value with
// the Version obtained before its rows were read, and only if Subscribed was true at that point.
type Subscriptions interface {
	// Subscribed reports whether a request may use a slot's cached values whose Version is still
	// current. Such values reflect the session's writes and an owner's state at most a second ago.
	// It may wait for one round trip.
	Subscribed(ctx context.Context, slot Slot) bool
	// Expect starts the round trip that Subscribed would wait for, so that several waits overlap.
	Expect(ctx context.Context, slot Slot)
	// Version returns a number that changes whenever changes to the given families in a slot may
	// have been missed. No families means all families. It is 0 if and only if this node serves the
	// slot itself.
	Version(slot Slot, families ...Family) uint64
	// Prefetch prepares for upcoming reads with one request per owner. Each list belongs to one
	// slot, and is fetched only if its first read would have to query another node.
	Prefetch(ctx context.Context, lists ...[]Read)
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
