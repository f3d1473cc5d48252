package backup

import (
	"bytes"
	"slices"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
	"grapevine/store"
)

// Step creates one birth for each of a set of rows from a backup. One dot creates at most one birth
// of a row, so a row with several births takes several steps.
type Step struct {
	rows  []store.Entry // with their births in the order of compareBirths
	birth int           // index of the birth in each row
}

// next returns the step for the next birth, for the rows that have one.
func (s Step) next() Step {
	later := Step{birth: s.birth + 1}
	for _, e := range s.rows {
		if len(e.Row.Births) > later.birth {
			later.rows = append(later.rows, e)
		}
	}
	return later
}

// Changes returns the changes that create the births under a new dot, except those that exist
// already, and the newest timestamp of their rows. The function read returns a row as it is stored.
func (s Step) Changes(dot causal.Dot, read func(store.Key) (crdt.Row, error)) (changes []store.Entry, newest hlc.Timestamp, err error) {
	for _, e := range s.rows {
		stored, err := read(e.Key)
		if err != nil {
			return nil, 0, err
		}
		if needsBirth(stored, e.Row, s.birth) {
			change := recreateBirth(e.Row, s.birth, dot)
			change.Births[0].Time = max(change.Births[0].Time, stored.RemovedAt+1) // a restore undoes a removal
			changes = append(changes, store.Entry{Key: e.Key, Row: change})
			newest = max(newest, e.Row.Time())
		}
	}
	return changes, newest, nil
}

// needsBirth reports whether a row has exactly those births of its backup that precede the
// given one. Otherwise that birth exists already, or the row has been replaced.
func needsBirth(stored, saved crdt.Row, birth int) bool {
	return len(stored.Births) == birth && !slices.ContainsFunc(stored.Births, func(b crdt.Birth) bool {
		return !slices.ContainsFunc(saved.Births, func(o crdt.Birth) bool { return b.Time == o.Time && bytes.Equal(b.Value, o.Value) })
	})
}

// recreateBirth returns the change that creates a birth of a backup's row again under a new dot,
// with its fields.
func recreateBirth(saved crdt.Row, birth int, dot causal.Dot) crdt.Row {
	old := saved.Births[birth]
	change := crdt.Row{Births: []crdt.Birth{{Dot: dot, Time: old.Time, Value: old.Value}}}
	for _, f := range saved.Fields {
		if f.Birth == old.Dot {
			change.Fields = append(change.Fields, crdt.Field{ID: f.ID, Birth: dot, Dot: dot, Time: f.Time, Value: f.Value})
		}
	}
	return change
}
