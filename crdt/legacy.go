package crdt

import (
	"cmp"

	"grapevine/crdt/causal"
)

// This file reads the counters that early builds could store in a row.

// Cell is one replica's share of a counter: the sum of everything that the replica has added under
// one of the row's births. Cells are no longer written. Earlier builds could write them, so disks,
// backups and messages may contain some, and they are still stored, merged and replicated. The
// replica was the cell's only writer, so the state with the higher Seq supersedes the other.
type Cell struct {
	ID      uint8 // of the counter
	Birth   causal.Dot
	Replica causal.Replica
	Seq     uint64 // of the replica's latest write to the cell
	Value   int64
}

// compareSlot orders cells by counter, birth and replica.
func (c Cell) compareSlot(o Cell) int {
	return cmp.Or(cmp.Compare(c.ID, o.ID), c.Birth.Compare(o.Birth), cmp.Compare(c.Replica, o.Replica))
}

func (c Cell) under() causal.Dot { return c.Birth }

func (c Cell) wins(o Cell) bool { return c.Seq > o.Seq }
