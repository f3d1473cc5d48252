package simulation

import (
	"bytes"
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
	mu     sync.Mutex
	losses int // number of disks lost or rolled back so far
	writes map[store.Seen]*written
	keys   []store.Key // in the order of their first write
	rows   map[store.Key][]change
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

// coordinate records a write. It returns a fault if an earlier write with the same dot
// must still exist, or if the write was made before under another dot. A write that was
// lost with its disks leaves no trace, so its dot may be reused, and coordinate forgets
// the lost write. Should it still be on some disk, that disk will differ from the model.
func (l *ledger) coordinate(seen store.Seen, rows []store.Entry) *fault {
	l.mu.Lock()
	defer l.mu.Unlock()
	if before := l.writes[seen]; before != nil {
		if l.sure(before) {
			return &fault{DotsUnique, fmt.Sprintf("a second write %v in partition %d", seen.Dot, seen.Partition)}
		}
		for k, changes := range l.rows {
			l.rows[k] = slices.DeleteFunc(changes, func(c change) bool { return c.written == before })
		}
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

// lose counts a disk that was lost or rolled back.
func (l *ledger) lose() {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.losses++
}

// keep requires the writes that are still on some disk to exist until another disk is lost.
func (l *ledger) keep(isOnDisk func(store.Seen) bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for seen, w := range l.writes {
		if isOnDisk(seen) {
			w.promises = append(w.promises, promise{1, l.losses})
		}
	}
}

// hasLost reports whether a write to a partition may be on no disk any more.
func (l *ledger) hasLost(p store.Partition) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	for seen, w := range l.writes {
		if seen.Partition == p && !l.sure(w) {
			return true
		}
	}
	return false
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

func (l *ledger) end(k store.Key, birth causal.Dot) (maybe, certainly bool) {
	for _, c := range l.rows[k] {
		if slices.Contains(c.row.Removed, birth) {
			maybe, certainly = true, certainly || l.sure(c.written)
		}
	}
	return maybe, certainly
}

// unsure returns the number of writes that may be on no disk any more.
func (l *ledger) unsure() (n int) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, w := range l.writes {
		if !l.sure(w) {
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
