package badgerdb_test

import (
	"bytes"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/dgraph-io/badger/v4/table"

	"grapevine/store"
	"grapevine/store/badgerdb"
)

// filled creates a directory with n rows: in a table, as after a regular Close, or in a
// log, as after a kill.
func filled(t *testing.T, n int, closed bool) string {
	t.Helper()
	dir := t.TempDir()
	db := open(t, dir)
	for i := range n {
		b := new(store.Batch)
		b.Put(damageKey(i), damageValue(i))
		if err := db.Commit(t.Context(), b); err != nil {
			t.Fatal(err)
		}
	}
	if closed {
		if err := db.Close(); err != nil {
			t.Fatal(err)
		}
		return dir
	}
	image := imageOf(t, dir) // the log is still there
	if err := db.Close(); err != nil {
		t.Fatal(err)
	}
	return image
}

func damageKey(i int) []byte { return fmt.Appendf(nil, "row %05d", i) }

func damageValue(i int) []byte { return bytes.Repeat(fmt.Appendf(nil, "%d ", i), 40) }

// scanned returns the number of rows in a scan, in either direction.
func scanned(db *badgerdb.DB, reverse bool) (n int, err error) {
	err = db.View(func(s store.Snapshot) error {
		return s.Scan([]byte("row "), nil, reverse, func(key, _ []byte) bool {
			n++
			return true
		})
	})
	return n, err
}

// flip changes one byte of a file.
func flip(t *testing.T, name string, at int64) {
	t.Helper()
	f, err := os.OpenFile(name, os.O_RDWR, 0)
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()
	var b [1]byte
	if _, err := f.ReadAt(b[:], at); err != nil {
		t.Fatal(err)
	}
	b[0] ^= 0x55
	if _, err := f.WriteAt(b[:], at); err != nil {
		t.Fatal(err)
	}
}

// Whichever byte of whichever file is altered, the engine either opens with all rows or
// returns an error that names the damaged file and says what to do.
func TestDamageIsDetectedOnOpenOrHarmless(t *testing.T) {
	t.Parallel()
	const n = 300
	for name, closed := range map[string]bool{"after a proper end": true, "after a crash": false} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			dir := filled(t, n, closed)
			files, err := os.ReadDir(dir)
			if err != nil {
				t.Fatal(err)
			}
			refused := 0
			for _, file := range files {
				info, err := file.Info()
				if err != nil || info.Size() == 0 {
					continue
				}
				for i := range int64(5) {
					at := i * min(info.Size(), 60_000) / 5
					if openDamaged(t, dir, file.Name(), at, n) {
						refused++
					}
				}
			}
			if refused == 0 {
				t.Error("no damage was refused")
			}
		})
	}
}

// openDamaged opens a copy of a directory with one byte altered, and reports whether Open
// refused it.
func openDamaged(t *testing.T, dir, file string, at int64, want int) (refused bool) {
	t.Helper()
	damaged := imageOf(t, dir)
	flip(t, filepath.Join(damaged, file), at)
	db, err := badgerdb.Open(t.Context(), badgerdb.Config{Dir: damaged, MinFreeBytes: 1})
	if err != nil {
		if !errors.Is(err, badgerdb.ErrDamaged) || !strings.Contains(err.Error(), "move it away") || !strings.Contains(err.Error(), file) {
			t.Errorf("%s, byte %d: %v", file, at, err)
		}
		return true
	}
	n, err := scanned(db, false)
	if err := db.Close(); err != nil {
		t.Errorf("%s, byte %d: close: %v", file, at, err)
	}
	// The last transaction may look like one that a crash interrupted.
	if err != nil || n < want-1 {
		t.Errorf("%s, byte %d: opened with %d rows of %d, %v", file, at, n, want, err)
	}
	return false
}

