package workaround

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"
	"github.com/dgraph-io/badger/v4/table"
)

// These tests show how unmodified Badger behaves through its public API. The engine's tests show
// that the engine loses nothing in the same cases.

const (
	rows  = 2000
	fixed = "Badger no longer loses rows here: the workaround for this can go"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// stock opens Badger with its strictest checks. It compacts when it closes.
func stock(t *testing.T, dir string) *badger.DB {
	t.Helper()
	db, err := badger.Open(badger.DefaultOptions(dir).WithLogger(nil).WithSyncWrites(true).
		WithChecksumVerificationMode(options.OnBlockRead).WithCompactL0OnClose(true).
		WithMemTableSize(1 << 20).WithValueThreshold(1 << 10).WithValueLogFileSize(1 << 20).WithBlockCacheSize(1 << 20))
	must(t, err)
	t.Cleanup(func() { must(t, db.Close()) })
	return db
}

func key(i int) []byte { return fmt.Appendf(nil, "row %05d", i) }

// write commits the first n rows, a hundred at a time.
func write(t *testing.T, db *badger.DB, n int) {
	t.Helper()
	for from := 0; from < n; from += 100 {
		must(t, db.Update(func(txn *badger.Txn) (err error) {
			for i := from; i < min(from+100, n) && err == nil; i++ {
				err = txn.Set(key(i), key(i))
			}
			return err
		}))
	}
}

// filled returns a directory whose rows are in one table, and that table's file.
func filled(t *testing.T) (dir, file string) {
	t.Helper()
	dir = t.TempDir()
	db := stock(t, dir)
	write(t, db, rows)
	must(t, db.Close())
	names, err := fs.Glob(os.DirFS(dir), "*.sst")
	if err != nil || len(names) != 1 {
		t.Fatal(names, err)
	}
	return dir, filepath.Join(dir, names[0])
}

// scan returns the number of rows that Badger finds, and the result of IteratorError.
func scan(db *badger.DB) (n int, err error) {
	txn := db.NewTransaction(false)
	defer txn.Discard()
	it := txn.NewIterator(badger.IteratorOptions{})
	defer it.Close()
	for it.Rewind(); it.Valid(); it.Next() {
		n++
	}
	return n, IteratorError(it)
}

// lostSilently checks that a directory has fewer rows than were written, and no sign of damage.
func lostSilently(t *testing.T, dir string) {
	t.Helper()
	if n, err := scan(stock(t, dir)); n == rows || err != nil {
		t.Errorf("%d rows, %v. %s", n, err, fixed)
	}
}

// damage changes a row in a table or a log.
func damage(t *testing.T, file string) {
	t.Helper()
	b, err := os.ReadFile(file)
	must(t, err)
	b[5000] ^= 0x55
	must(t, os.WriteFile(file, b, 0o600))
}

func TestStockBadgerDropsRowsWhenACompactionCannotCreateATable(t *testing.T) {
	t.Parallel()
	dir, file := filled(t)
	db := stock(t, dir)
	write(t, db, 1)
	id, _ := table.ParseFileID(file)
	must(t, os.Mkdir(table.NewFilename(id+2, dir), 0o700)) // id+1 is used for the memtable
	must(t, db.Close())
	lostSilently(t, dir)
}

func TestStockBadgerDropsRowsWhenACompactionMeetsADamagedBlock(t *testing.T) {
	t.Parallel()
	dir, file := filled(t)
	damage(t, file)
	db := stock(t, dir)
	write(t, db, 1)
	must(t, db.Close())
	lostSilently(t, dir)
}

func TestStockBadgerReadsADamagedBlockAsAbsentRows(t *testing.T) {
	t.Parallel()
	dir, file := filled(t)
	damage(t, file)
	db, absent := stock(t, dir), 0
	txn := db.NewTransaction(false)
	defer txn.Discard()
	for i := range rows {
		if _, err := txn.Get(key(i)); errors.Is(err, badger.ErrKeyNotFound) {
			absent++
		}
	}
	n, err := scan(db)
	if n == rows || absent == 0 {
		t.Errorf("a scan finds %d rows, and gets miss %d. %s", n, absent, fixed)
	}
	if err == nil {
		t.Error("IteratorError does not notice")
	}
}

func TestStockBadgerOpensADamagedDirectoryWithoutItsRows(t *testing.T) {
	t.Parallel()
	for name, damaged := range map[string]func(*testing.T) string{
		"a missing manifest": func(t *testing.T) string {
			dir, _ := filled(t)
			must(t, os.Remove(filepath.Join(dir, badger.ManifestFilename)))
			return dir
		},
		"a wrong length in the manifest": func(t *testing.T) string {
			dir, _ := filled(t)
			b, err := os.ReadFile(filepath.Join(dir, badger.ManifestFilename))
			must(t, err)
			b[len(manifestMagic)+3] = byte(len(b))
			must(t, os.WriteFile(filepath.Join(dir, badger.ManifestFilename), b, 0o600))
			return dir
		},
		"a changed entry in a log": func(t *testing.T) string {
			db, killed := stock(t, t.TempDir()), t.TempDir()
			write(t, db, rows)
			must(t, os.CopyFS(killed, os.DirFS(db.Opts().Dir)))
			damage(t, filepath.Join(killed, "00001.mem"))
			return killed
		},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := damaged(t)
			if err := Preflight(dir, func(uint64) (bool, error) { return false, nil }); !IsDamage(err) {
				t.Errorf("Preflight says %v", err)
			}
			lostSilently(t, dir)
		})
	}
}
