package badgerdb

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/dgraph-io/badger/v4"
)

// reserve returns how many bytes the engine may still write after it starts rejecting commits. It
// then moves the last buffers and keeps compacting. A compaction writes its output before it
// removes its input, which a view may keep alive during the next compaction. The reserve therefore
// covers two compactions: one of level 0 into the base level, and one of other tables into those
// that overlap them.
func reserve(tables []badger.TableInfo, base int) uint64 {
	levels := map[int][]badger.TableInfo{}
	bytesOf := map[int]uint64{}
	for _, t := range tables {
		levels[t.Level] = append(levels[t.Level], t)
		bytesOf[t.Level] += uint64(t.OnDiskSize)
	}
	var largest uint64
	for level, tables := range levels {
		if level == 0 {
			continue
		}
		below := slices.SortedFunc(slices.Values(levels[level+1]), func(a, b badger.TableInfo) int { return bytes.Compare(a.Left, b.Left) })
		largest = max(largest, largestTablesSize(tables)+largestTablesSize(below))
		for _, t := range tables { // a single table may overlap any number of tables
			largest = max(largest, uint64(t.OnDiskSize)+overlapping(below, t))
		}
	}
	return bufferReserve + bytesOf[0] + bytesOf[base] + largest
}

// largestTablesSize returns the total size of the maxOverlap largest tables of a level.
func largestTablesSize(level []badger.TableInfo) (size uint64) {
	bySize := slices.SortedFunc(slices.Values(level), func(a, b badger.TableInfo) int { return cmp.Compare(b.OnDiskSize, a.OnDiskSize) })
	for _, t := range bySize[:min(len(bySize), maxOverlap)] {
		size += uint64(t.OnDiskSize)
	}
	return size
}

// overlapping returns the total size of the tables of a level that overlap t. level must be in key
// order.
func overlapping(level []badger.TableInfo, t badger.TableInfo) (size uint64) {
	first, _ := slices.BinarySearchFunc(level, t.Left, func(a badger.TableInfo, left []byte) int { return bytes.Compare(a.Right, left) })
	for _, other := range level[first:] {
		if bytes.Compare(other.Left, t.Right) > 0 {
			break
		}
		size += uint64(other.OnDiskSize)
	}
	return size
}

// reserve returns how many bytes the engine's background work may currently write.
func (db *DB) reserve() uint64 {
	base := 0
	for _, l := range db.badger.Levels() {
		if l.IsBaseLevel {
			base = l.Level
		}
	}
	return reserve(db.badger.Tables(), base)
}
