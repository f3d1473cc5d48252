package schema

import (
	"cmp"
	"slices"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/hlc"
	"grapevine/store"
)

// Restored is the key of the row whose timestamp records when a backup was restored into a slot. It
// is written before the backup's rows, so older rows in the slot came from the backup.
func Restored(slot store.Slot) store.Key {
	return store.Key{Slot: slot, Family: FamilyRestored, Sort: "restored"}
}

// RestoreMarks returns the Restored rows for the slots of some rows of a backup, as of now.
func RestoreMarks(rows []store.Entry, now time.Time) []store.Entry {
	var marks []store.Entry
	for _, e := range rows { // rows are sorted by key
		if len(marks) == 0 || marks[len(marks)-1].Key.Slot != e.Key.Slot {
			marks = append(marks, store.Entry{Key: Restored(e.Key.Slot), Row: crdt.Row{Births: []crdt.Birth{{Dot: e.Row.Births[0].Dot, Time: hlc.At(now)}}}})
		}
	}
	return marks
}

// WithFields returns a row of a backup with some fields set under each of its births. Its time stays the same, so
// fan-out still takes it for a restored row.
func WithFields(row crdt.Row, fields ...store.FieldValue) crdt.Row {
	row.Fields = slices.Clone(row.Fields)
	for _, f := range fields {
		at := row.Time()
		row.Fields = slices.DeleteFunc(row.Fields, func(old crdt.Field) bool { return old.ID == f.ID })
		for _, b := range row.Births {
			row.Fields = append(row.Fields, crdt.Field{ID: f.ID, Birth: b.Dot, Dot: b.Dot, Time: at, Value: f.Value})
		}
	}
	slices.SortStableFunc(row.Fields, func(a, b crdt.Field) int { return cmp.Or(cmp.Compare(a.ID, b.ID), a.Birth.Compare(b.Birth)) })
	return row
}

// Beside returns the row that a put would create, to be restored along with a row of a backup, whose time it takes.
func Beside(saved crdt.Row, put store.Mutation) store.Entry {
	row := crdt.Row{Births: []crdt.Birth{{Dot: saved.Births[0].Dot, Time: saved.Time(), Value: put.Value}}}
	return store.Entry{Key: put.Key, Row: WithFields(row, put.Fields...)}
}
