package blocks_test

import (
	"errors"
	"math"
	"os"
	"path/filepath"
	"testing"
	"time"

	"grapevine/store"
	"grapevine/store/blocks"
)

func TestADirectoryKeepsBlocksAcrossRestarts(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	disk := open(t, dir)
	data := []byte("hello")
	id := store.BlockIDOf(data)
	if _, err := disk.Get(id); !errors.Is(err, store.ErrNotFound) || disk.Has(id) {
		t.Errorf("before it was put: %v", err)
	}
	for range 2 {
		if err := disk.Put(id, data, 0); err != nil {
			t.Fatal(err)
		}
	}
	torn := filepath.Join(dir, "new", "torn")
	if err := os.WriteFile(torn, data, 0o600); err != nil {
		t.Fatal(err)
	}
	disk = open(t, dir)
	if f, _ := disk.Open(id); f != nil {
		t.Error("a block is opened that was not checked")
	}
	if got, err := disk.Get(id); err != nil || string(got) != "hello" {
		t.Errorf("got %q, %v", got, err)
	}
	f, size := disk.Open(id)
	if f == nil || size != 5 {
		t.Fatalf("the block that was checked has %d bytes", size)
	}
	if err := f.Close(); err != nil {
		t.Error(err)
	}
	if _, err := os.Stat(torn); err == nil {
		t.Error("what was not finished stays")
	}
	before := time.Now().Add(-time.Hour)
	if err := os.Chtimes(filepath.Join(dir, id.String()[:2], id.String()), before, before); err != nil {
		t.Fatal(err)
	}
	if err := disk.Renew(id); err != nil {
		t.Fatal(err)
	}
	held, err := disk.List(id[0])
	if err != nil || len(held) != 1 || held[0].ID != id || held[0].Bytes != 5 || time.Since(held[0].Since) > time.Minute {
		t.Errorf("the directory lists %+v, %v", held, err)
	}
	for range 2 {
		if err := disk.Remove(id); err != nil || disk.Has(id) {
			t.Errorf("removed: %v", err)
		}
	}
}

func TestDamagedBlockIsQuarantinedUntilReplaced(t *testing.T) {
	t.Parallel()
	dir, data := t.TempDir(), []byte("hello")
	disk, id := open(t, dir), store.BlockIDOf(data)
	file, aside := filepath.Join(dir, id.String()[:2], id.String()), filepath.Join(dir, "damaged", id.String())
	for _, damage := range []string{"jello", "jello12345678"} {
		if err := errors.Join(disk.Put(id, data, 0), os.WriteFile(file, []byte(damage), 0o600)); err != nil {
			t.Fatal(err)
		}
		if _, err := disk.Get(id); err == nil || disk.Has(id) {
			t.Errorf("got %v, and the block is there: %v", err, disk.Has(id))
		}
		disk = open(t, dir)
		if kept, err := os.ReadFile(aside); string(kept) != damage {
			t.Errorf("after a restart, %q is kept, %v", kept, err)
		}
		if err := disk.Put(id, data, 0); err != nil {
			t.Fatal(err)
		}
		if _, err := os.Stat(aside); err == nil {
			t.Error("the damaged copy outlasts a good one")
		}
	}
	if err := os.WriteFile(file, []byte("hello12345678"), 0o600); err != nil {
		t.Fatal(err)
	}
	if got, err := disk.Get(id); string(got) != "hello" {
		t.Errorf("with the right hash and a wrong checksum: %q, %v", got, err)
	}
}

func TestADirectoryLeavesSpaceForRows(t *testing.T) {
	t.Parallel()
	disk := open(t, t.TempDir())
	if err := disk.Put(store.BlockID{}, nil, math.MaxUint64/2); !errors.Is(err, store.ErrNoSpace) {
		t.Errorf("got %v, want ErrNoSpace", err)
	}
}

func open(t *testing.T, dir string) *blocks.Dir {
	t.Helper()
	disk, err := blocks.OpenDir(dir)
	if err != nil {
		t.Fatal(err)
	}
	return disk
}
