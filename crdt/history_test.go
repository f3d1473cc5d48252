package crdt_test

import (
	"slices"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
)

// op is one write in the naive model, which keeps all writes for ever.
type op struct {
	dot   causal.Dot
	key   string
	time  hlc.Timestamp
	put   bool
	timed bool         // a removal that also ends the earlier births that it has not seen
	field uint8        // if not 0, the write is an update of this field
	birth causal.Dot   // for an update, the birth that it belongs to
	saw   []causal.Dot // the births that a put or remove ends
	value []byte
}

// history is a set of writes. It is the specification of a row: a birth is visible when
// its put is in the set and no write in the set has ended it.
type history map[causal.Dot]op

// ended reports whether a write of the history had seen the birth and ended it, or is a timed removal
// that is not earlier.
func (h history) ended(birth causal.Dot) bool {
	put, arrived := h[birth]
	for _, o := range h {
		if slices.Contains(o.saw, birth) || arrived && o.timed && o.key == put.key && o.time >= put.time {
			return true
		}
	}
	return false
}

// births returns the births that are visible to readers of the history.
func (h history) births(key string) []causal.Dot {
	var dots []causal.Dot
	for _, o := range h {
		if o.key == key && o.put && !h.ended(o.dot) {
			dots = append(dots, o.dot)
		}
	}
	slices.SortFunc(dots, causal.Dot.Compare)
	return dots
}

// row returns the state that a replica must hold of a key when it has seen exactly the
// writes of h.
func (h history) row(key string) crdt.Row {
	var r crdt.Row
	for _, dot := range h.births(key) {
		r.Births = append(r.Births, crdt.Birth{Dot: dot, Time: h[dot].time, Value: h[dot].value})
	}
	for _, o := range h {
		if o.key == key && o.timed {
			r.RemovedAt = max(r.RemovedAt, o.time)
		}
		if o.key == key && o.field != 0 && !h.ended(o.birth) && h.latest(o) {
			r.Fields = append(r.Fields, crdt.Field{ID: o.field, Birth: o.birth, Dot: o.dot, Time: o.time, Value: o.value})
		}
		for _, d := range o.saw {
			if _, arrived := h[d]; o.key == key && !arrived && !slices.Contains(r.Removed, d) {
				r.Removed = append(r.Removed, d)
			}
		}
	}
	slices.SortFunc(r.Fields, func(a, b crdt.Field) int {
		if a.ID != b.ID {
			return int(a.ID) - int(b.ID)
		}
		return a.Birth.Compare(b.Birth)
	})
	slices.SortFunc(r.Removed, causal.Dot.Compare)
	return r
}

// latest reports whether o is the latest write in the history to its register.
func (h history) latest(o op) bool {
	for _, p := range h {
		if p.field == o.field && p.birth == o.birth &&
			(p.time > o.time || p.time == o.time && p.dot.Compare(o.dot) > 0) {
			return false
		}
	}
	return true
}
