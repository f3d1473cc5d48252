package badgerdb

import (
	"bytes"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/dgraph-io/badger/v4"

	"grapevine/store"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func opened(t *testing.T, dir string) *DB {
	t.Helper()
	db, err := Open(t.Context(), Config{Dir: dir, MinFreeBytes: 1})
	must(t, err)
	t.Cleanup(func() { must(t, db.Close()) })
	return db
}

// puts commits each key by itself.
func puts(t *testing.T, db *DB, keys ...string) {
	t.Helper()
	for _, key := range keys {
		var b store.Batch
		b.Put([]byte(key), nil)
		must(t, db.Commit(t.Context(), &b))
	}
}

func keysOf(t *testing.T, db *DB) (keys string) {
	t.Helper()
	must(t, db.View(func(s store.Snapshot) error {
		return s.Scan(nil, nil, false, func(key, _ []byte) bool { keys += string(key); return true })
	}))
	return keys
}

// rotateSlowly starts the next buffer, and delays the move of the previous one until finish is
// called.
func rotateSlowly(t *testing.T, db *DB) (finish func()) {
	t.Helper()
	db.compactor.mu.Lock()
	must(t, db.rotate(0))
	return func() {
		db.compactor.mu.Unlock()
		db.moving.Wait()
	}
}

func copyOf(t *testing.T, dir string) string {
	t.Helper()
	image := t.TempDir()
	must(t, os.CopyFS(image, os.DirFS(dir)))
	return image
}

// model is what an engine should hold.
type model map[string]string

func someKey(random *rand.Rand) []byte {
	key := make([]byte, random.IntN(7))
	for i := range key {
		key[i] = "\x00\x80\xff"[random.IntN(3)]
	}
	return key
}

// change commits random operations, and returns the model after them.
func (m model) change(t *testing.T, db *DB, random *rand.Rand) model {
	next, b := maps.Clone(m), new(store.Batch)
	for range 150 {
		if key := someKey(random); random.IntN(3) == 0 {
			b.Delete(key)
			delete(next, string(key))
		} else {
			next[string(key)] = strings.Repeat("v", random.IntN(20))
			b.Put(key, []byte(next[string(key)]))
		}
	}
	must(t, db.Commit(t.Context(), b))
	return next
}

// compare checks random reads of a snapshot against the model.
func (m model) compare(s store.Snapshot, random *rand.Rand) error {
	keys := slices.Sorted(maps.Keys(m))
	for range 60 {
		prefix, from, reverse, limit := someKey(random), someKey(random), random.IntN(2) == 0, 1+random.IntN(100)
		stored, exists := m[string(from)]
		if value, ok, err := s.Get(from); err != nil || ok != exists || string(value) != stored {
			return errors.Join(fmt.Errorf("%q is %q, %v; want %q, %v", from, value, ok, stored, exists), err)
		}
		var got, want []string
		for _, k := range keys {
			if strings.HasPrefix(k, string(prefix)) && (len(from) == 0 || k == string(from) || k < string(from) == reverse) {
				want = append(want, k+m[k])
			}
		}
		if reverse {
			slices.Reverse(want)
		}
		err := s.Scan(prefix, from, reverse, func(key, value []byte) bool {
			got = append(got, string(key)+string(value))
			return len(got) < limit
		})
		if err != nil || !slices.Equal(got, want[:min(limit, len(want))]) {
			return errors.Join(fmt.Errorf("scan of %q from %q, reverse %v: %q, want %q", prefix, from, reverse, got, want), err)
		}
	}
	return nil
}

func TestViewIsConsistentAcrossBuffersAndMoves(t *testing.T) {
	t.Parallel()
	db, random, now := opened(t, t.TempDir()), rand.New(rand.NewPCG(1, 2)), model{}
	check := func(s store.Snapshot) error { return now.compare(s, random) }
	for range 12 {
		now = now.change(t, db, random)
		then := now
		must(t, db.View(func(old store.Snapshot) error {
			now = now.change(t, db, random)
			finish := rotateSlowly(t, db)
			now = now.change(t, db, random)
			moving := db.View(check)
			finish()
			return errors.Join(moving, db.View(check), then.compare(old, random))
		}))
	}
}

func TestDataLargerThanManyBuffersIsKept(t *testing.T) {
	t.Parallel()
	db, want := opened(t, t.TempDir()), "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz"
	for _, key := range []byte(want) {
		var b store.Batch
		b.Put([]byte{key}, make([]byte, maxGroup-100))
		must(t, db.Commit(t.Context(), &b))
	}
	must(t, db.Close())
	if got := keysOf(t, opened(t, db.dir)); got != want {
		t.Errorf("has %q", got)
	}
}

func TestCrashDuringMoveLosesNothingAndGapsAreDetected(t *testing.T) {
	t.Parallel()
	db := opened(t, t.TempDir())
	puts(t, db, "a", "b", "X") // the last record is not overwritten when its file is reused
	rotateSlowly(t, db)()
	var b store.Batch
	b.Delete([]byte("X"))
	must(t, db.Commit(t.Context(), &b))
	puts(t, db, "c")
	full := db.journal
	defer rotateSlowly(t, db)()
	puts(t, db, "d", "e")
	if got := keysOf(t, opened(t, copyOf(t, db.dir))); got != "abcde" {
		t.Errorf("recovered %q", got)
	}
	older, newer := journalName(full.version), journalName(db.journal.version)
	for name, harm := range map[string]func(in func(string) string) error{
		"no older journal":            func(in func(string) string) error { return os.Remove(in(older)) },
		"the older journal cut short": func(in func(string) string) error { return os.Truncate(in(older), int64(full.used-1)) },
		"no table of Badger":          func(in func(string) string) error { return os.Remove(in("000001.sst")) },
		"a record changed before the last": func(in func(string) string) error {
			data := bytes.Clone(db.journal.data)
			data[journalStart+recordHeader]++
			return os.WriteFile(in(newer), data, 0o600)
		},
	} {
		image := copyOf(t, db.dir)
		must(t, harm(func(file string) string { return filepath.Join(image, file) }))
		if _, err := Open(t.Context(), Config{Dir: image, MinFreeBytes: 1}); !errors.Is(err, ErrDamaged) {
			t.Errorf("with %s: %v", name, err)
		}
	}
}

func TestPreJournalDirectoryOpensWithAllData(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	old, err := badger.OpenManaged(badgerOptions(Config{Dir: dir}).WithLogger(nil))
	must(t, err)
	for i, key := range []string{"a", "b", "c"} {
		txn := old.NewTransactionAt(uint64(i), true)
		must(t, errors.Join(txn.Set(storedKey([]byte(key)), nil), txn.CommitAt(uint64(i+1), nil)))
	}
	killed := copyOf(t, dir)
	must(t, old.Close())
	for _, dir := range []string{dir, killed} {
		db := opened(t, dir)
		var b store.Batch
		b.Delete([]byte("c"))
		must(t, errors.Join(db.Commit(t.Context(), &b), db.Close()))
		if got := keysOf(t, opened(t, dir)); got != "ab" {
			t.Errorf("has %q", got)
		}
	}
}
