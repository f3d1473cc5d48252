package badgerdb

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"slices"
	"sort"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/pb"
	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/badger/v4/y"
)

// maxOverlap is how many tables of the next level a new table may span, or several that are compacted
// together, so that a compaction is a bounded piece of work.
const maxOverlap = 12

var (
	errStopped    = errors.New("the engine closes")
	errUnreadable = errors.New("a table cannot be read")
)

// compaction merges tables of one level with those of a lower level that share their keys. Only one
// exists at a time, and nothing else removes tables.
type compaction struct {
	badger       *badger.DB
	from, to     int
	upper, lower []*table.Table
	below        []*table.Table // of the level after to, with the same keys
	bottom       bool           // no level after to has any of these keys
	tableBytes   int64
}

// fullestLevel returns the level that most needs a compaction, if any does. Badger reckons how large
// each should be.
func fullestLevel(db *badger.DB) (level int, due bool) {
	l := slices.MaxFunc(db.Levels(), func(a, b badger.LevelInfo) int { return cmp.Compare(a.Adjusted, b.Adjusted) })
	return l.Level, l.Score >= 1
}

// plan returns the compaction of a level that has tables: all of level 0 into the base level, or some
// tables of another into the next.
func plan(db *badger.DB, from int) *compaction {
	levels := db.Levels()
	c := &compaction{badger: db, from: from, to: from + 1, upper: tablesOf(db, from), bottom: true}
	if from == 0 {
		c.to = slices.IndexFunc(levels, func(l badger.LevelInfo) bool { return l.IsBaseLevel })
	} else {
		c.upper = inTurn(c.upper, tablesOf(db, c.to))
	}
	c.lower, c.tableBytes = among(tablesOf(db, c.to), c.upper), levels[c.to].TargetFileSize
	for n := len(levels) - 1; n > c.to; n-- {
		c.below = among(tablesOf(db, n), slices.Concat(c.upper, c.lower))
		c.bottom = c.bottom && len(c.below) == 0
	}
	return c
}

// inTurn returns the tables of a level that follow the keys which were last compacted into the next
// level. Going round the keys finds them where most have collected, for the same work in the next level.
func inTurn(level, next []*table.Table) []*table.Table {
	if len(next) > 0 {
		done := y.ParseKey(slices.MaxFunc(next, func(a, b *table.Table) int { return cmp.Compare(a.ID(), b.ID()) }).Biggest())
		level = level[max(0, slices.IndexFunc(level, func(t *table.Table) bool { return bytes.Compare(y.ParseKey(t.Biggest()), done) > 0 })):]
	}
	n := min(len(level), maxOverlap)
	for n > 1 && len(among(next, level[:n])) > maxOverlap {
		n--
	}
	return level[:n]
}

func tablesOf(db *badger.DB, level int) (tables []*table.Table) {
	eachTable(db, level, func(t *table.Table) { tables = append(tables, t) })
	return tables
}

// among returns the tables of a level after 0 that have keys between the least and the greatest of others.
func among(level, others []*table.Table) []*table.Table {
	var ends [][]byte
	for _, t := range others {
		ends = append(ends, y.ParseKey(t.Smallest()), y.ParseKey(t.Biggest()))
	}
	least, greatest := slices.MinFunc(ends, bytes.Compare), slices.MaxFunc(ends, bytes.Compare)
	first := sort.Search(len(level), func(i int) bool { return bytes.Compare(y.ParseKey(level[i].Biggest()), least) >= 0 })
	end := sort.Search(len(level), func(i int) bool { return bytes.Compare(y.ParseKey(level[i].Smallest()), greatest) > 0 })
	return level[first:end]
}

// write returns the new tables, which are durable and have what the views from version oldest on can
// see. After an error nothing has changed.
func (c *compaction) write(oldest uint64, stop <-chan struct{}) (tables []*table.Table, err error) {
	m := &merge{oldest: oldest, bottom: c.bottom}
	for m.begin(append(slices.Collect(slices.Chunk(c.upper, 1)), c.lower)...); m.valid() && err == nil; {
		select {
		case <-stop:
			err = errStopped
		default:
			var t *table.Table
			if t, err = createTable(c.badger, func(b *builder) { c.fill(b, m) }); err == nil {
				tables = append(tables, t)
			}
		}
	}
	if m.err != nil {
		err = fmt.Errorf("%w: %w", errUnreadable, m.err)
	}
	if err == nil {
		err = syncDir(c.badger.Opts().Dir)
	}
	if err != nil {
		return nil, errors.Join(err, release(tables))
	}
	return tables, nil
}

// fill adds the next entries to a table. The versions of a key stay together. A table ends where
// one of the next level does, unless that doubles its size: one that two tables reach into is
// rewritten for each.
func (c *compaction) fill(b *builder, m *merge) {
	for spanned := 0; m.valid(); m.next() {
		key, value := m.entry()
		full := 2 * c.tableBytes
		for ; len(c.below) > 0 && y.CompareKeys(c.below[0].Biggest(), key) < 0; c.below = c.below[1:] {
			spanned, full = spanned+1, c.tableBytes
		}
		if len(c.below) == 0 {
			full = c.tableBytes
		}
		if len(b.hashes) == 0 {
			spanned = 0
		} else if m.newKey && (int64(b.stored) >= full || spanned >= maxOverlap) {
			return
		}
		b.add(key, value[:flagBytes], value[flagBytes:])
	}
}

// install puts the new tables in the place of the old. After an error only reopening tells which the
// manifest has, so the files of both stay.
func (c *compaction) install(tables []*table.Table) error {
	var changes []*pb.ManifestChange
	for _, t := range tables {
		changes = append(changes, &pb.ManifestChange{Op: pb.ManifestChange_CREATE, Id: t.ID(), Level: uint32(c.to), Compression: uint32(t.CompressionType())})
	}
	for _, t := range slices.Concat(c.upper, c.lower) {
		changes = append(changes, &pb.ManifestChange{Op: pb.ManifestChange_DELETE, Id: t.ID()})
	}
	if err := addChanges(manifestOf(c.badger), changes, c.badger.Opts()); err != nil {
		for _, t := range tables {
			err = errors.Join(err, t.Close(-1))
		}
		return err
	}
	// Readers collect tables from the top down, so the lower level gets the rows first.
	return errors.Join(
		replaceTables(levelOf(c.badger, c.to).UnsafePointer(), c.lower, tables),
		deleteTables(levelOf(c.badger, c.from).UnsafePointer(), c.upper),
		release(tables))
}

// release lets go of new tables. Those that are in no level are removed.
func release(tables []*table.Table) (err error) {
	for _, t := range tables {
		err = errors.Join(err, t.DecrRef())
	}
	return err
}
