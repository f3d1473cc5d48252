package simulation

import (
	"fmt"
	"testing"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

func dot(seq uint64) causal.Dot { return causal.Dot{Replica: 1, Seq: seq} }

func born(seq uint64) crdt.Birth {
	return crdt.Birth{Dot: dot(seq), Time: 1, Value: fmt.Append(nil, "value-", seq)}
}

// history is the record that all cases use: a birth on two disks that was acknowledged
// and still exists, with a field, and a birth that was ended.
func history(k store.Key) *ledger {
	l := newLedger()
	enter := func(seq uint64, row crdt.Row) {
		seen := store.Seen{Dot: dot(seq)}
		l.coordinate(seen, []store.Entry{{Key: k, Row: row}})
		l.promised(seen, promise{copies: 2})
	}
	enter(1, crdt.Row{Births: []crdt.Birth{born(1)}})
	enter(2, crdt.Row{Births: []crdt.Birth{born(2)}, Removed: []causal.Dot{dot(1)}})
	enter(3, crdt.Row{Fields: []crdt.Field{{ID: 1, Birth: dot(2), Dot: dot(3), Time: 2}}})
	return l
}

func TestModelReportsRowViolations(t *testing.T) {
	t.Parallel()
	k := key(1)
	whole := crdt.Row{
		Births: []crdt.Birth{born(2)},
		Fields: []crdt.Field{{ID: 1, Birth: dot(2), Dot: dot(3), Time: 2}},
	}
	for _, c := range []struct {
		name   string
		spoil  func(*crdt.Row)
		losses int
		want   string
	}{
		{"nothing", func(*crdt.Row) {}, 0, ""},
		{"a birth is lost", func(r *crdt.Row) { *r = crdt.Row{} }, 0, AcknowledgedKept},
		{"a birth is lost with one of its two disks", func(r *crdt.Row) { *r = crdt.Row{} }, 1, AcknowledgedKept},
		{"a birth is lost with both its disks", func(r *crdt.Row) { *r = crdt.Row{} }, 2, ""},
		{"a birth is lost with both its disks, and its field is not", func(r *crdt.Row) { r.Births = nil }, 2, ""},
		{"an ended birth is back", func(r *crdt.Row) { r.Births = []crdt.Birth{born(1), born(2)} }, 0, DeletedStaysDeleted},
		{"a birth has another value", func(r *crdt.Row) { r.Births[0].Value = []byte("w") }, 0, DotsUnique},
		{"a birth that nobody made", func(r *crdt.Row) { r.Births = append(r.Births, born(9)) }, 0, RowsEqualModel},
		{"a field is lost", func(r *crdt.Row) { r.Fields = nil }, 0, AcknowledgedKept},
		{"a field is older", func(r *crdt.Row) { r.Fields[0].Time = 1 }, 0, AcknowledgedKept},
		{"a field of what is not there", func(r *crdt.Row) { r.Fields[0].Birth = dot(7) }, 0, RowsEqualModel},
	} {
		t.Run(c.name, func(t *testing.T) {
			t.Parallel()
			l := history(k)
			l.lose(c.losses, func(store.Seen) bool { return false })
			row := crdt.Row{
				Births: append([]crdt.Birth(nil), whole.Births...),
				Fields: append([]crdt.Field(nil), whole.Fields...),
			}
			c.spoil(&row)
			got := ""
			if f := l.judge(k, row); f != nil {
				got = f.invariant
			}
			if got != c.want {
				t.Errorf("judged %q, want %q", got, c.want)
			}
		})
	}
}

func TestModelLetsARemovalEndTheBirthsThatAreNotLater(t *testing.T) {
	t.Parallel()
	k, early, late := key(1), born(1), born(2)
	late.Time = 3
	l := newLedger()
	for i, row := range []crdt.Row{{Births: []crdt.Birth{early}}, {Births: []crdt.Birth{late}}, {RemovedAt: 2}} {
		l.coordinate(store.Seen{Dot: dot(uint64(i + 1))}, []store.Entry{{Key: k, Row: row}})
	}
	for name, c := range map[string]struct {
		row     crdt.Row
		isRight bool
	}{
		"only the later birth": {crdt.Row{Births: []crdt.Birth{late}, RemovedAt: 2}, true},
		"both births":          {crdt.Row{Births: []crdt.Birth{early, late}, RemovedAt: 2}, false},
		"no birth":             {crdt.Row{RemovedAt: 2}, false},
		"no removal":           {crdt.Row{Births: []crdt.Birth{late}}, false},
	} {
		if f := l.judge(k, c.row); c.isRight != (f == nil) {
			t.Errorf("%s: %v", name, f)
		}
	}
}

func TestLedgerRejectsDuplicateDotsAndWrites(t *testing.T) {
	t.Parallel()
	l := newLedger()
	edit := func(seq uint64) []store.Entry {
		f := crdt.Field{ID: fieldID, Birth: dot(1), Dot: dot(seq), Value: []byte("edited")}
		return []store.Entry{{Key: key(1), Row: crdt.Row{Fields: []crdt.Field{f}}}}
	}
	put := func(seq, value uint64) []store.Entry {
		b := crdt.Birth{Dot: dot(seq), Value: born(value).Value}
		return []store.Entry{{Key: key(1), Row: crdt.Row{Births: []crdt.Birth{b}}}}
	}
	remove := []store.Entry{{Key: key(1), Row: crdt.Row{Removed: []causal.Dot{dot(1)}}}}
	for i, step := range []struct {
		seq  uint64
		rows []store.Entry
		want string
	}{
		{1, put(1, 1), ""}, {2, put(2, 2), ""}, {2, put(2, 3), DotsUnique}, {3, put(3, 1), WritesOnce},
		{4, edit(4), ""}, {5, edit(5), WritesOnce}, {6, remove, ""}, {7, remove, ""},
	} {
		got := ""
		if f := l.coordinate(store.Seen{Dot: dot(step.seq)}, step.rows); f != nil {
			got = f.invariant
		}
		if got != step.want {
			t.Errorf("step %d: %q, want %q", i, got, step.want)
		}
	}
}

// A service that removed the rows would leave the checks nothing to compare.
func TestNoServiceUsesTheFamilyOfTheSimulatedRows(t *testing.T) {
	if name := schema.KindOf(family).Name; name != "" {
		t.Errorf("family %d is now %q; give the simulation a free number", family, name)
	}
}
