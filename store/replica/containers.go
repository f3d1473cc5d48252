package replica

import (
	"slices"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/store"
)

// A write can reach a disk that lacks the container of its rows, such as their bucket. If the container's own write is
// then lost, they would pass for orphans. So a write carries the births of its containers. See "Containers" in
// DESIGN.md.

// containersOf returns the containers of the rows that a delta puts, with nothing but the dots and times of their
// births.
func (eb *engineBatch) containersOf(d *delta) (containers []store.Entry, _ error) {
	for _, e := range d.rows {
		k, isContained := eb.ap.cfg.Container(e.Key)
		isThere := func(e store.Entry) bool { return e.Key == k }
		if !isContained || !e.Row.Exists() || slices.ContainsFunc(containers, isThere) ||
			slices.ContainsFunc(d.rows, isThere) {
			continue
		}
		r, err := eb.read(k)
		if err != nil {
			return nil, err
		}
		if r.row.Exists() {
			containers = append(containers, store.Entry{Key: k, Row: bareBirths(r.row)})
		}
	}
	return containers, nil
}

func bareBirths(row crdt.Row) (bare crdt.Row) {
	for _, b := range row.Births {
		bare.Births = append(bare.Births, crdt.Birth{Dot: b.Dot, Time: b.Time})
	}
	return bare
}

// isBare reports whether a row is as bareBirths returns it.
func isBare(row crdt.Row) bool {
	return row.Exists() && valueBytes(row)+len(row.Fields)+len(row.Removed) == 0
}

// mergeContainers adds the births of a delta's containers that this node has not seen. Usually there are none.
func (eb *engineBatch) mergeContainers(d *delta) error {
	seen := eb.context(d.partition)
	for _, e := range d.containers {
		if slices.ContainsFunc(e.Row.Births, func(b crdt.Birth) bool { return !seen.Contains(b.Dot) }) {
			if err := eb.merge(e.Key, seen, e.Row, causal.Nothing{}); err != nil {
				return err
			}
		}
	}
	return nil
}
