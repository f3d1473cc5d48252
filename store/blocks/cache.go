//go:build !wasip1

package blocks

import (
	"container/list"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"golang.org/x/sys/unix"

	"grapevine/store"
)

// DirCache is a Cache in a directory. When it is full, it evicts the least recently used block.
type DirCache struct {
	path  string
	limit int64

	mu      sync.Mutex
	reserve uint64 // free space to leave in the file system
	bytes   int64
	byID    map[store.BlockID]*list.Element
	order   *list.List // of cached, the most recently used first
}

type cached struct {
	id    store.BlockID
	bytes int64
}

// OpenCache returns the cache in a directory, which is created if missing. It holds at most
// limit bytes.
func OpenCache(path string, limit int64) (*DirCache, error) {
	c := &DirCache{path: path, limit: limit, byID: map[store.BlockID]*list.Element{}, order: list.New()}
	if err := os.MkdirAll(path, 0o700); err != nil {
		return nil, fmt.Errorf("blocks: cache: %w", err)
	}
	entries, err := os.ReadDir(path)
	if err != nil {
		return nil, fmt.Errorf("blocks: cache: %w", err)
	}
	type found struct {
		cached
		used time.Time
	}
	var all []found
	for _, e := range entries {
		id, err := store.ParseBlockID(e.Name())
		if err != nil {
			_ = os.Remove(filepath.Join(path, e.Name())) // an unfinished write; if it stays, it only wastes space
			continue
		}
		if info, err := e.Info(); err == nil {
			all = append(all, found{cached{id, info.Size()}, info.ModTime()})
		}
	}
	slices.SortFunc(all, func(a, b found) int { return b.used.Compare(a.used) })
	for _, f := range all {
		c.byID[f.id] = c.order.PushBack(f.cached)
		c.bytes += f.bytes
	}
	c.SetReserve(0)
	return c, nil
}

func (c *DirCache) file(id store.BlockID) string { return filepath.Join(c.path, id.String()) }

// Get implements Cache.
func (c *DirCache) Get(id store.BlockID) ([]byte, bool) {
	c.mu.Lock()
	at := c.byID[id]
	if at != nil {
		c.order.MoveToFront(at)
	}
	c.mu.Unlock()
	if at == nil {
		return nil, false
	}
	data, err := os.ReadFile(c.file(id))
	if err != nil || store.BlockIDOf(data) != id {
		c.mu.Lock()
		defer c.mu.Unlock()
		if c.byID[id] == at { // unless it was replaced in the meantime
			c.remove(at)
		}
		return nil, false
	}
	return data, true
}

// Put implements Cache. Nothing is synced to the disk: Get notices a block that a crash has
// damaged.
func (c *DirCache) Put(id store.BlockID, data []byte) {
	if int64(len(data)) > c.limit {
		return
	}
	c.mu.Lock()
	known := c.byID[id] != nil
	c.mu.Unlock()
	if known {
		return
	}
	f, err := os.CreateTemp(c.path, "new-")
	if err != nil {
		return
	}
	_, err = f.Write(data)
	if err = errors.Join(err, f.Close()); err != nil {
		_ = os.Remove(f.Name()) // else the next start removes it
		return
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.byID[id] != nil || os.Rename(f.Name(), c.file(id)) != nil {
		_ = os.Remove(f.Name())
		return
	}
	c.byID[id] = c.order.PushFront(cached{id, int64(len(data))})
	c.bytes += int64(len(data))
	c.shrink()
}

// Remove implements Cache.
func (c *DirCache) Remove(id store.BlockID) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if at := c.byID[id]; at != nil {
		c.remove(at)
	}
}

// SetReserve implements Cache.
func (c *DirCache) SetReserve(reserve uint64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.reserve = reserve
	c.shrink()
}

// Bytes returns the total size of the cached blocks.
func (c *DirCache) Bytes() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.bytes
}

// shrink evicts the least recently used blocks until the size limit and the reserve are met. The
// caller holds c.mu.
func (c *DirCache) shrink() {
	most := min(c.limit, c.bytes-c.shortfall())
	for last := c.order.Back(); last != nil && c.bytes > most; last = c.order.Back() {
		c.remove(last)
	}
}

// shortfall returns how many bytes the free space is below the reserve.
func (c *DirCache) shortfall() int64 {
	var space unix.Statfs_t
	if unix.Statfs(c.path, &space) != nil {
		return 0
	}
	return max(0, int64(c.reserve)-int64(space.Bavail*uint64(space.Bsize)))
}

// remove evicts a block. The caller holds c.mu.
func (c *DirCache) remove(at *list.Element) {
	block := c.order.Remove(at).(cached)
	delete(c.byID, block.id)
	c.bytes -= block.bytes
	if err := os.Remove(c.file(block.id)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		_ = os.Truncate(c.file(block.id), 0) // the next start finds and counts it
	}
}
