package badgerdb

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/badger/v4/y"

	"grapevine/store"
	"grapevine/store/badgerdb/internal/workaround"
)

// layerOf returns a buffer with n operations.
func layerOf(version uint64, n int, op func(i int) store.BatchOp) layer {
	var data []byte
	for i := range n {
		data = appendOp(data, op(i))
	}
	return newBuffer(version, data).add(0, len(data))
}

// timelineLayer returns a buffer with the next n entries of a hundred home timelines.
func timelineLayer(version uint64, n int) layer {
	return layerOf(version, n, func(i int) store.BatchOp {
		i += int(version-1) * n
		return store.BatchOp{Key: fmt.Appendf(nil, "d%03d%026d/%026d", i%100, i%100*7919, i/100*104729), Value: fmt.Appendf(nil, "%022d", i/25)}
	})
}

// smallTree opens a Badger in which some kilobytes fill several levels.
func smallTree(t *testing.T, dir string) *badger.DB {
	t.Helper()
	db, err := badger.OpenManaged(badgerOptions(Config{Dir: dir}).WithLogger(nil).
		WithBlockSize(256).WithBaseTableSize(512).WithBaseLevelSize(2 << 10).WithLevelSizeMultiplier(2).WithNumLevelZeroTables(3))
	must(t, err)
	t.Cleanup(func() { must(t, db.Close()) })
	return db
}

// rowsAt returns what Badger's own iterator finds at a version.
func rowsAt(t *testing.T, db *badger.DB, version uint64) model {
	t.Helper()
	txn, rows := db.NewTransactionAt(version, false), model{}
	defer txn.Discard()
	it := txn.NewIterator(badger.IteratorOptions{Prefix: []byte{dataPrefix}})
	defer it.Close()
	for it.Rewind(); it.Valid(); it.Next() {
		value, err := it.Item().ValueCopy(nil)
		must(t, err)
		rows[string(it.Item().Key()[1:])] = string(value)
	}
	return rows
}

// moveSome adds a version with random operations on a range of keys, and returns the model after them.
func (m model) moveSome(t *testing.T, db *badger.DB, version uint64, random *rand.Rand) model {
	t.Helper()
	next, first, keys := maps.Clone(m), random.IntN(500), 1+random.IntN(500)
	must(t, move(db, layerOf(version, random.IntN(120), func(int) store.BatchOp {
		key := fmt.Sprint(first + random.IntN(keys)) // some keys are prefixes of others
		if random.IntN(4) == 0 {
			delete(next, key)
			return store.BatchOp{Key: []byte(key), Delete: true}
		}
		next[key] = fmt.Sprint(random.Uint64())[1:]
		return store.BatchOp{Key: []byte(key), Value: []byte(next[key])}
	})))
	return next
}

func compactLevel(t *testing.T, db *badger.DB, level int, oldest uint64) {
	t.Helper()
	c := plan(db, level)
	tables, err := c.write(oldest, nil)
	must(t, err)
	must(t, c.install(tables))
}

func TestCompactionsKeepOnlyVersionsVisibleToViews(t *testing.T) {
	t.Parallel()
	for seed := range uint64(4) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()
			db, random := smallTree(t, t.TempDir()), rand.New(rand.NewPCG(seed, 0))
			versions, oldest, deepest := []model{{}}, uint64(0), 0
			for version := uint64(1); version <= 45; version++ {
				versions = append(versions, versions[version-1].moveSome(t, db, version, random))
				oldest += random.Uint64N(version - oldest + 1)
				for level, due := fullestLevel(db); due; level, due = fullestLevel(db) {
					compactLevel(t, db, level, oldest)
				}
				for v := oldest; v <= version; v++ {
					if got := rowsAt(t, db, v); !maps.Equal(got, versions[v]) {
						t.Fatalf("after version %d, version %d has\n%v, want\n%v", version, v, got, versions[v])
					}
				}
				deepest = max(deepest, checkLevels(t, db))
			}
			if deepest < 3 {
				t.Errorf("only %d levels were used", deepest)
			}

			last := uint64(len(versions))
			must(t, move(db, layerOf(last, 1000, func(i int) store.BatchOp { return store.BatchOp{Key: fmt.Append(nil, i), Delete: true} })))
			for level := range db.Opts().MaxLevels - 1 {
				for len(workaround.Tables(db, level)) > 0 {
					compactLevel(t, db, level, last)
				}
			}
			if left := db.Tables(); len(left) != 1 || left[0].KeyCount != 1 || len(tableFiles(t, db.Opts().Dir)) != 1 {
				t.Errorf("want nothing but the key %q, have %+v in %v", wholeKey, left, tableFiles(t, db.Opts().Dir))
			}
		})
	}
}

