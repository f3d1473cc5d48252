package backup

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"grapevine/crdt"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
	"grapevine/store/ring"
)

// Owner is the part of the store that Coordinate uses.
type Owner interface {
	// Ring returns the current placement.
	Ring() *ring.Ring
	// Prepare waits until this node may coordinate writes to a partition and has fetched the writes
	// of a majority of its owners.
	Prepare(context.Context, store.Partition) error
	// Commit writes the changes of a Step under one new dot, and waits for its copies. It returns
	// the number of changed rows and of copies, also with store.ErrDurability.
	Commit(ctx context.Context, p store.Partition, step Step, size, durability int) (rows, copies int, err error)
}

// Coordinate restores the rows of a request on an owner of their partition.
func Coordinate(ctx context.Context, o Owner, request Request) (reply Reply, err error) {
	if int(request.Partition) >= o.Ring().Partitions() {
		return reply, wire.ErrMalformed
	}
	// Rows that were restored through another owner must be visible here. Otherwise they
	// would get a second birth.
	if err := o.Prepare(ctx, request.Partition); err != nil {
		return reply, err
	}
	rows, size, err := decode(o.Ring(), request)
	if err != nil {
		return reply, err
	}
	for step := (Step{rows: rows}); len(step.rows) > 0; step = step.next() {
		changed, copies, err := o.Commit(ctx, request.Partition, step, size, request.Durability)
		if errors.Is(err, store.ErrDurability) {
			reply.TooFew = true
		} else if err != nil {
			return reply, err
		}
		if changed > 0 && (reply.Copies == 0 || copies < reply.Copies) {
			reply.Copies = copies
		}
		if step.birth == 0 {
			reply.Restored = changed
		}
	}
	return reply, nil
}

// decode returns the rows of a request, and their estimated size in the engine.
func decode(place *ring.Ring, request Request) (rows []store.Entry, size int, err error) {
	seen := map[store.Key]bool{}
	for _, b := range request.Rows {
		k, rest, err := wire.ConsumeKey(b)
		if err != nil || place.PartitionOf(k.Slot) != request.Partition || seen[k] {
			return nil, 0, wire.ErrMalformed
		}
		row, rest, err := crdt.ConsumeRow(rest)
		if err != nil || len(rest) > 0 || !row.Exists() {
			return nil, 0, wire.ErrMalformed
		}
		slices.SortFunc(row.Births, compareBirths)
		seen[k] = true
		rows = append(rows, store.Entry{Key: k, Row: row})
		size += len(b) + wire.RowOverhead
	}
	return rows, size, nil
}

// compareBirths orders births by time, then by dot. They get their new dots in this order, so ties
// between equal times are broken as before.
func compareBirths(a, b crdt.Birth) int {
	if c := cmp.Compare(a.Time, b.Time); c != 0 {
		return c
	}
	return a.Dot.Compare(b.Dot)
}
