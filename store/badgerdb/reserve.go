package badgerdb

import (
	"bytes"
	"cmp"
	"slices"

	"github.com/dgraph-io/badger/v4"
)

// reserve returns how many bytes the engine may still write after commits are refused. It then
// moves the last buffers, and goes on compacting. A compaction writes its result before
// it removes what it has read, which a view may keep during the next. So there is room for two: one
// of level 0 into the base level, and one of other tables into those that overlap them.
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
		largest = max(largest, mostInTurn(tables)+mostInTurn(below))
		for _, t := range tables { // one alone may overlap any number
			largest = max(largest, uint64(t.OnDiskSize)+overlapping(below, t))
		}
	}
	return minOpenBytes + bytesOf[0] + bytesOf[base] + largest
}

// mostInTurn returns the size of the maxOverlap largest tables of a level.
func mostInTurn(level []badger.TableInfo) (size uint64) {
	bySize := slices.SortedFunc(slices.Values(level), func(a, b badger.TableInfo) int { return cmp.Compare(b.OnDiskSize, a.OnDiskSize) })
	for _, t := range bySize[:min(len(bySize), maxOverlap)] {
		size += uint64(t.OnDiskSize)
	}
	return size
}

// overlapping returns the size of the tables of a level, in the order of their keys, that
// share keys with t.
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

// reserve returns what the engine may write by itself at present.
func (db *DB) reserve() uint64 {
	base := 0
	for _, l := range db.badger.Levels() {
		if l.IsBaseLevel {
			base = l.Level
		}
	}
	return reserve(db.badger.Tables(), base)
}