// checkLevels checks that no key is in two tables of a level after 0, and returns how many have tables.
func checkLevels(t *testing.T, db *badger.DB) (used int) {
	t.Helper()
	for level := 1; level < db.Opts().MaxLevels; level++ {
		tables := workaround.Tables(db, level)
		used += min(len(tables), 1)
		for i := 1; i < len(tables); i++ {
			if end, next := y.ParseKey(tables[i-1].Biggest()), y.ParseKey(tables[i].Smallest()); bytes.Compare(end, next) >= 0 {
				t.Fatalf("in level %d a table ends with %q, and the next begins with %q", level, end, next)
			}
		}
	}
	return used
}

func tableFiles(t *testing.T, dir string) []string {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*.sst"))
	must(t, err)
	return names
}

func TestACompactionThatIsStoppedOrKilledLosesNothing(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	db, random, want := smallTree(t, dir), rand.New(rand.NewPCG(1, 2)), model{}
	for version := range uint64(6) {
		if want = want.moveSome(t, db, version+1, random); version == 2 {
			compactLevel(t, db, 0, version)
		}
	}
	before, stopped := tableFiles(t, dir), make(chan struct{})
	close(stopped)
	if _, err := plan(db, 0).write(6, stopped); !errors.Is(err, errStopped) {
		t.Errorf("stopped with %v", err)
	}
	last, _ := table.ParseFileID(before[len(before)-1])
	must(t, os.Mkdir(table.NewFilename(last+2, dir), 0o700))
	if _, err := plan(db, 0).write(6, nil); !errors.Is(err, os.ErrExist) || len(tableFiles(t, dir)) != len(before)+1 {
		t.Errorf("without its second table: %v; had %v, has %v", err, before, tableFiles(t, dir))
	}

	c := plan(db, 0)
	tables, err := c.write(6, nil)
	must(t, err)
	written := copyOf(t, dir)
	for _, old := range slices.Concat(c.Upper, c.Lower) {
		old.IncrRef() // as a reader would
		defer old.DecrRef()
	}
	must(t, c.install(tables))
	for when, image := range map[string]string{"before the manifest has changed": written, "before the old tables are removed": copyOf(t, dir)} {
		if got := rowsAt(t, smallTree(t, image), 6); !maps.Equal(got, want) {
			t.Errorf("killed %s, it has\n%v, want\n%v", when, got, want)
		}
	}
}

func TestADeletionStaysWhileADeeperLevelHasItsRow(t *testing.T) {
	t.Parallel()
	db := smallTree(t, t.TempDir())
	place := func(level int, version uint64, flag byte, keys ...string) {
		made, err := workaround.CreateTable(db, func(b *table.Builder) {
			for _, key := range keys {
				b.Add(y.KeyWithTs(storedKey([]byte(key)), version), y.ValueStruct{Meta: flag}, 0)
			}
		})
		must(t, err)
		must(t, workaround.Replace(db, workaround.Change{To: level}, []*table.Table{made}))
	}
	place(6, 1, 0, "a")
	place(5, 2, workaround.Deletion, "a", "z")
	place(4, 3, 0, "m") // shares no key with level 6
	compactLevel(t, db, 4, 3)
	if got := rowsAt(t, db, 3); !maps.Equal(got, model{"m": ""}) {
		t.Errorf("has %v", got)
	}
}

func TestDuplicateVersionIsKeptOnce(t *testing.T) {
	t.Parallel()
	db := smallTree(t, t.TempDir())
	must(t, errors.Join(move(db, timelineLayer(1, 3)), move(db, timelineLayer(1, 3))))
	compactLevel(t, db, 0, 0)
	if got := db.Tables(); len(got) != 1 || got[0].KeyCount != 4 {
		t.Errorf("want 3 rows and %q, have %+v", wholeKey, got)
	}
}

