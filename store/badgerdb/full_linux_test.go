package badgerdb_test

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"testing"

	"golang.org/x/sync/errgroup"
	"golang.org/x/sys/unix"

	"grapevine/store"
	"grapevine/store/badgerdb"
)

func TestFullDiskServesReadsAndResumesWritesWhenFreed(t *testing.T) {
	t.Parallel()
	disk := badgerdb.SmallDisk(t, "160m")
	db, err := badgerdb.Open(t.Context(), badgerdb.Config{Dir: filepath.Join(disk, "data"), MinFreeBytes: 32 << 20})
	if err != nil {
		t.Fatal(err)
	}
	defer db.Close()
	written, random := 0, rand.NewChaCha8([32]byte{})
	write := func() error {
		b, value := new(store.Batch), make([]byte, 100<<10)
		_, _ = random.Read(value) // never fails; it does not compress
		b.Put(damageKey(written), value)
		err := db.Commit(t.Context(), b)
		if err == nil {
			written++
		}
		return err
	}
	if err := write(); err != nil {
		t.Fatal(err)
	}
	ballast, err := os.Create(filepath.Join(disk, "ballast"))
	if err != nil {
		t.Fatal(err)
	}
	defer ballast.Close()
	// Another file uses up most of the space, and the engine the rest above the
	// watermark.
	if err := unix.Fallocate(int(ballast.Fd()), 0, 0, 80<<20); err != nil {
		t.Fatal(err)
	}
	for err = write(); err == nil && written < 2000; {
		err = write()
	}
	if !errors.Is(err, store.ErrNoSpace) || !db.Stats().ReadOnly {
		t.Fatalf("after %d rows: %v, %+v", written, err, db.Stats())
	}
	if n, err := scanned(db, false); n != written || err != nil {
		t.Errorf("%d rows of %d are read, %v", n, written, err)
	}
	if err := ballast.Truncate(0); err != nil {
		t.Fatal(err)
	}
	if err := write(); err != nil {
		t.Errorf("with space again: %v", err)
	}
	if db.Stats().ReadOnly {
		t.Error("read-only with space")
	}
}

// The engine itself fills the disk, and keeps compacting while it rejects writes. Only the space
// that compactions need is kept free.
func TestADiskFullOfAcknowledgedWritesKeepsThemAll(t *testing.T) {
	if testing.Short() {
		t.Skip("writes a lot of data")
	}
	t.Parallel()
	disk := badgerdb.SmallDisk(t, "360m")
	ballast, err := os.Create(filepath.Join(disk, "ballast"))
	if err != nil {
		t.Fatal(err)
	}
	defer ballast.Close()
	if err := unix.Fallocate(int(ballast.Fd()), 0, 0, 80<<20); err != nil {
		t.Fatal(err)
	}
	cfg := badgerdb.Config{Dir: filepath.Join(disk, "data"), MinFreeBytes: 1}
	db, err := badgerdb.Open(t.Context(), cfg)
	if err != nil {
		t.Fatal(err)
	}
	const writers, perBatch = 8, 16
	var written [writers]uint32                  // rows
	key := func(writer int, row uint32) []byte { // spread over all tables
		return binary.BigEndian.AppendUint32(nil, (row*writers+uint32(writer))*2654435761)
	}
	value := func(key []byte) []byte {
		b := make([]byte, 4<<10)
		_, _ = rand.NewChaCha8([32]byte(append(key, make([]byte, 28)...))).Read(b) // never fails; it does not compress
		return b
	}
	var all errgroup.Group
	for w := range writers {
		all.Go(func() error {
			for written[w] < 100_000 {
				b := new(store.Batch)
				for i := range uint32(perBatch) {
					k := key(w, written[w]+i)
					b.Put(k, value(k))
				}
				if err := db.Commit(t.Context(), b); err != nil {
					return err
				}
				written[w] += perBatch
			}
			return errors.New("the disk does not fill up")
		})
	}
	if err := all.Wait(); !errors.Is(err, store.ErrNoSpace) {
		t.Fatalf("after %v rows: %v", written, err)
	}
	check := func() {
		t.Helper()
		err := db.View(func(s store.Snapshot) error {
			for w, rows := range written {
				for row := range rows {
					k := key(w, row)
					if got, _, err := s.Get(k); err != nil || !bytes.Equal(got, value(k)) {
						return fmt.Errorf("row %d of writer %d: %d bytes, %w", row, w, len(got), err)
					}
				}
			}
			return nil
		})
		if err != nil {
			t.Error(err)
		}
	}
	check()
	if err := db.Close(); err != nil { // Close compacts
		t.Fatal(err)
	}
	if db, err = badgerdb.Open(t.Context(), cfg); err != nil {
		t.Fatal("opening it while the disk is full: ", err)
	}
	defer db.Close()
	check()
	if err := ballast.Truncate(0); err != nil {
		t.Fatal(err)
	}
	b := new(store.Batch)
	b.Put([]byte("k"), nil)
	if err := db.Commit(t.Context(), b); err != nil {
		t.Error("with space again: ", err)
	}
	t.Logf("%v rows fitted, %+v", written, db.Stats())
}
