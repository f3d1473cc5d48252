package store

import (
	"context"

	"grapevine/crdt"
	"grapevine/crdt/causal"
)

// Copies gives consumers of the change log access to this node's own copies of partitions.
type Copies interface {
	// Copy returns the writes of a partition that were applied locally, and a number that
	// identifies the local copy. The number changes after the copy was absent or out of date. ok is
	// false while the node does not own the partition or has not caught up with it.
	Copy(p Partition) (applied *causal.Vector, number int, ok bool)
	// View calls fn with a snapshot of this node's state, which is valid until fn returns. When
	// View returns, Copy includes every write that fn could see.
	View(ctx context.Context, fn func(View) error) error
	// CatchUp fetches missing writes from the other reachable owners of the partitions, as many as
	// arrive before ctx ends.
	CatchUp(ctx context.Context, ps []Partition)
}

// View is a snapshot of a node's rows and change log.
type View interface {
	// Get returns a row, or the zero Row if there is none.
	Get(k Key) (crdt.Row, error)
	// Scan returns the visible rows of a range.
	Scan(r Range) ([]Entry, error)
	// Rows calls visit with the visible rows of the selected families in a partition, in key order,
	// until visit returns false. If after is not zero, it starts after that key.
	Rows(p Partition, after Key, families func(Family) bool, visit func(Entry) bool) error
	// Changes calls visit with the retained changes after a position, until visit returns false.
	Changes(after uint64, visit func(Change) bool) error
	// ChangesBack calls visit with the retained changes, newest first, until visit returns false.
	ChangesBack(visit func(Change) bool) error
}
