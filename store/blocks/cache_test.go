package blocks_test

import (
	"bytes"
	"os"
	"path/filepath"
	"sync"
	"testing"

	"grapevine/store"
	"grapevine/store/blocks"
)

// testCache is a cache for ten blocks of a kilobyte.
type testCache struct {
	*testing.T
	*blocks.DirCache
	dir string
}

func newTestCache(t *testing.T) *testCache {
	t.Parallel()
	s := &testCache{T: t, dir: filepath.Join(t.TempDir(), "cache")}
	s.open()
	return s
}

func (s *testCache) open() {
	s.Helper()
	var err error
	if s.DirCache, err = blocks.OpenCache(s.dir, 10<<10); err != nil {
		s.Fatal(err)
	}
}

func kilobyte(n int) (store.BlockID, []byte) {
	data := bytes.Repeat([]byte{byte(n)}, 1<<10)
	return store.BlockIDOf(data), data
}

func (s *testCache) put(ns ...int) {
	for _, n := range ns {
		s.Put(kilobyte(n))
	}
}

func (s *testCache) has(n int) bool {
	id, data := kilobyte(n)
	got, ok := s.Get(id)
	if ok && !bytes.Equal(got, data) {
		s.Errorf("block %d has other content", n)
	}
	return ok
}

func (s *testCache) files() int {
	entries, err := os.ReadDir(s.dir)
	if err != nil {
		s.Fatal(err)
	}
	return len(entries)
}

func TestFullCacheEvictsLeastRecentlyUsedBlock(t *testing.T) {
	s := newTestCache(t)
	s.put(0, 1, 2, 3, 4, 5, 6, 7, 8, 9)
	if !s.has(0) {
		t.Fatal("a block that was put is not there")
	}
	s.put(10, 11, 11)
	for n := range 12 {
		if want := n != 1 && n != 2; s.has(n) != want {
			t.Errorf("block %d is there: %v, want %v", n, !want, want)
		}
	}
	if s.files() != 10 || s.Bytes() != 10<<10 {
		t.Errorf("there are %d files for %d bytes", s.files(), s.Bytes())
	}
	s.Put(store.BlockID{}, make([]byte, 11<<10))
	if s.Bytes() != 10<<10 {
		t.Error("a block larger than the cache was taken")
	}
}

func TestCacheSurvivesRestart(t *testing.T) {
	s := newTestCache(t)
	s.put(1, 2)
	if err := os.WriteFile(filepath.Join(s.dir, "new-1"), []byte("unfinished"), 0o600); err != nil {
		t.Fatal(err)
	}
	s.open()
	if !s.has(1) || !s.has(2) || s.Bytes() != 2<<10 || s.files() != 2 {
		t.Errorf("%d bytes in %d files", s.Bytes(), s.files())
	}
}

func TestADamagedBlockIsNotServedFromTheCache(t *testing.T) {
	s := newTestCache(t)
	s.put(1)
	id, _ := kilobyte(1)
	if err := os.WriteFile(filepath.Join(s.dir, id.String()), []byte("else"), 0o600); err != nil {
		t.Fatal(err)
	}
	if s.has(1) || s.Bytes() != 0 {
		t.Error("it is served, or counted")
	}
	if s.put(1); !s.has(1) {
		t.Error("it cannot be put again")
	}
}

func TestCacheShrinksToKeepReserveFree(t *testing.T) {
	s := newTestCache(t)
	s.put(1, 2)
	if s.SetReserve(1 << 62); s.Bytes() != 0 || s.files() != 0 {
		t.Errorf("%d bytes are left in %d files", s.Bytes(), s.files())
	}
	if s.put(3); s.Bytes() != 0 {
		t.Error("it takes more")
	}
}

func TestManyReadersShareACache(t *testing.T) {
	s := newTestCache(t)
	var all sync.WaitGroup
	for range 8 {
		all.Go(func() {
			for n := range 200 {
				if s.has(n % 13); n%3 == 0 {
					s.put(n % 13)
				}
			}
		})
	}
	all.Wait()
	if int64(s.files())<<10 != s.Bytes() || s.Bytes() > 10<<10 {
		t.Errorf("%d files, %d bytes", s.files(), s.Bytes())
	}
}
