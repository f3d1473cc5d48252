package crdt

import (
	"slices"

	"grapevine/crdt/causal"
)

// Merge merges two states of one key. mine and theirs are the causal contexts of the two
// sides: all writes that each has seen in the partition. A single change has the context
// causal.Nothing, because its Removed lists all that it has seen. The result's Removed
// omits the dots in mine, which no longer need it.
func Merge(local Row, mine causal.Context, remote Row, theirs causal.Context) Row {
	isOnlyBirth := len(remote.Births) == 1 && len(remote.Fields) == 0 && len(remote.Removed) == 0
	if isOnlyBirth && local.IsZero() && !mine.Contains(remote.Births[0].Dot) {
		return remote // a new row, the common case
	}
	knowsLocal := func(d causal.Dot) bool { return mine.Contains(d) || local.hasRemoved(d) }
	knowsRemote := func(d causal.Dot) bool { return theirs.Contains(d) || remote.hasRemoved(d) }

	out := Row{RemovedAt: max(local.RemovedAt, remote.RemovedAt)}
	union(local.Births, remote.Births,
		func(a, b Birth) int { return a.Dot.Compare(b.Dot) },
		func(b Birth, inLocal, inRemote bool) {
			if (inLocal || !knowsLocal(b.Dot)) && (inRemote || !knowsRemote(b.Dot)) && !out.ends(b) {
				out.Births = append(out.Births, b)
			}
		})
	lives := func(birth causal.Dot) bool {
		hasArrived := knowsLocal(birth) || knowsRemote(birth) || local.hasBirth(birth) || remote.hasBirth(birth)
		return out.hasBirth(birth) || !hasArrived
	}
	out.Fields = mergeFields(local.Fields, remote.Fields, lives)
	union(local.Removed, remote.Removed, causal.Dot.Compare,
		func(d causal.Dot, _, _ bool) {
			if !mine.Contains(d) {
				out.Removed = append(out.Removed, d)
			}
		})
	return out
}

// Settle drops from Removed the dots that ctx contains. ctx is the context of the replica
// that stores the row.
func (r Row) Settle(ctx causal.Context) Row {
	if len(r.Removed) == 0 {
		return r
	}
	r.Removed = slices.DeleteFunc(slices.Clone(r.Removed), ctx.Contains)
	if len(r.Removed) == 0 {
		r.Removed = nil
	}
	return r
}

// mergeFields returns the winner of each slot whose birth still exists.
func mergeFields(a, b []Field, lives func(birth causal.Dot) bool) []Field {
	var out []Field
	union(a, b, Field.compareSlot, func(v Field, inA, inB bool) {
		if inA && inB {
			v = winner(a, b, v)
		}
		if lives(v.Birth) {
			out = append(out, v)
		}
	})
	return out
}

// winner returns the later of the two values that a and b have in v's slot.
func winner(a, b []Field, v Field) Field {
	i, _ := search(a, v)
	j, _ := search(b, v)
	if a[i].wins(b[j]) {
		return a[i]
	}
	return b[j]
}

// search returns the index of v's slot and whether fields has it.
func search(fields []Field, v Field) (int, bool) {
	return slices.BinarySearchFunc(fields, v, Field.compareSlot)
}

// union visits the elements of two ascending slices in order, each once, and passes visit which of
// the slices contain the element.
func union[T any](a, b []T, compare func(T, T) int, visit func(v T, inA, inB bool)) {
	for len(a) > 0 || len(b) > 0 {
		var c int
		switch {
		case len(a) == 0:
			c = 1
		case len(b) == 0:
			c = -1
		default:
			c = compare(a[0], b[0])
		}
		switch {
		case c < 0:
			visit(a[0], true, false)
			a = a[1:]
		case c > 0:
			visit(b[0], false, true)
			b = b[1:]
		default:
			visit(a[0], true, true)
			a, b = a[1:], b[1:]
		}
	}
}
