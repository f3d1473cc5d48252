package store

import (
	"context"

	"grapevine/crdt/causal"
)

// Publication is what the change stream tells every node about a changed row.
type Publication uint8

const (
	Unpublished Publication = iota // nothing
	Announced                      // a prefix of its key, which invalidates cached rows
	Published                      // its key and its new state
)

// Event is a write in the change stream, in any partition of the cluster.
type Event struct {
	Partition Partition
	// Dot is zero for rows that did not arrive with their write, as in a snapshot. Such an event
	// may repeat an earlier one.
	Dot causal.Dot
	// Rows are the changed rows, each in its current state. Those that are only announced have the
	// announced key and a zero Row.
	Rows []Entry
}

// Listener is called with the events of the partitions that this node stores or subscribes to, after
// the caches have them. Calls for different partitions may be concurrent. It must not block, or
// retain the rows.
type Listener func(Event)

// Follower keeps the change stream flowing for listeners, which make no requests that would.
type Follower interface {
	// Follow subscribes to all partitions, and returns a term for each. While a term stays the same,
	// listeners get every event of the partition, at most a few seconds late. 0 means that they
	// may get none. It must be called about once a second, and may wait for one round trip.
	Follow(ctx context.Context) (terms []uint64)
}
