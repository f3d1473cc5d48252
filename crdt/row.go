// Package crdt provides Row, a replicated value whose merge is commutative, associative and
// idempotent. Replicas that have seen the same writes hold the same bytes, whatever messages were
// lost, repeated or reordered.
//
// Each Put creates a birth, which is one incarnation of the row, and a row exists as long as one of
// its births does. A Put or a Remove ends the births that it had seen, so a concurrent Put survives
// a Remove (add wins: the observed-remove set of Shapiro et al. 2011). A field belongs to the birth
// under which it was written and ends with it, so a Remove wins over a concurrent Update. Within a
// birth, a field is a last-writer-wins register.
//
// A removal leaves no tombstone. Following Almeida et al. (2014) and DottedDB (2017), a birth that
// one side lacks was removed there if that side's causal context contains the birth's dot, and has
// not arrived yet otherwise. Only a removal that arrives before the birth it ends is recorded, in
// Removed, until the birth's dot arrives.
//
// A removal can also record its time, in RemovedAt. It then ends every earlier birth, seen or not, so
// that the later action wins (the last-writer-wins element set of the same paper). That is a tombstone,
// which its store must expire.
package crdt

import (
	"cmp"
	"slices"

	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
)

// Birth is one Put of a row.
type Birth struct {
	Dot   causal.Dot
	Time  hlc.Timestamp
	Value []byte
}

// compare orders births by time, then by dot, so that all replicas agree on the order.
func (b Birth) compare(o Birth) int {
	if c := cmp.Compare(b.Time, o.Time); c != 0 {
		return c
	}
	return b.Dot.Compare(o.Dot)
}

// Field is one last-writer-wins register of a row, under one of its births.
type Field struct {
	ID    uint8
	Birth causal.Dot
	Dot   causal.Dot
	Time  hlc.Timestamp
	Value []byte
}

// compareSlot orders fields by ID, then by birth.
func (f Field) compareSlot(o Field) int {
	if c := cmp.Compare(f.ID, o.ID); c != 0 {
		return c
	}
	return f.Birth.Compare(o.Birth)
}

// wins reports whether f was written later than o.
func (f Field) wins(o Field) bool {
	if f.Time != o.Time {
		return f.Time > o.Time
	}
	return f.Dot.Compare(o.Dot) > 0
}

// Row is the state of one key, or a change to it. A change is a row that contains only
// what one write adds and, in Removed, the births that it ends. The zero Row is the state
// of a key that does not exist. Rows are immutable: no function of this package modifies
// its arguments.
type Row struct {
	Births  []Birth      // ascending by dot
	Fields  []Field      // ascending by ID, then birth
	Removed []causal.Dot // ascending
	// RemovedAt is the time of the latest RemoveAt, or 0. All births are later.
	RemovedAt hlc.Timestamp
}

// Exists reports whether the row is visible to readers.
func (r Row) Exists() bool { return len(r.Births) > 0 }

// IsZero reports whether the row is empty and need not be stored.
func (r Row) IsZero() bool {
	return len(r.Births) == 0 && len(r.Fields) == 0 && len(r.Removed) == 0 && r.RemovedAt == 0
}

// First returns the earliest birth. If several nodes claimed a unique name, this is the
// claim that wins.
func (r Row) First() (Birth, bool) {
	if !r.Exists() {
		return Birth{}, false
	}
	return slices.MinFunc(r.Births, Birth.compare), true
}

// Last returns the latest birth.
func (r Row) Last() (Birth, bool) {
	if !r.Exists() {
		return Birth{}, false
	}
	return slices.MaxFunc(r.Births, Birth.compare), true
}

// Field returns the latest write of the field under an existing birth.
func (r Row) Field(id uint8) (Field, bool) {
	var found Field
	var ok bool
	for _, f := range r.Fields {
		if f.ID == id && r.hasBirth(f.Birth) && (!ok || f.wins(found)) {
			found, ok = f, true
		}
	}
	return found, ok
}

// Time returns the latest timestamp in the row, 0 for an absent one.
func (r Row) Time() hlc.Timestamp {
	var t hlc.Timestamp
	for _, b := range r.Births {
		t = max(t, b.Time)
	}
	for _, f := range r.Fields {
		t = max(t, f.Time)
	}
	return t
}

// Put returns the change that creates a birth with dot d and ends all births of r. The birth's time is at
// least t and later than RemovedAt, so that a writer whose clock lags does not lose to a removal that it has seen.
func (r Row) Put(d causal.Dot, t hlc.Timestamp, value []byte) Row {
	return Row{Births: []Birth{{Dot: d, Time: max(t, r.RemovedAt+1), Value: value}}, Removed: r.births()}
}

// Remove returns the change that ends all births of r, or the zero Row if there are none.
func (r Row) Remove() Row { return Row{Removed: r.births()} }

// RemoveAt returns the change that ends all births of r, and any other that is not later than t.
func (r Row) RemoveAt(t hlc.Timestamp) Row { return Row{Removed: r.births(), RemovedAt: t} }

// RemovingOnly returns the change r with Removed restricted to the given births.
func (r Row) RemovingOnly(births []causal.Dot) Row {
	r.Removed = slices.DeleteFunc(slices.Clone(r.Removed), func(d causal.Dot) bool { return !slices.Contains(births, d) })
	return r
}

// Update returns the change that writes a field under r's latest birth, or the zero Row
// when r does not exist. The field's time is at least t and later than the time of the
// field in r, so that a writer whose clock lags does not lose to a value that it has
// seen.
func (r Row) Update(d causal.Dot, t hlc.Timestamp, id uint8, value []byte) Row {
	birth, ok := r.Last()
	if !ok {
		return Row{}
	}
	f := Field{ID: id, Birth: birth.Dot, Dot: d, Time: t, Value: value}
	if i, seen := search(r.Fields, f); seen {
		f.Time = max(t, r.Fields[i].Time+1)
	}
	return Row{Fields: []Field{f}}
}

func (r Row) births() []causal.Dot {
	if len(r.Births) == 0 {
		return nil
	}
	dots := make([]causal.Dot, len(r.Births))
	for i, b := range r.Births {
		dots[i] = b.Dot
	}
	return dots
}

// ends reports whether RemovedAt ends a birth.
func (r Row) ends(b Birth) bool { return r.RemovedAt != 0 && b.Time <= r.RemovedAt }

func (r Row) hasBirth(d causal.Dot) bool {
	_, found := slices.BinarySearchFunc(r.Births, d, func(b Birth, d causal.Dot) int { return b.Dot.Compare(d) })
	return found
}

func (r Row) hasRemoved(d causal.Dot) bool {
	_, found := slices.BinarySearchFunc(r.Removed, d, causal.Dot.Compare)
	return found
}
