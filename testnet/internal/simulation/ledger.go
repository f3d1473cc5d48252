package simulation

import (
	"bytes"
	"cmp"
	"fmt"
	"slices"
	"sync"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/store"
)

// ledger records, outside of the nodes, what was written and which durability was
// promised for it. It is safe for concurrent use.
type ledger struct {
	mu      sync.Mutex
	losses  int // number of disks lost or rolled back so far
	atCheck int // losses at the last check
	writes  map[store.Seen]*written
	keys    []store.Key // in the order of their first write
	rows    map[store.Key][]change
}

// written is a write that a node coordinated and synced to its own disk.
type written struct {
	seen     store.Seen
	promises []promise
	replied  bool // a client received an acknowledgement

	everywhere bool // all owners had it at the last check
}

// secured returns a birth that is missing from a row although all owners had it at the
// last check and no write has ended it, or nil.
func (l *ledger) secured(k store.Key, row crdt.Row) *crdt.Birth {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range l.rows[k] {
		for _, b := range c.row.Births {
			if ended, _ := l.end(k, b.Dot); c.everywhere && !ended && l.sure(c.written) && birth(row, b.Dot) == nil {
				return &b
			}
		}
	}
	return nil
}

// promise states that a write was on a number of disks at a time when a number of disks
// had been lost.
type promise struct{ copies, losses int }

// change is the delta of a write to one row.
type change struct {
	*written
	row crdt.Row
}

func newLedger() *ledger {
	return &ledger{writes: map[store.Seen]*written{}, rows: map[store.Key][]change{}}
}

// coordinate records a write. It returns a fault if its dot was used before, or if the write was made before under
// another dot.
func (l *ledger) coordinate(seen store.Seen, rows []store.Entry) *fault {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.writes[seen] != nil {
		return &fault{DotsUnique, fmt.Sprintf("a second write %v in partition %d", seen.Dot, seen.Partition)}
	}
	w := &written{seen: seen, promises: []promise{{1, l.losses}}}
	l.writes[seen] = w
	for _, e := range rows {
		if again := l.made(e); again != nil {
			return &fault{WritesOnce, fmt.Sprintf("%v again, as %v", again.seen.Dot, seen.Dot)}
		}
		if l.rows[e.Key] == nil {
			l.keys = append(l.keys, e.Key)
		}
		l.rows[e.Key] = append(l.rows[e.Key], change{w, e.Row})
	}
	return nil
}

// made returns the earlier change of a row that wrote the same value, or nil. The values
// that sessions write are unique.
func (l *ledger) made(e store.Entry) *change {
	value := valueOf(e.Row)
	if e.Key.Family != family || value == nil {
		return nil
	}
	for i, c := range l.rows[e.Key] {
		if bytes.Equal(valueOf(c.row), value) {
			return &l.rows[e.Key][i]
		}
	}
	return nil
}

// hasValue reports whether any node has made a session's put.
func (l *ledger) hasValue(m store.Mutation) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.made(store.Entry{Key: m.Key, Row: crdt.Row{Births: []crdt.Birth{{Value: m.Value}}}}) != nil
}

// valueOf returns what a session's write put or edited, or nil.
func valueOf(change crdt.Row) []byte {
	switch {
	case len(change.Births) > 0:
		return change.Births[0].Value
	case len(change.Fields) > 0:
		return change.Fields[0].Value
	}
	return nil
}

// lose counts disks that were lost or rolled back. The writes that are on another disk must exist until the next
// loss. It returns the rows of those that may have been lost now.
func (l *ledger) lose(disks int, isOnAnother func(store.Seen) bool) (harmed []store.Key) {
	l.mu.Lock()
	defer l.mu.Unlock()
	wasSure := map[*written]bool{}
	for seen, w := range l.writes {
		if wasSure[w] = l.sure(w); isOnAnother(seen) {
			w.promises = append(w.promises, promise{1, l.losses + disks})
		}
	}
	l.losses += disks
	for _, k := range l.keys {
		if slices.ContainsFunc(l.rows[k], func(c change) bool { return wasSure[c.written] && !l.sure(c.written) }) {
			harmed = append(harmed, k)
		}
	}
	return harmed
}

// hasLost reports whether a write to a row may be on no disk any more.
func (l *ledger) hasLost(k store.Key) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return slices.ContainsFunc(l.rows[k], func(c change) bool { return !l.sure(c.written) })
}

func (l *ledger) hasLostDiskSinceCheck() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.losses > l.atCheck
}

// now returns the number of disks lost so far.
func (l *ledger) now() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.losses
}

// promised records the promise that a client received for a write. It reports false if no
// node coordinated that write.
func (l *ledger) promised(seen store.Seen, p promise) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	w := l.writes[seen]
	if w == nil {
		return false
	}
	w.promises = append(w.promises, p)
	w.replied = true
	return true
}

// sure reports whether a write must still exist: it was on more disks than have been lost
// since, whichever these were.
func (l *ledger) sure(w *written) bool {
	return slices.ContainsFunc(w.promises, l.holdsLocked)
}

// holdsLocked is holds for a caller that has locked l.mu.
func (l *ledger) holdsLocked(p promise) bool { return l.losses-p.losses < p.copies }

// holds reports whether a promise must still be kept.
func (l *ledger) holds(p promise) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.holdsLocked(p)
}

// secure records that all writes that must still exist are now on the given number of
// disks.
func (l *ledger) secure(copies int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.atCheck = l.losses
	for _, w := range l.writes {
		if l.sure(w) {
			w.promises = append(w.promises, promise{copies, l.losses})
			w.everywhere = true
		}
	}
}

// ofPartition returns the keys that were written to in a partition, oldest first.
func (l *ledger) ofPartition(of func(store.Slot) store.Partition, p store.Partition) []store.Key {
	l.mu.Lock()
	defer l.mu.Unlock()
	var out []store.Key
	for _, k := range l.keys {
		if of(k.Slot) == p {
			out = append(out, k)
		}
	}
	return out
}

// changed returns the delta of a write to a row, and whether the write must still exist.
func (l *ledger) changed(seen store.Seen, k store.Key) (row crdt.Row, sure bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, c := range l.rows[k] {
		if c.seen == seen {
			return c.row, l.sure(c.written)
		}
	}
	return crdt.Row{}, false
}

// ended reports whether any write ended a birth, and whether a write that must still
// exist did.
func (l *ledger) ended(k store.Key, birth causal.Dot) (maybe, certainly bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.end(k, birth)
}

// end is ended for a caller that has locked l.mu. A write ends the births that it names, and those that are not
// later than its RemovedAt.
func (l *ledger) end(k store.Key, dot causal.Dot) (maybe, certainly bool) {
	var born *crdt.Birth
	for _, c := range l.rows[k] {
		born = cmp.Or(born, birth(c.row, dot))
	}
	for _, c := range l.rows[k] {
		if slices.Contains(c.row.Removed, dot) || born != nil && born.Time <= c.row.RemovedAt {
			maybe, certainly = true, certainly || l.sure(c.written)
		}
	}
	return maybe, certainly
}

// harmedRows returns the number of rows with a write that may be on no disk any more.
func (l *ledger) harmedRows() (n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, changes := range l.rows {
		if slices.ContainsFunc(changes, func(c change) bool { return !l.sure(c.written) }) {
			n++
		}
	}
	return n
}

// size returns the number of writes.
func (l *ledger) size() int {
	l.mu.Lock()
	defer l.mu.Unlock()
	return len(l.writes)
}
