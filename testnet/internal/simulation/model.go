package simulation

import (
	"bytes"
	"fmt"
	"slices"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/store"
)

// fault is what is wrong with a row.
type fault struct{ invariant, detail string }

// judge compares a row with the writes to it, using the simplest possible model: a set of
// births, each ended or not, and the latest write of each field. The model has no order of
// writes, no causal context and no merge. The only permitted difference is a missing write
// that was not promised to survive the loss of the disks that were lost.
func (l *ledger) judge(k store.Key, row crdt.Row) *fault {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, judge := range []func(store.Key, crdt.Row) *fault{l.judgeBirths, l.judgeFields, l.judgeRemovals} {
		if f := judge(k, row); f != nil {
			f.detail = fmt.Sprintf("row %v: %s", k, f.detail)
			return f
		}
	}
	return nil
}

func (l *ledger) judgeBirths(k store.Key, row crdt.Row) *fault {
	known := 0
	for _, c := range l.rows[k] {
		for _, b := range c.row.Births {
			found := birth(row, b.Dot)
			if found != nil {
				known++
			}
			if f := l.judgeBirth(k, c, b, found); f != nil {
				return f
			}
		}
	}
	if known != len(row.Births) {
		return &fault{RowsEqualModel, fmt.Sprintf("it shows %d births, of which %d were ever written", len(row.Births), known)}
	}
	return nil
}

func (l *ledger) judgeBirth(k store.Key, c change, b crdt.Birth, found *crdt.Birth) *fault {
	maybe, certainly := l.end(k, b.Dot)
	switch {
	case found != nil && certainly:
		return &fault{DeletedStaysDeleted, fmt.Sprintf("birth %v %.12q was ended, and is there", b.Dot, b.Value)}
	case found == nil && !maybe && l.sure(c.written):
		return &fault{l.lost(c.written), fmt.Sprintf("birth %v %.12q is lost", b.Dot, b.Value)}
	case found != nil && (!bytes.Equal(found.Value, b.Value) || found.Time != b.Time):
		return &fault{DotsUnique, fmt.Sprintf("birth %v is %.12q, and was written as %.12q", b.Dot, found.Value, b.Value)}
	}
	return nil
}

// judgeRemovals checks that a row has the time of its latest removal. No run is so long that it may be forgotten.
func (l *ledger) judgeRemovals(k store.Key, row crdt.Row) *fault {
	for _, c := range l.rows[k] {
		if row.RemovedAt < c.row.RemovedAt && l.sure(c.written) {
			return &fault{l.lost(c.written), fmt.Sprintf("the time of the removal %v is lost", c.seen.Dot)}
		}
	}
	return nil
}

// lost returns the invariant that is broken when a write that must exist is missing.
func (l *ledger) lost(w *written) string {
	if w.replied {
		return AcknowledgedKept
	}
	return RowsEqualModel
}

func (l *ledger) judgeFields(k store.Key, row crdt.Row) *fault {
	for _, f := range row.Fields {
		if birth(row, f.Birth) == nil && !l.mayBeLost(k, f.Birth) {
			return &fault{RowsEqualModel, fmt.Sprintf("a field of the absent birth %v", f.Birth)}
		}
	}
	for _, c := range l.rows[k] {
		for _, f := range c.row.Fields {
			if !l.sure(c.written) || birth(row, f.Birth) == nil {
				continue
			}
			if found := field(row, f.ID, f.Birth); found == nil || older(*found, f) {
				return &fault{l.lost(c.written), fmt.Sprintf("field %d has lost %v %q", f.ID, f.Dot, f.Value)}
			}
		}
	}
	return nil
}

// mayBeLost reports whether a birth may have been lost with its disks, and so may any write
// that ended it. A field under it that was on another disk then waits for it, unseen by
// readers.
func (l *ledger) mayBeLost(k store.Key, d causal.Dot) bool {
	_, ended := l.end(k, d)
	return !ended && slices.ContainsFunc(l.rows[k], func(c change) bool {
		return birth(c.row, d) != nil && !l.sure(c.written)
	})
}

func birth(row crdt.Row, d causal.Dot) *crdt.Birth {
	for i := range row.Births {
		if row.Births[i].Dot == d {
			return &row.Births[i]
		}
	}
	return nil
}

func field(row crdt.Row, id uint8, birth causal.Dot) *crdt.Field {
	for i := range row.Fields {
		if f := &row.Fields[i]; f.ID == id && f.Birth == birth {
			return f
		}
	}
	return nil
}

// older reports whether b wins over a in a merge.
func older(a, b crdt.Field) bool {
	if a.Time != b.Time {
		return a.Time < b.Time
	}
	if a.Dot.Replica != b.Dot.Replica {
		return a.Dot.Replica < b.Dot.Replica
	}
	return a.Dot.Seq < b.Dot.Seq
}
