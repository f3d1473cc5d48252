package replica

import (
	"context"
	"slices"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/replica/internal/wire"
)

// Copy implements store.Copies.
func (lc *localCopies) Copy(p store.Partition) (applied *causal.Vector, number int, ok bool) {
	if int(p) >= len(lc.partitions) || !lc.serves(p) {
		return nil, 0, false
	}
	return lc.partitions[p].copy()
}

// View implements store.Copies.
func (lc *localCopies) View(ctx context.Context, fn func(store.View) error) error {
	if lc.placement.Load() == nil {
		return store.ErrUnavailable
	}
	newest, hasIndexes := uint64(0), lc.HasIndexes()
	err := lc.engine.View(func(snapshot store.Snapshot) error {
		l := snapshotReader{lc, snapshot, hasIndexes}
		err := l.ChangesBack(func(c store.Change) bool {
			newest = c.Seq
			return false
		})
		if err != nil {
			return err
		}
		return fn(localView{l})
	})
	// A commit reaches the engine slightly before the vectors are updated.
	for err == nil && lc.changes.Last() < newest {
		applied := lc.applied.wait()
		if lc.changes.Last() >= newest {
			break
		}
		select {
		case <-applied:
		case <-ctx.Done():
			return ctx.Err()
		case <-lc.ctx.Done():
			return store.ErrEngineClosed
		}
	}
	return err
}

// snapshotReader reads one snapshot, for this node or for a peer.
type snapshotReader struct {
	copies     *localCopies
	snapshot   store.Snapshot
	hasIndexes bool // before the snapshot was taken
}

// Get implements store.View.
func (l snapshotReader) Get(k store.Key) (crdt.Row, error) {
	if k.Family.IsIndex() && !l.hasIndexes {
		return crdt.Row{}, wire.ErrNotServing
	}
	row, _, err := readRow(l.snapshot, k)
	return row, err
}

// Scan implements store.View.
func (l snapshotReader) Scan(r store.Range) ([]store.Entry, error) {
	if r.Family.IsIndex() && !l.hasIndexes {
		return nil, wire.ErrNotServing
	}
	return scanRange(l.snapshot, r)
}

// Count implements subscription.Snapshot.
func (l snapshotReader) Count(r store.Range) (int, error) { return countRange(l.snapshot, r) }

// maxSkipped is how many rows of an unwanted family a scan skips before it seeks past the family
// instead. A seek costs about as much.
const maxSkipped = 32

// Rows implements store.View.
func (l snapshotReader) Rows(p store.Partition, after store.Key, families func(store.Family) bool, visit func(store.Entry) bool) error {
	var from []byte
	if after != (store.Key{}) {
		from = dataKey(after)
	}
	for more := true; more; {
		more = false
		skipped := 0
		err := l.copies.scanPartition(l.snapshot, p, from, func(key, value []byte) (bool, error) {
			if f := store.Family(key[3]); !families(f) {
				if skipped++; skipped < maxSkipped {
					return true, nil
				}
				from, more = nextFamily(key, families), true
				return false, nil
			}
			skipped = 0
			e, err := readEntry(key, value)
			return err != nil || !e.Row.Exists() || visit(e), err
		})
		if err != nil {
			return err
		}
	}
	return nil
}

// nextFamily returns the first possible key after the family of key: in the next wanted family, or
// else in the next slot.
func nextFamily(key []byte, families func(store.Family) bool) []byte {
	next := slices.Clone(key[:4])
	for next[3] < 255 {
		if next[3]++; families(store.Family(next[3])) {
			return next
		}
	}
	// The rest of the slot is not wanted. There are no rows of family 255.
	return next
}

// Changes implements store.View.
func (l snapshotReader) Changes(after uint64, visit func(store.Change) bool) error {
	if fault.PassChange.IsOn() {
		after++
	}
	return l.changes(changeKey(after+1), false, func(changes []store.Change) bool {
		for _, c := range changes {
			if c.Seq > after && !visit(c) {
				return false
			}
		}
		return true
	})
}

// ChangesBack implements store.View.
func (l snapshotReader) ChangesBack(visit func(store.Change) bool) error {
	return l.changes(nil, true, func(changes []store.Change) bool {
		for _, c := range slices.Backward(changes) {
			if !visit(c) {
				return false
			}
		}
		return true
	})
}

func (l snapshotReader) changes(from []byte, reverse bool, visit func([]store.Change) bool) error {
	var bad error
	err := l.snapshot.Scan([]byte{spaceChanges}, from, reverse, func(_, value []byte) bool {
		changes, err := consumeChanges(value)
		bad = err
		return err == nil && visit(changes)
	})
	if err == nil {
		err = bad
	}
	return err
}
