package schema

import (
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