func TestErrorNamesDamagedTable(t *testing.T) {
	t.Parallel()
	dir := filled(t, 300, true)
	table := tablesOf(t, dir)[0]
	info, err := os.Stat(table)
	if err != nil {
		t.Fatal(err)
	}
	flip(t, table, info.Size()/3)
	_, err = badgerdb.Open(t.Context(), badgerdb.Config{Dir: dir, MinFreeBytes: 1})
	if !errors.Is(err, badgerdb.ErrDamaged) || !strings.Contains(err.Error(), filepath.Base(table)) {
		t.Errorf("got %v", err)
	}
}

func tablesOf(t *testing.T, dir string) []string {
	t.Helper()
	tables, err := filepath.Glob(filepath.Join(dir, "*.sst"))
	if err != nil || len(tables) == 0 {
		t.Fatal(tables, err)
	}
	return tables
}

func TestMissingManifestIsDetectedForAnyPath(t *testing.T) {
	t.Parallel()
	for _, name := range []string{"plain", "a[b", "[ab]", `*?\`} {
		dir := filepath.Join(t.TempDir(), name)
		if err := errors.Join(closeAfterWrite(t, open(t, dir)), os.Remove(filepath.Join(dir, "MANIFEST"))); err != nil {
			t.Fatal(err)
		}
		_, err := badgerdb.Open(t.Context(), badgerdb.Config{Dir: dir, MinFreeBytes: 1})
		if tables, _ := fs.Glob(os.DirFS(dir), "*.sst"); !errors.Is(err, badgerdb.ErrDamaged) || len(tables) == 0 {
			t.Errorf("in %s: got %v, and %d tables are left", name, err, len(tables))
		}
	}
}

func TestLeftoversOfInterruptedCompactionOrStartAreHarmless(t *testing.T) {
	t.Parallel()
	dir := filled(t, 10, true)
	if err := os.WriteFile(filepath.Join(dir, "000099.sst"), make([]byte, 1000), 0o600); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "00001.mem"), nil, 0o600); err != nil {
		t.Fatal(err)
	}
	db := open(t, dir)
	defer db.Close()
	if n, err := scanned(db, false); n != 10 || err != nil {
		t.Errorf("%d rows, %v", n, err)
	}
}

// Bytes change while the engine runs: every short scan and every missing row comes with
// an error, and afterwards all calls are refused.
func TestDamageStopsRunningEngine(t *testing.T) {
	t.Parallel()
	const n = 2000
	dir := filled(t, n, true)
	for _, test := range []struct {
		name string
		read func(*badgerdb.DB) (int, error)
	}{
		{"scan", func(db *badgerdb.DB) (int, error) { return scanned(db, false) }},
		{"reverse scan", func(db *badgerdb.DB) (int, error) { return scanned(db, true) }},
		{"get", gets},
	} {
		for i := range 12 {
			t.Run(fmt.Sprintf("%s %d", test.name, i), func(t *testing.T) {
				t.Parallel()
				damaged := imageOf(t, dir)
				db := open(t, damaged)
				defer db.Close()
				flip(t, tablesOf(t, damaged)[0], int64(i)*331)
				got, err := test.read(db)
				if err == nil && got == n {
					t.Skip("the byte is of no block that is read")
				}
				checkRefusal(t, db, got, err)
			})
		}
	}
}

func TestScrubFindsDamageInUnreadData(t *testing.T) {
	t.Parallel()
	dir := filled(t, 2000, true)
	db, err := badgerdb.Open(t.Context(), badgerdb.Config{Dir: dir, MinFreeBytes: 1, ScrubEvery: time.Millisecond})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	flip(t, tablesOf(t, dir)[0], 3000)
	select {
	case <-db.Failed():
	case <-time.After(30 * time.Second):
		t.Fatal("not found")
	}
	if err := db.Err(); !errors.Is(err, badgerdb.ErrDamaged) || !strings.Contains(err.Error(), ".sst") {
		t.Errorf("got %v", err)
	}
}

// Truncating a file simulates a disk that cannot provide the pages of a memory map.
func TestUnreadableDiskStopsEngineWithoutCrash(t *testing.T) {
	t.Parallel()
	dir := filled(t, 2000, true)
	for name, read := range map[string]func(*badgerdb.DB) (int, error){
		"scan": func(db *badgerdb.DB) (int, error) { return scanned(db, false) }, "get": gets,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			image := imageOf(t, dir)
			db := open(t, image)
			if err := os.Truncate(tablesOf(t, image)[0], 0); err != nil {
				t.Fatal(err)
			}
			got, err := read(db)
			checkRefusal(t, db, got, err)
			if err := db.Close(); err != nil {
				t.Log("close: ", err) // the disk is broken: Close only has to return
			}
		})
	}
}

// gets reads the rows of filled one by one and returns how many exist.
func gets(db *badgerdb.DB) (n int, err error) {
	err = db.View(func(s store.Snapshot) error {
		for i := range 2000 {
			value, ok, err := s.Get(damageKey(i))
			if err != nil {
				return err
			}
			if ok && bytes.Equal(value, damageValue(i)) {
				n++
			}
		}
		return nil
	})
	return n, err
}

func checkRefusal(t *testing.T, db *badgerdb.DB, got int, err error) {
	t.Helper()
	if !errors.Is(err, badgerdb.ErrDamaged) || !strings.Contains(err.Error(), ".sst") {
		t.Errorf("%d rows and %v, want damage of a table", got, err)
	}
	select {
	case <-db.Failed():
	default:
		t.Error("nobody is told")
	}
	if err := db.View(func(store.Snapshot) error { return nil }); !errors.Is(err, badgerdb.ErrDamaged) {
		t.Errorf("a view after it: %v", err)
	}
	b := new(store.Batch)
	b.Put([]byte("k"), nil)
	if err := db.Commit(t.Context(), b); !errors.Is(err, badgerdb.ErrDamaged) {
		t.Errorf("a commit after it: %v", err)
	}
}

// closeAfterWrite closes an engine whose tables are then compacted.
func closeAfterWrite(t *testing.T, db *badgerdb.DB) error {
	t.Helper()
	b := new(store.Batch)
	b.Put([]byte("another"), nil)
	if err := db.Commit(t.Context(), b); err != nil {
		t.Fatal(err)
	}
	return db.Close()
}

func TestACompactionDoesNotHideDamage(t *testing.T) {
	t.Parallel()
	dir := filled(t, 2000, true)
	db, name := open(t, dir), tablesOf(t, dir)[0]
	flip(t, name, 3000)
	if err := closeAfterWrite(t, db); !errors.Is(err, badgerdb.ErrDamaged) || !strings.Contains(err.Error(), filepath.Base(name)) {
		t.Errorf("closed with %v, want damage of %s", err, name)
	}
	db, err := badgerdb.Open(t.Context(), badgerdb.Config{Dir: dir, MinFreeBytes: 1})
	if err == nil {
		defer db.Close()
		n, _ := scanned(db, false)
		t.Errorf("opened with %d of 2000 rows", n)
	}
}

func TestACompactionThatCannotCreateATableLosesNothing(t *testing.T) {
	t.Parallel()
	dir := filled(t, 2000, true)
	db := open(t, dir)
	last, _ := table.ParseFileID(tablesOf(t, dir)[0])
	if err := os.Mkdir(table.NewFilename(last+2, dir), 0o700); err != nil { // last+1 is used for the buffer's table
		t.Fatal(err)
	}
	if err := closeAfterWrite(t, db); !errors.Is(err, fs.ErrExist) {
		t.Errorf("closed with %v, want the error of the file system", err)
	}
	db = open(t, dir)
	defer db.Close()
	if n, err := scanned(db, false); n != 2000 || err != nil {
		t.Errorf("%d of 2000 rows, %v", n, err)
	}
}