func TestNewTablesLimitOverlapAndAlignWithNextLevel(t *testing.T) {
	t.Parallel()
	for _, step := range []int{5, 400} {
		db, random := smallTree(t, t.TempDir()), rand.New(rand.NewPCG(1, 2))
		every := func(version uint64, step int) {
			must(t, move(db, layerOf(version, 4000/step, func(i int) store.BatchOp {
				return store.BatchOp{Key: fmt.Appendf(nil, "%04d", i*step), Value: fmt.Append(nil, random.Uint64()>>random.IntN(64))}
			})))
		}
		every(1, 1)
		compactLevel(t, db, 0, 1)
		every(2, step)
		c := plan(db, 0)
		c.To, c.Lower, c.below, c.bottom = 5, nil, workaround.Tables(db, 6), false
		tables, err := c.write(2, nil)
		must(t, err)
		var before []*table.Table
		for _, made := range tables {
			under := tablesInRange(workaround.Tables(db, 6), []*table.Table{made})
			if len(under) > maxOverlap {
				t.Errorf("%q to %q spans %d tables", made.Smallest(), made.Biggest(), len(under))
			}
			if slices.Contains(before, under[0]) {
				t.Errorf("%q begins in the table in which another ends", made.Smallest())
			}
			before = under
		}
		must(t, c.install(tables))
	}
}

func TestWriteAmplificationIsLow(t *testing.T) {
	if testing.Short() {
		t.Skip("writes a lot of data")
	}
	t.Parallel()
	db, err := badger.OpenManaged(badgerOptions(Config{Dir: t.TempDir()}).WithLogger(nil).
		WithBlockSize(512).WithBaseTableSize(4 << 10).WithBaseLevelSize(96 << 10).WithNumLevelZeroTables(2))
	must(t, err)
	defer func() { must(t, db.Close()) }()
	random := rand.New(rand.NewPCG(1, 2))
	size := func(tables []*table.Table) (sum int64) {
		for _, t := range tables {
			sum += t.Size()
		}
		return sum
	}
	var moved, rewritten int64
	for version := uint64(1); version <= 40; version++ {
		must(t, move(db, layerOf(version, 1000, func(int) store.BatchOp {
			return store.BatchOp{Key: fmt.Append(nil, random.Uint64()), Value: fmt.Append(nil, random.Uint64())}
		})))
		for level, due := fullestLevel(db); due; level, due = fullestLevel(db) {
			c := plan(db, level)
			if level == 0 {
				moved += size(c.Upper)
			} else if len(c.Upper) > maxOverlap || len(c.Upper) > 1 && len(c.Lower) > maxOverlap {
				t.Errorf("%d tables are merged into %d", len(c.Upper), len(c.Lower))
			}
			tables, err := c.write(version, nil)
			must(t, err)
			rewritten += size(tables)
			must(t, c.install(tables))
		}
	}
	if times := float64(rewritten) / float64(moved); times > 6 {
		t.Errorf("a row is rewritten %.2f times in %d levels", times, checkLevels(t, db))
	}
}

func TestAnOpenViewOutlastsCompactions(t *testing.T) {
	t.Parallel()
	db, random := opened(t, t.TempDir()), rand.New(rand.NewPCG(1, 2))
	now := model{}.change(t, db, random)
	rotateSlowly(t, db)()
	then := now
	must(t, db.View(func(old store.Snapshot) error {
		for range maxLevel0 + 2 {
			now = now.change(t, db, random)
			rotateSlowly(t, db)()
			must(t, db.View(func(s store.Snapshot) error { return now.compare(s, random) }))
		}
		return then.compare(old, random)
	}))
}

func TestAMoveWaitsForRoomUnlessTheEngineCloses(t *testing.T) {
	t.Parallel()
	db := &DB{space: &watermark{measure: freeBytesIn(".")}, badger: smallTree(t, t.TempDir()), views: newViews(maxLevel0), log: slog.New(slog.DiscardHandler)}
	for version := range uint64(maxLevel0) {
		must(t, move(db.badger, timelineLayer(version+1, 10)))
	}
	for _, closed := range []bool{true, false} {
		db.closing, db.compactor = make(chan struct{}), newCompactor(db)
		end := sync.OnceFunc(func() { close(db.closing) })
		if closed {
			end()
		}
		db.workers.Go(db.compactor.run)
		db.compactor.awaitRoom()
		if n := len(workaround.Tables(db.badger, 0)); (n == maxLevel0) != closed {
			t.Errorf("closed %v: went on with %d tables in level 0", closed, n)
		}
		end()
		db.workers.Wait()
	}
}

