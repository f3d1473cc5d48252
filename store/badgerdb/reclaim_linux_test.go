package badgerdb_test

import (
	"errors"
	"math/rand/v2"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"testing/synctest"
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

// slowRound is how long openAndDelayReclaiming makes a round of reclaiming take.
const slowRound = time.Minute

// openAndDelayReclaiming opens an engine whose first round of reclaiming waits for a view, as it would for the
// compaction of a large store. It returns when the view has ended. Time must be virtual.
func openAndDelayReclaiming(t *testing.T, cfg badgerdb.Config) *badgerdb.DB {
	t.Helper()
	db, err := badgerdb.Open(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { db.Close() })
	err = errors.Join(putRandom(t, db, 0), db.View(func(store.Snapshot) error {
		time.Sleep(slowRound)
		return nil
	}))
	if err != nil {
		t.Fatal(err)
	}
	time.Sleep(time.Second) // the round notices, and ends
	return db
}

func TestDeletingRowsMakesAFullDiskWritableAgain(t *testing.T) {
	t.Parallel()
	disk := badgerdb.SmallDisk(t, "440m")
	synctest.Test(t, func(t *testing.T) {
		db := openAndDelayReclaiming(t, badgerdb.Config{Dir: filepath.Join(disk, "data")})
		rows := 1
		for putRandom(t, db, rows) == nil {
			rows++
		}
		deleteRows(t, db, 10, rows)
		time.Sleep(slowRound + 10*time.Second)
		if err := putRandom(t, db, 0); err != nil {
			t.Fatalf("after deleting %d rows: %v, %+v", rows-10, err, db.Stats())
		}
		if n, err := scanned(db, false); n != 10 || err != nil {
			t.Errorf("%d rows are left, want 10: %v", n, err)
		}
	})
}

func TestReclaimingRestsLongerWhileWritesAreAccepted(t *testing.T) {
	t.Parallel()
	disk := badgerdb.SmallDisk(t, "440m")
	synctest.Test(t, func(t *testing.T) {
		db := openAndDelayReclaiming(t, badgerdb.Config{Dir: filepath.Join(disk, "data")})
		deleteRows(t, db, 0, 1)
		commits := db.Stats().Commits // a round begins with one
		time.Sleep(8 * slowRound)
		if db.Stats().Commits != commits {
			t.Error("the next round began during the rest")
		}
		time.Sleep(2 * slowRound)
		if db.Stats().Commits == commits {
			t.Error("no round began after the rest")
		}
	})
}

func TestTheBallastIsGivenUpWhileReclaimingRests(t *testing.T) {
	t.Parallel()
	disk := badgerdb.SmallDisk(t, "440m")
	synctest.Test(t, func(t *testing.T) {
		cfg := badgerdb.Config{Dir: filepath.Join(disk, "data"), Ballast: filepath.Join(disk, "ballast")}
		db := openAndDelayReclaiming(t, cfg)
		if _, err := os.Stat(cfg.Ballast); err != nil {
			t.Fatal(err)
		}
		fillDisk(t, db, disk)
		time.Sleep(10 * time.Second)
		if _, err := os.Stat(cfg.Ballast); !errors.Is(err, os.ErrNotExist) {
			t.Errorf("the ballast is still there: %v", err)
		}
	})
}

// fillDisk takes what is free now, as another program would. Writing until it fails could also take the space of
// the ballast, if the engine gives that up meanwhile.
func fillDisk(t *testing.T, db *badgerdb.DB, disk string) {
	t.Helper()
	err := os.WriteFile(filepath.Join(disk, "log"), make([]byte, db.Stats().FreeBytes), 0o600)
	if err != nil && !errors.Is(err, syscall.ENOSPC) {
		t.Fatalf("filling the disk: %v", err)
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
	fillDisk(t, db, disk)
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
