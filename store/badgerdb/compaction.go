package badgerdb

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"runtime/debug"
	"slices"
	"sort"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/badger/v4/y"

	"grapevine/store/badgerdb/internal/workaround"
)

// maxOverlap is the maximum number of next-level tables that a new table, or several tables
// compacted together, may span. It limits the work of one compaction.
const maxOverlap = 12

// compressionRatio is the approximate ratio of the size of a table's entries to the size of its
// file.
const compressionRatio = 2

var (
	errStopped    = errors.New("the engine is closing")
	errUnreadable = errors.New("a table cannot be read")
)

// compaction merges tables of one level with those of a lower level that share their keys. Only one
// exists at a time, and nothing else removes tables.
type compaction struct {
	workaround.Change
	badger     *badger.DB
	below      []*table.Table // the overlapping tables of the level after To
	bottom     bool           // no level after To has any of these keys
	tableBytes int64          // before compression
	// fits, if set, is asked before each table, so that a compaction never takes the last of the disk from a commit.
	fits func(bytes uint64) error
}

// fullestLevel returns the level that most needs a compaction, if any does. Badger computes how large
// each should be.
func fullestLevel(db *badger.DB) (level int, due bool) {
	l := slices.MaxFunc(db.Levels(), func(a, b badger.LevelInfo) int { return cmp.Compare(a.Adjusted, b.Adjusted) })
	return l.Level, l.Score >= 1
}

// plan returns the compaction of a level that has tables: all of level 0 into the base level, or some
// tables of another into the next.
func plan(db *badger.DB, from int) *compaction {
	levels := db.Levels()
	c := &compaction{badger: db, Change: workaround.Change{From: from, To: from + 1, Upper: workaround.Tables(db, from)}, bottom: true}
	if from == 0 {
		// When the data shrinks, the base level moves down. New rows must not pass older ones above it.
		c.To = slices.IndexFunc(levels, func(l badger.LevelInfo) bool { return l.IsBaseLevel || l.Level > 0 && l.NumTables > 0 })
	} else {
		c.Upper = nextTables(c.Upper, workaround.Tables(db, c.To))
	}
	c.Lower, c.tableBytes = tablesInRange(workaround.Tables(db, c.To), c.Upper), compressionRatio*levels[c.To].TargetFileSize
	for n := len(levels) - 1; n > c.To; n-- {
		c.below = tablesInRange(workaround.Tables(db, n), slices.Concat(c.Upper, c.Lower))
		c.bottom = c.bottom && len(c.below) == 0
	}
	return c
}

// nextTables returns the tables of a level that follow the keys last compacted into the next level.
// Going through the keys round-robin picks the range in which the most rows have accumulated, for
// the same work in the next level.
func nextTables(level, next []*table.Table) []*table.Table {
	if len(next) > 0 {
		done := y.ParseKey(slices.MaxFunc(next, func(a, b *table.Table) int { return cmp.Compare(a.ID(), b.ID()) }).Biggest())
		level = level[max(0, slices.IndexFunc(level, func(t *table.Table) bool { return bytes.Compare(y.ParseKey(t.Biggest()), done) > 0 })):]
	}
	n := min(len(level), maxOverlap)
	for n > 1 && len(tablesInRange(next, level[:n])) > maxOverlap {
		n--
	}
	return level[:n]
}

// tablesInRange returns the tables of a level that overlap the key range spanned by others. The
// level must not be level 0.
func tablesInRange(level, others []*table.Table) []*table.Table {
	var ends [][]byte
	for _, t := range others {
		ends = append(ends, y.ParseKey(t.Smallest()), y.ParseKey(t.Biggest()))
	}
	least, greatest := slices.MinFunc(ends, bytes.Compare), slices.MaxFunc(ends, bytes.Compare)
	first := sort.Search(len(level), func(i int) bool { return bytes.Compare(y.ParseKey(level[i].Biggest()), least) >= 0 })
	end := sort.Search(len(level), func(i int) bool { return bytes.Compare(y.ParseKey(level[i].Smallest()), greatest) > 0 })
	return level[first:end]
}

// write writes and returns the new tables. They are durable and contain everything visible to views
// at version oldest or later. If it fails, nothing has changed.
func (c *compaction) write(oldest uint64, stop <-chan struct{}) (tables []*table.Table, err error) {
	workaround.SetReadAhead(slices.Concat(c.Upper, c.Lower), true)
	sources := []y.Iterator{table.NewConcatIterator(c.Lower, table.NOCACHE)}
	for _, t := range c.Upper {
		sources = append(sources, t.NewIterator(table.NOCACHE))
	}
	m := &merge{Iterator: table.NewMergeIterator(sources, false), oldest: oldest, bottom: c.bottom}
	defer m.Close()
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true))
	defer func() {
		if p := recover(); p != nil { // caused by damage, or by an I/O fault in a memory map
			err = fmt.Errorf("%w: %v", errUnreadable, p)
		}
		if err != nil {
			tables, err = nil, errors.Join(err, workaround.Release(tables))
		}
	}()
	m.Rewind()
	for m.skip(); m.Valid(); {
		select {
		case <-stop:
			return tables, errStopped
		default:
		}
		if c.fits != nil {
			if err := c.fits(uint64(2 * c.tableBytes)); err != nil {
				return tables, err
			}
		}
		t, err := workaround.CreateTable(c.badger, func(b *table.Builder) { c.fill(b, m) })
		if err != nil {
			return tables, err
		}
		tables = append(tables, t)
	}
	if err := workaround.IteratorError(m.Iterator); err != nil {
		return tables, fmt.Errorf("%w: %w", errUnreadable, err)
	}
	return tables, syncDir(c.badger.Opts().Dir)
}

// fill adds the next entries to a table. The versions of a key stay together. A table ends at a
// table boundary of the next level, unless that would double its size, because a next-level table
// that overlaps two tables is rewritten for each.
func (c *compaction) fill(b *table.Builder, m *merge) {
	for size, spanned := int64(0), 0; m.Valid(); m.skip() {
		key, value := m.Key(), m.Value()
		full := 2 * c.tableBytes
		for ; len(c.below) > 0 && y.CompareKeys(c.below[0].Biggest(), key) < 0; c.below = c.below[1:] {
			spanned, full = spanned+1, c.tableBytes
		}
		if len(c.below) == 0 {
			full = c.tableBytes
		}
		if b.Empty() {
			spanned = 0
		} else if m.newKey && (size >= full || spanned >= maxOverlap) {
			return
		}
		b.Add(key, value, 0)
		size += int64(len(key) + len(value.Value))
		m.Next()
	}
}

// install replaces the old tables with the new ones.
func (c *compaction) install(tables []*table.Table) error {
	return workaround.Replace(c.badger, c.Change, tables)
}

// merge reads the entries of several tables: by key, and the newest version first.
type merge struct {
	y.Iterator
	oldest uint64 // no view reads an earlier version
	bottom bool   // no other table has earlier versions, so a deletion has nothing to hide

	last    []byte // the key and version last examined
	settled bool   // every view sees that version or a later one
	newKey  bool   // the entry is the first of its key
}

// skip advances past the entries that no view needs.
func (m *merge) skip() {
	for ; m.Valid(); m.Next() {
		if m.newKey = !y.SameKey(m.Key(), m.last); !m.newKey && m.settled {
			continue
		}
		m.last, m.settled = append(m.last[:0], m.Key()...), y.ParseTs(m.Key()) <= m.oldest
		if !m.settled || !m.bottom || m.Value().Meta&workaround.Deletion == 0 {
			return
		}
	}
}
