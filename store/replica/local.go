package replica

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"sync/atomic"

	"grapevine/crdt"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/replica/internal/wire"
)

// localCopies reads what is stored on this node, and says which of its copies may serve. It never asks a peer.
type localCopies struct {
	*base
	changes *changeLog
	kicks   kickQueue

	indexProgress atomic.Pointer[indexProgress] // after the start, only the applier replaces it
	applied       broadcast                     // dots were applied
	heartbeat     heartbeat
}

func newLocalCopies(b *base, changes *changeLog, kicks kickQueue) *localCopies {
	return &localCopies{base: b, changes: changes, kicks: kicks}
}

// serves reports whether this node may answer reads of a partition.
func (lc *localCopies) serves(p store.Partition) bool {
	lc.checkPause()
	place := lc.placement.Load()
	return place != nil && place.own[p] && (lc.partitions[p].ready() || fault.ServeBeforeCaughtUp.IsOn())
}

// servesAll reports whether this node may answer reads of all wanted partitions.
func (lc *localCopies) servesAll(wanted []bool) bool {
	for i, w := range wanted {
		if w && !lc.serves(store.Partition(i)) {
			return false
		}
	}
	return true
}

// allCaughtUp reports whether this node has caught up with every partition that it
// stores, except the lost ones.
func (lc *localCopies) allCaughtUp() bool {
	place := lc.placement.Load()
	for i, p := range lc.partitions {
		if place.hold[i] && !p.ready() && !p.lost.Load() {
			return false
		}
	}
	return true
}

// Lags reports whether this node owns a partition but has not caught up with it.
func (lc *localCopies) Lags(p store.Partition) bool {
	lc.checkPause()
	place := lc.placement.Load()
	return place != nil && place.own[p] && !lc.partitions[p].ready()
}

// Generation returns a number that changes whenever this node's copy of a partition falls behind.
func (lc *localCopies) Generation(p store.Partition) int { return lc.partitions[p].currentGeneration() }

// Applied reports whether a write is durable here. It returns false until this node knows
// the ring, since nothing has been read from its disk before.
func (lc *localCopies) Applied(seen store.Seen) bool {
	if lc.placement.Load() == nil || int(seen.Partition) >= len(lc.partitions) {
		return false
	}
	return lc.partitions[seen.Partition].has(seen.Dot)
}

// Hinted reports whether this node stores a partition for its owners, as a hint.
func (lc *localCopies) Hinted(p store.Partition) bool {
	return !lc.stores(p) && lc.partitions[p].record().hinted > 0
}

// hintBytes returns the size of the hints stored here.
func (lc *localCopies) hintBytes() (bytes int64) {
	for i, p := range lc.partitions {
		if !lc.stores(store.Partition(i)) {
			bytes += p.record().hinted
		}
	}
	return bytes
}

func (lc *localCopies) getLocal(ks []store.Key) ([]crdt.Row, error) {
	rows, room := make([]crdt.Row, len(ks)), make([]byte, 0, 64)
	err := lc.engine.View(func(snapshot store.Snapshot) error {
		for i, k := range ks {
			var err error
			if rows[i], _, err = readRowIn(room, snapshot, k); err != nil {
				return err
			}
		}
		return nil
	})
	return rows, err
}

// encodedRows returns rows as they are stored.
func (lc *localCopies) encodedRows(ks []store.Key) (rows []byte, err error) {
	room := make([]byte, 0, 64)
	err = lc.engine.View(func(snapshot store.Snapshot) error {
		for _, k := range ks {
			row, stored, err := snapshot.Get(append(dataPrefix(room, k.Slot, k.Family), k.Sort...))
			switch {
			case err != nil:
				return err
			case len(rows)+len(row) > wire.MaxFound:
				return wire.ErrTooMuch
			case stored:
				rows = append(rows, row...)
			default:
				rows = crdt.Row{}.Append(rows)
			}
		}
		return nil
	})
	return rows, err
}

func (lc *localCopies) scanLocal(r store.Range) (out []store.Entry, err error) {
	err = lc.engine.View(func(snapshot store.Snapshot) (err error) {
		out, err = scanRange(snapshot, r)
		return err
	})
	return out, err
}

func (lc *localCopies) scanManyLocal(rs []store.Range) (found [][]store.Entry, err error) {
	found = make([][]store.Entry, len(rs))
	for i := 0; i < len(rs) && err == nil; i++ {
		found[i], err = lc.scanLocal(rs[i])
	}
	return found, err
}

func scanRange(snapshot store.Snapshot, r store.Range) (out []store.Entry, err error) {
	prefix := dataKey(store.Key{Slot: r.Slot, Family: r.Family, Sort: r.Prefix})
	var after []byte
	if r.After != "" {
		after = dataKey(store.Key{Slot: r.Slot, Family: r.Family, Sort: r.After})
	}
	var failed error
	err = snapshot.Scan(prefix, after, r.Reverse, func(key, value []byte) bool {
		if bytes.Equal(key, after) {
			return true
		}
		var e store.Entry
		if e, failed = readEntry(key, value); failed != nil {
			return false
		}
		if e.Row.Exists() {
			out = append(out, e)
		}
		return len(out) < r.Limit
	})
	if err == nil {
		err = failed
	}
	return out, err
}

