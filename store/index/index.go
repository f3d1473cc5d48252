// Package index defines secondary indexes and maintained counts. Their rows are a function of other rows in the same
// slot, so each owner derives them in the commit that changes those, and they are never replicated. DESIGN.md explains how.
package index

import (
	"encoding/binary"
	"slices"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/store"
)

// Get returns a row of the same slot, or the zero Row.
type Get func(store.Key) crdt.Row

// Rule adds what one existing row contributes to indexes. It must depend on its arguments alone, and adds nothing for a malformed row.
type Rule func(e store.Entry, get Get, out *Changes)

// Set is all indexes of a store. The zero value has none.
type Set struct {
	// Version must change whenever a rule does. Nodes then rebuild their indexes.
	Version byte
	// Rules are those for the rows of each family.
	Rules [1 << 8][]Rule
	// Dependents return the rows whose rules get a row of each family.
	Dependents [1 << 8]func(store.Key) []store.Key
	// Sources returns where the rows are from which Compute derives a range of an index.
	Sources func(store.Range) []Source
}

// Derive adds what a row contributes, a number of times. That is -1 for a state that it no longer has.
func (s *Set) Derive(e store.Entry, times int, get Get, out *Changes) {
	if e.Row.Exists() {
		out.slot, out.times = e.Key.Slot, times
		for _, rule := range s.Rules[e.Key.Family] {
			rule(e, get, out)
		}
	}
}

// Affected returns, each once, the rows whose contributions may differ after some rows have changed.
func (s *Set) Affected(changed []store.Key) (all []store.Key) {
	for _, k := range changed {
		if s.Rules[k.Family] != nil {
			all = append(all, k)
		}
		if dependents := s.Dependents[k.Family]; dependents != nil {
			all = append(all, dependents(k)...)
		}
	}
	slices.SortFunc(all, store.Key.Compare)
	return slices.Compact(all)
}

// Rows returns, in key order, all rows of the indexes of some rows.
func (s *Set) Rows(of map[store.Key]crdt.Row) []store.Entry {
	var out Changes
	for k, row := range of {
		s.Derive(store.Entry{Key: k, Row: row}, 1, func(k store.Key) crdt.Row { return of[k] }, &out)
	}
	return out.rows()
}

// Changes collects contributions. The zero value is empty.
type Changes struct {
	slot  store.Slot
	times int
	all   []Change
}

// Change is the change to one row of an index.
type Change struct {
	Key store.Key
	// IsSum means that the row has counts. Otherwise it has no value, and Apply ignores its former state.
	IsSum bool
	delta Counts
}

// List adds a row without a value. No other row may add the same one.
func (c *Changes) List(f store.Family, sort string) {
	c.all = append(c.all, Change{store.Key{Slot: c.slot, Family: f, Sort: sort}, false, Counts{c.times}})
}

// Count adds one to some counts of a row. The row exists while any of its counts is not zero.
func (c *Changes) Count(f store.Family, sort string, columns ...int) {
	delta := make(Counts, slices.Max(columns)+1)
	for _, column := range columns {
		delta[column] += c.times
	}
	c.all = append(c.all, Change{store.Key{Slot: c.slot, Family: f, Sort: sort}, true, delta})
}

// Net returns one change for each row, in key order, without those that cancel out. It leaves c empty.
func (c *Changes) Net() []Change {
	slices.SortFunc(c.all, func(a, b Change) int { return a.Key.Compare(b.Key) })
	net := c.all[:0]
	for _, change := range c.all {
		if last := len(net) - 1; last >= 0 && net[last].Key == change.Key {
			net[last].delta = net[last].delta.plus(change.delta)
		} else {
			net = append(net, change)
		}
	}
	c.all = nil
	return slices.DeleteFunc(net, func(change Change) bool { return len(change.delta) == 0 })
}

func (c *Changes) rows() (all []store.Entry) {
	for _, change := range c.Net() {
		all = append(all, store.Entry{Key: change.Key, Row: change.Apply(crdt.Row{})})
	}
	return all
}

// Apply returns the new state of the row. It is the same on all owners, so a transaction notices only whether it exists.
func (c Change) Apply(old crdt.Row) crdt.Row {
	var value []byte
	if c.IsSum {
		for _, n := range CountsOf(old).plus(c.delta) {
			value = binary.AppendVarint(value, int64(n))
		}
	}
	if value == nil && (c.IsSum || c.delta[0] < 0) {
		return crdt.Row{}
	}
	return crdt.Row{}.Put(causal.Dot{Replica: 1, Seq: 1}, 0, value)
}

// Counts are the columns of a row, without zeros at the end.
type Counts []int

// CountsOf reads a row, which may be missing.
func CountsOf(row crdt.Row) (c Counts) {
	birth, _ := row.Last()
	for rest := birth.Value; ; {
		n, size := binary.Varint(rest)
		if size <= 0 {
			return c
		}
		c, rest = append(c, int(n)), rest[size:]
	}
}

// At returns a column.
func (c Counts) At(column int) int {
	if column < len(c) {
		return c[column]
	}
	return 0
}

// plus reuses the memory of c.
func (c Counts) plus(other Counts) Counts {
	c = append(c, make(Counts, max(len(other)-len(c), 0))...)
	for i, n := range other {
		c[i] += n
	}
	for len(c) > 0 && c[len(c)-1] == 0 {
		c = c[:len(c)-1]
	}
	return c
}
