package backup

import (
	"context"
	"fmt"

	"golang.org/x/sync/errgroup"

	"grapevine/store"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/ring"
)

// maxRestore is the maximum size, in bytes, of the rows restored under one dot, unless a single row
// is larger.
const maxRestore = 64 << 10

// maxRequests is the maximum number of concurrent requests per call of Restore.
const maxRequests = 16

// Cluster is the part of the store that Restore uses.
type Cluster interface {
	// Ring returns the current placement, or nil before this node has joined.
	Ring() *ring.Ring
	// Forward calls Coordinate on an owner of the request's partition. All nodes must choose the
	// same owner while it is alive. If it is lost before it answers, Forward fails.
	Forward(context.Context, Request) (Reply, error)
}

// Request asks an owner to restore rows of a backup. Each element of Rows is a key
// and a row.
type Request struct {
	Partition  store.Partition `cbor:"1,keyasint"`
	Rows       [][]byte        `cbor:"2,keyasint"`
	Durability int             `cbor:"3,keyasint,omitempty"`
}

// Reply is the result of a Request.
type Reply struct {
	Restored int  `cbor:"1,keyasint"` // rows that did not exist before
	Copies   int  `cbor:"2,keyasint"` // the minimum over the rows; 0 if there are none
	TooFew   bool `cbor:"3,keyasint"` // store.ErrDurability
}

// Restore writes rows of a backup, from this or any other cluster, and returns how many
// did not exist before. Each birth of a row is created again with its fields and its
// time, but under a dot of this cluster. A counter becomes a single cell. A row that
// exists already is not changed, unless it came from the same backup and lacks a birth,
// so Restore may be repeated.
//
// Restore needs a majority of the owners of each row. If it is repeated after the loss of
// a node that alone had restored something, that is restored twice: such a restore must
// start again with an empty cluster.
//
// Restored rows are not writes of the context's session. The durability is that of the
// context's Request, and copies is the minimum over all rows.
func Restore(ctx context.Context, c Cluster, rows []store.Entry) (restored, copies int, err error) {
	place := c.Ring()
	if place == nil {
		return 0, 0, store.ErrUnavailable
	}
	durability := store.Default
	if r := store.RequestOf(ctx); r != nil {
		durability = r.Durability
	}
	pieces, err := split(place, rows, durability)
	if err != nil {
		return 0, 0, err
	}
	replies := make([]Reply, len(pieces))
	group, ctx := errgroup.WithContext(ctx)
	group.SetLimit(maxRequests)
	for i, piece := range pieces {
		group.Go(func() (err error) {
			replies[i], err = c.Forward(ctx, piece)
			return err
		})
	}
	err = group.Wait()
	for _, reply := range replies {
		restored += reply.Restored
		if reply.Copies > 0 && (copies == 0 || reply.Copies < copies) {
			copies = reply.Copies
		}
		if reply.TooFew && err == nil {
			err = store.ErrDurability
		}
	}
	return restored, copies, err
}

// split divides rows into requests for one partition each.
func split(place *ring.Ring, rows []store.Entry, durability int) ([]Request, error) {
	var out []Request
	sizes := map[store.Partition]int{} // of the open request of each partition
	open := map[store.Partition]int{}  // its index in out
	for _, e := range rows {
		if len(e.Key.Sort) > store.MaxSort || !e.Row.Exists() {
			return nil, fmt.Errorf("replica: %v is not a valid backup row", e.Key)
		}
		p := place.PartitionOf(e.Key.Slot)
		encoded := e.Row.Append(wire.AppendKey(nil, e.Key))
		at, ok := open[p]
		if !ok || sizes[p]+len(encoded) > maxRestore {
			at = len(out)
			out = append(out, Request{Partition: p, Durability: durability})
			open[p], sizes[p] = at, 0
		}
		out[at].Rows = append(out[at].Rows, encoded)
		sizes[p] += len(encoded)
	}
	return out, nil
}