// countLocal returns the number of rows that scanLocal would return for each range.
func (lc *localCopies) countLocal(rs []store.Range) ([]int, error) {
	counts := make([]int, len(rs))
	err := lc.engine.View(func(snapshot store.Snapshot) (err error) {
		for i, r := range rs {
			if counts[i], err = countRange(snapshot, r); err != nil {
				break
			}
		}
		return err
	})
	return counts, err
}

func countRange(snapshot store.Snapshot, r store.Range) (n int, err error) {
	prefix := dataKey(store.Key{Slot: r.Slot, Family: r.Family, Sort: r.Prefix})
	var after []byte
	if r.After != "" {
		after = dataKey(store.Key{Slot: r.Slot, Family: r.Family, Sort: r.After})
	}
	var failed error
	err = snapshot.Scan(prefix, after, r.Reverse, func(key, value []byte) bool {
		if bytes.Equal(key, after) {
			return true
		}
		var exists bool
		if exists, failed = crdt.EncodedExists(value); exists {
			n++
		}
		return failed == nil && n < r.Limit
	})
	return n, errors.Join(err, failed)
}

// readEntry decodes an entry of a scan. The result does not alias key or value.
func readEntry(key, value []byte) (store.Entry, error) {
	k, err := parseDataKey(key)
	if err != nil {
		return store.Entry{}, err
	}
	row, _, err := crdt.ConsumeRow(bytes.Clone(value))
	return store.Entry{Key: k, Row: row}, err
}

// withoutValues returns only the dots and times of a row's births.
func withoutValues(row crdt.Row) crdt.Row {
	births := slices.Clone(row.Births)
	for i := range births {
		births[i].Value = nil
	}
	return crdt.Row{Births: births}
}

// scanIndexLocal reads this node's index for some partitions, which it must serve.
func (lc *localCopies) scanIndexLocal(r store.IndexRange, wanted []bool) ([]store.Entry, error) {
	out, err := lc.scanIndexHeld(r, func(slot store.Slot) bool { return wanted[lc.partitionOf(slot)] })
	if err == nil && !lc.servesAll(wanted) {
		err = wire.ErrNotServing // as in readHere
	}
	return out, err
}

// scanIndexHeld reads this node's index for some slots.
func (lc *localCopies) scanIndexHeld(r store.IndexRange, wanted func(store.Slot) bool) ([]store.Entry, error) {
	var out []store.Entry
	keyOf := indexKey
	if r.Public {
		keyOf = publicKey
	}
	prefix := keyOf(r.Family, "")
	var after []byte
	if r.After != "" {
		after = keyOf(r.Family, r.After)
	}
	err := lc.engine.View(func(snapshot store.Snapshot) error {
		var failed error
		err := snapshot.Scan(prefix, after, r.Reverse, func(key, value []byte) bool {
			if len(value) != 2 || bytes.Equal(key, after) {
				return true
			}
			k := store.Key{
				Slot:   store.Slot(binary.BigEndian.Uint16(value)),
				Family: r.Family, Sort: string(key[len(prefix):]),
			}
			if !wanted(k.Slot) {
				return true
			}
			var row crdt.Row
			if row, _, failed = readRow(snapshot, k); failed != nil {
				return false
			}
			if r.KeysOnly {
				row = withoutValues(row)
			}
			if row.Exists() {
				out = append(out, store.Entry{Key: k, Row: row})
			}
			return len(out) < r.Limit
		})
		if err == nil {
			err = failed
		}
		return err
	})
	return out, err
}

// ScanIndexHere reads rows of an indexed family in some partitions from this node's own
// copies. It returns store.ErrUnavailable if the node does not own one of the partitions
// or has not caught up with it.
func (lc *localCopies) ScanIndexHere(r store.IndexRange, partitions []store.Partition) ([]store.Entry, error) {
	wanted := make([]bool, len(lc.partitions))
	for _, p := range partitions {
		if int(p) >= len(wanted) {
			return nil, fmt.Errorf("replica: partition %d: %w", p, store.ErrNotFound)
		}
		wanted[p] = true
	}
	entries, err := lc.scanIndexLocal(r, wanted)
	if errors.Is(err, wire.ErrNotServing) {
		return nil, fmt.Errorf("replica: %w: this node does not serve all of the partitions", store.ErrUnavailable)
	}
	return entries, err
}

// ScanIndexHeld reads rows of an indexed family as they are on this node's disk, whether or not
// it owns their partitions and has caught up with them.
func (lc *localCopies) ScanIndexHeld(r store.IndexRange) ([]store.Entry, error) {
	return lc.scanIndexHeld(r, func(store.Slot) bool { return true })
}

// scanPartition calls visit for the stored rows of a partition after a key, in order.
func (lc *localCopies) scanPartition(
	snapshot store.Snapshot, p store.Partition, after []byte, visit func(key, value []byte) (bool, error),
) error {
	first, last := lc.placement.Load().ring.Slots(p)
	from := dataPrefix(nil, first, 0)
	if len(after) > 0 {
		from = after
	}
	end := dataPrefix(nil, last, 255)
	var failed error
	err := snapshot.Scan([]byte{spaceData}, from, false, func(key, value []byte) bool {
		if bytes.Equal(key, after) {
			return true
		}
		if len(key) < len(end) || bytes.Compare(key[:len(end)], end) > 0 {
			return false
		}
		more, err := visit(key, value)
		failed = err
		return more && err == nil
	})
	return errors.Join(err, failed)
}
