package replica

import (
	"slices"

	"grapevine/crdt/causal"
	"grapevine/store"
	"grapevine/store/replica/internal/wire"
)

// maxOverdue bounds the size of a record. Beyond it, dots wait in the log for the births that they ended.
const maxOverdue = 256

// overdue lists the births that dots of the base have ended, but that are not in the base themselves. Each was missing
// when its end became stable, so it may have been lost with a disk. The list is immutable, and has one birth per item.
type overdue []touched

// with returns the list with a birth added.
func (o overdue) with(row store.Key, birth causal.Dot) overdue {
	if slices.ContainsFunc(o, func(t touched) bool { return t.key == row && t.ended[0] == birth }) {
		return o
	}
	return append(slices.Clip(o), touched{row, []causal.Dot{birth}})
}

// outside returns the births that are not in base.
func (o overdue) outside(base *causal.Vector) overdue {
	return slices.DeleteFunc(slices.Clone(o), func(t touched) bool { return base.Contains(t.ended[0]) })
}

func (o overdue) encode() []byte {
	if len(o) == 0 {
		return nil
	}
	return appendTouched(nil, new(wire.KeyList), o)
}

func decodeOverdue(b []byte) (overdue, error) {
	if len(b) == 0 {
		return nil, nil
	}
	rows, err := consumeTouched(b, new(wire.KeyList))
	if err == nil && slices.ContainsFunc(rows, func(t touched) bool { return len(t.ended) != 1 }) {
		err = wire.ErrMalformed
	}
	return rows, err
}
