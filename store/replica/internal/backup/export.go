// Package backup reads partitions for a backup, and writes the rows of a backup into a cluster.
//
// Export runs on the node that has the partition. Restore runs on any node and sends each
// partition's rows to one owner, where Coordinate commits them in Steps. The file format is in
// store/archive.
package backup

import (
	"context"
	"errors"
	"fmt"

	"grapevine/crdt/causal"
	"grapevine/store"
	"grapevine/store/ring"
)

// Source is the part of the store that Export uses.
type Source interface {
	// Ring returns the current placement, or nil before this node has joined.
	Ring() *ring.Ring
	// Serves reports whether this node owns a partition and has caught up with it.
	Serves(store.Partition) bool
	// FetchQuorum fetches the writes of a majority of the owners, or returns store.ErrUnavailable.
	FetchQuorum(context.Context, store.Partition) error
	// Vector returns a copy of the dots that are applied in a partition.
	Vector(store.Partition) *causal.Vector
	// Rows calls visit for the visible rows of a partition in key order, from one snapshot.
	Rows(p store.Partition, visit func(store.Entry) error) error
}

// Export reads a point-in-time snapshot of a partition. It calls begin with the vector of the
// writes included, then row for each visible row in key order. The engine keeps the snapshot until
// Export returns, so a slow consumer costs disk space.
//
// An owner first fetches the writes of a majority of the owners, if a majority can be reached. The
// export then includes every write that was acknowledged with two of three copies before the call.
// A node that is not an owner, or has not caught up, returns an error that wraps
// store.ErrUnavailable, unless asIs is set, in which case it exports whatever it has.
func Export(ctx context.Context, s Source, p store.Partition, asIs bool, begin func(*causal.Vector) error, row func(store.Entry) error) error {
	place := s.Ring()
	switch {
	case place == nil:
		return store.ErrUnavailable
	case int(p) >= place.Partitions():
		return fmt.Errorf("replica: partition %d: %w", p, store.ErrNotFound)
	case !asIs && !s.Serves(p):
		return fmt.Errorf("replica: partition %d: %w: this node does not own it or has not caught up", p, store.ErrUnavailable)
	case !asIs:
		if err := s.FetchQuorum(ctx, p); err != nil && !errors.Is(err, store.ErrUnavailable) {
			return err
		}
	}
	if err := begin(s.Vector(p)); err != nil {
		return err
	}
	return s.Rows(p, row)
}