func TestWritersSlowDownBeforeLevel0IsFull(t *testing.T) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		log := make(lines, 2)
		db, err := Open(t.Context(), Config{Dir: t.TempDir(), MinFreeBytes: 1, Log: slog.New(slog.NewTextHandler(log, nil))})
		must(t, err)
		defer func() { must(t, db.Close()) }()
		synctest.Wait()
		rouse := db.compactor.added
		db.compactor.added = nil // the compactor is not notified of new tables
		var b store.Batch
		b.Put([]byte("k"), make([]byte, 256<<10))
		timeOf1MiB := func() time.Duration {
			var start time.Time
			for i := range 3 + 4 { // the first commits may use the limiter's burst
				if i == 3 {
					start = time.Now()
				}
				must(t, db.Commit(t.Context(), &b))
			}
			return time.Since(start)
		}
		want := map[int]time.Duration{11: time.Second / 16, 12: time.Second / 8, 13: time.Second / 4, 14: time.Second / 2, 15: time.Second}
		for tables := range maxLevel0 + 1 {
			if took := timeOf1MiB(); (took - want[tables]).Abs() > want[tables]/100 {
				t.Errorf("with %d tables in level 0, 1 MiB takes %v, want %v", tables, took, want[tables])
			}
			if tables < maxLevel0 {
				must(t, db.rotate(0))
				db.moving.Wait()
			}
		}
		if len(log) != 1 || !strings.Contains(<-log, "writes are slowed") {
			t.Error("the operator is not told, once")
		}
		rouse <- struct{}{}
		synctest.Wait()
		if took := timeOf1MiB(); took != 0 {
			t.Errorf("after the compaction, 1 MiB takes %v", took)
		}
	})
}

// lines is a log that drops lines when its channel is full.
type lines chan string

func (l lines) Write(p []byte) (int, error) {
	select {
	case l <- string(p):
	default:
	}
	return len(p), nil
}

func TestFailedCompactionIsLoggedAndRetried(t *testing.T) {
	t.Parallel()
	dir, log := t.TempDir(), make(lines, 1)
	db, err := Open(t.Context(), Config{Dir: dir, MinFreeBytes: 1, Log: slog.New(slog.NewTextHandler(log, nil))})
	must(t, err)
	defer func() { must(t, db.Close()) }()
	due, want := db.badger.Opts().NumLevelZeroTables, ""
	must(t, os.Mkdir(table.NewFilename(uint64(due+1), dir), 0o700))
	for i := range maxLevel0 + 2 { // the last moves need room
		want += string(rune('A' + i))
		puts(t, db, want[i:])
		if rotateSlowly(t, db)(); i+1 == due {
			if line := <-log; !strings.Contains(line, "cannot be compacted") || !strings.Contains(line, "file exists") {
				t.Errorf("logged %s", line)
			}
		}
	}
	if got := keysOf(t, db); got != want {
		t.Errorf("has %q, want %q", got, want)
	}
}

func BenchmarkCompaction(b *testing.B) {
	for _, bench := range []struct {
		name    string
		compact func(db *badger.DB) error
	}{
		{"ours", func(db *badger.DB) error {
			c := plan(db, 0)
			tables, err := c.write(8, nil)
			return errors.Join(err, c.install(tables), db.Close())
		}},
		{"Badger's", (*badger.DB).Close},
	} {
		b.Run(bench.name, func(b *testing.B) {
			b.ReportAllocs()
			for b.Loop() {
				b.StopTimer()
				db, err := badger.OpenManaged(badgerOptions(Config{Dir: b.TempDir()}).WithLogger(nil).WithCompactL0OnClose(true))
				for version := uint64(1); version <= 8 && err == nil; version++ {
					err = move(db, timelineLayer(version, 130_000))
				}
				b.StartTimer()
				if err := errors.Join(err, bench.compact(db)); err != nil {
					b.Fatal(err)
				}
			}
		})
	}
}

func BenchmarkTable(b *testing.B) {
	db, err := badger.OpenManaged(badgerOptions(Config{Dir: b.TempDir()}).WithLogger(nil))
	if err != nil {
		b.Fatal(err)
	}
	defer db.Close()
	l := timelineLayer(1, 130_000)
	b.ReportAllocs()
	for b.Loop() {
		t, err := workaround.CreateTable(db, l.fill)
		if err != nil || t.DecrRef() != nil {
			b.Fatal(err)
		}
	}
}
