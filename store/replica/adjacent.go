package replica

import (
	"bytes"
	"fmt"
	"slices"

	"grapevine/crdt"
	"grapevine/store"
)

// minAdjacent is the number of rows from which one scan costs less than a lookup of each.
const minAdjacent = 8

// loadAdjacent reads rows of one slot and family with one scan, as when the end of a list is removed. It
// gives up once it has passed more rows than it was asked for, and leaves the rest unread.
func (eb *engineBatch) loadAdjacent(rows []*staged) error {
	if len(rows) < minAdjacent {
		return nil
	}
	group := store.Key{Slot: rows[0].key.Slot, Family: rows[0].key.Family}
	if slices.ContainsFunc(rows, func(r *staged) bool { return !r.unread || r.key.Slot != group.Slot || r.key.Family != group.Family }) {
		return nil
	}
	rows = slices.SortedFunc(slices.Values(rows), func(a, b *staged) int { return a.key.Compare(b.key) })
	prefix, spare := dataKey(group), len(rows)
	var failed error
	err := eb.snapshot.Scan(prefix, dataKey(rows[0].key), false, func(key, value []byte) bool {
		spare--
		for sort := key[len(prefix):]; len(rows) > 0 && rows[0].key.Sort <= string(sort); rows = rows[1:] {
			if rows[0].key.Sort != string(sort) {
				rows[0].unread = false // it is absent
				continue
			}
			row, _, err := crdt.ConsumeRow(bytes.Clone(value))
			if err != nil {
				failed = fmt.Errorf("row %v: %w", rows[0].key, err)
				return false
			}
			rows[0].loaded(row, len(key)+len(value))
			spare++
		}
		return len(rows) > 0 && spare > 0
	})
	if err != nil {
		return err
	}
	return failed
}
