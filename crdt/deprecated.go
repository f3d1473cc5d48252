package crdt

import (
	"math"

	"grapevine/crdt/causal"
)

// Add returns the change that adds n to a counter under r's latest birth. It returns the
// zero Row when r does not exist or n is 0.
//
// The change carries the whole share of d.Replica, so merging it repeatedly counts it
// once. r must therefore include everything that d.Replica has added before. A replica
// that has lost or dropped its copy of the row must fetch its share again, or get a new
// id, before it adds.
//
// Deprecated: Grapevine stores no counters. Count rows instead.
func (r Row) Add(d causal.Dot, id uint8, n int64) Row {
	birth, ok := r.Last()
	if !ok || n == 0 {
		return Row{}
	}
	c := Cell{ID: id, Birth: birth.Dot, Replica: d.Replica, Seq: d.Seq, Value: n}
	if i, seen := search(r.Cells, c); seen {
		c.Value = saturatingAdd(r.Cells[i].Value, n)
	}
	return Row{Cells: []Cell{c}}
}

// Counter returns the sum of a counter over the existing births, 0 if nothing was added.
// Equal rows return equal sums. The sum saturates at the bounds of int64.
//
// Deprecated: Grapevine stores no counters. Count rows instead.
func (r Row) Counter(id uint8) int64 {
	var sum int64
	for _, c := range r.Cells {
		if c.ID == id && r.hasBirth(c.Birth) {
			sum = saturatingAdd(sum, c.Value)
		}
	}
	return sum
}

func saturatingAdd(a, b int64) int64 {
	switch {
	case b > 0 && a > math.MaxInt64-b:
		return math.MaxInt64
	case b < 0 && a < math.MinInt64-b:
		return math.MinInt64
	}
	return a + b
}

// EndingOnly is the former name of RemovingOnly.
//
// Deprecated: Use RemovingOnly.
func (r Row) EndingOnly(births []Dot) Row { return r.RemovingOnly(births) }
