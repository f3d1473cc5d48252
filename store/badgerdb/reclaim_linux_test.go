package badgerdb_test

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"grapevine/store"
	"grapevine/store/badgerdb"
)

// putRandom commits a row of 256 KiB that does not compress.
func putRandom(t *testing.T, db *badgerdb.DB, row int) error {
	b, value := new(store.Batch), make([]byte, 256<<10)
	_, _ = rand.NewChaCha8([32]byte{byte(row), byte(row >> 8)}).Read(value) // never fails
	b.Put(damageKey(row), value)
	return db.Commit(t.Context(), b)
}

func deleteRows(t *testing.T, db *badgerdb.DB, from, to int) {
	t.Helper()
	b := &store.Batch{Essential: true}
	for row := from; row < to; row++ {
		b.Delete(damageKey(row))
	}
	if err := db.Commit(t.Context(), b); err != nil {
		t.Fatalf("deleting on a full disk: %v", err)
	}
}

func TestDeletingRowsMakesAFullDiskWritableAgain(t *testing.T) {
	t.Parallel()
	db, err := badgerdb.Open(t.Context(), badgerdb.Config{Dir: filepath.Join(badgerdb.SmallDisk(t, "440m"), "data")})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	rows := 0
	for putRandom(t, db, rows) == nil {
		rows++
	}
	deleteRows(t, db, 10, rows)
	for deadline := time.Now().Add(2 * time.Minute); putRandom(t, db, 0) != nil; time.Sleep(50 * time.Millisecond) {
		if time.Now().After(deadline) {
			t.Fatalf("after deleting %d rows: %+v", rows-10, db.Stats())
		}
	}
	if n, err := scanned(db, false); n != 10 || err != nil {
		t.Errorf("%d rows are left, want 10: %v", n, err)
	}
}

func TestTheBallastMakesRoomOnADiskThatAnotherProgramHasFilled(t *testing.T) {
	t.Parallel()
	disk := badgerdb.SmallDisk(t, "240m")
	cfg := badgerdb.Config{Dir: filepath.Join(disk, "data"), Ballast: filepath.Join(disk, "ballast"), MinFreeBytes: 1}
	db, err := badgerdb.Open(t.Context(), cfg)
	for row := 0; row < 100 && err == nil; row++ {
		err = putRandom(t, db, row)
	}
	if err != nil {
		t.Fatal(err)
	}
	// Take only what is free now. Writing until it fails could also take the space of the ballast, if the engine gives
	// that up meanwhile.
	err = os.WriteFile(filepath.Join(disk, "log"), make([]byte, db.Stats().FreeBytes), 0o600)
	if err != nil && !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("filling the disk: %v", err)
	}
	deleteRows(t, db, 0, 1)
	if _, err := os.Stat(cfg.Ballast); !errors.Is(err, os.ErrNotExist) {
		t.Errorf("the ballast is still there, so the disk was not full: %v", err)
	}
	if err := errors.Join(putRandom(t, db, 0), db.Close()); !errors.Is(err, store.ErrNoSpace) {
		t.Errorf("an ordinary write: %v", err)
	}
	if db, err = badgerdb.Open(t.Context(), cfg); err != nil {
		t.Fatalf("restarting: %v", err)
	}
	defer db.Close()
	deleteRows(t, db, 1, 2)
	if n, err := scanned(db, false); n != 98 || err != nil {
		t.Errorf("%d rows are left, want 98: %v", n, err)
	}
}
