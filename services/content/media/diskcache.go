package media

import (
	"bufio"
	"cmp"
	"container/list"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"grapevine/services/platform/schema"
)

// unusedAge is how long the cache keeps a file that nobody asks for, such as that of a deleted post.
const unusedAge = 14 * 24 * time.Hour

// diskCache keeps the copies of remote files in a directory, and evicts the least recently used. A file has
// a line of JSON with its schema.Medium, and then the content.
type diskCache struct {
	limit int64 // in bytes; one file may exceed it

	mu      sync.Mutex
	dir     string // "" until a temporary one is created
	isTemp  bool
	entries map[string]*list.Element // nil until the directory was read
	byUse   list.List                // of cacheEntry, the most recent first
	bytes   int64
}

type cacheEntry struct {
	id   string
	size int64
	used time.Time
}

// cachedFile is an open copy.
type cachedFile struct {
	schema.Medium
	*io.SectionReader
	io.Closer
}

func contentSize(m schema.Medium) int64 { return m.Size + m.PreviewSize + m.VideoSize }

// blockSize is what even the smallest file takes on most disks.
const blockSize = 4096

// load reads the directory on first use. The caller holds mu.
func (c *diskCache) load() (err error) {
	if c.entries != nil {
		return nil
	}
	if c.dir == "" {
		c.dir, err = os.MkdirTemp("", "remote-media-*")
		c.isTemp = err == nil
	}
	files, unread := os.ReadDir(c.dir)
	if err != nil || unread != nil && !errors.Is(unread, fs.ErrNotExist) {
		return fmt.Errorf("open the cache of remote media: %w", errors.Join(err, unread))
	}
	var found []cacheEntry
	for _, f := range files {
		if info, err := f.Info(); err == nil && !strings.HasPrefix(f.Name(), partialPrefix) {
			found = append(found, cacheEntry{f.Name(), info.Size(), info.ModTime()})
		} else {
			_ = os.Remove(filepath.Join(c.dir, f.Name()))
		}
	}
	slices.SortFunc(found, func(a, b cacheEntry) int { return a.used.Compare(b.used) })
	c.entries = map[string]*list.Element{}
	for _, e := range found {
		c.add(e)
	}
	return nil
}

// add records an entry as the most recent, and evicts what no longer fits or is unused. The caller holds mu.
func (c *diskCache) add(e cacheEntry) {
	c.forget(e.id)
	e.size = (e.size + blockSize - 1) / blockSize * blockSize
	c.entries[e.id], c.bytes = c.byUse.PushFront(e), c.bytes+e.size
	for c.byUse.Len() > 1 {
		oldest := c.byUse.Back().Value.(cacheEntry)
		if c.bytes <= c.limit && e.used.Sub(oldest.used) < unusedAge {
			return
		}
		c.forget(oldest.id)
		_ = os.Remove(filepath.Join(c.dir, oldest.id))
	}
}

func (c *diskCache) forget(id string) {
	if at := c.entries[id]; at != nil {
		c.bytes -= c.byUse.Remove(at).(cacheEntry).size
		delete(c.entries, id)
	}
}

// open returns a copy. It fails with fs.ErrNotExist if there is none, or only a damaged one.
func (c *diskCache) open(id string) (cachedFile, error) {
	c.mu.Lock()
	err := c.load()
	at, path := c.entries[id], filepath.Join(c.dir, id)
	if at != nil {
		c.add(cacheEntry{id, at.Value.(cacheEntry).size, time.Now()})
	}
	c.mu.Unlock()
	if err != nil {
		return cachedFile{}, err
	}
	if at == nil {
		return cachedFile{}, fs.ErrNotExist
	}
	return openCached(path)
}

func openCached(path string) (cachedFile, error) {
	f, err := os.Open(path)
	if err != nil {
		return cachedFile{}, err
	}
	var m schema.Medium
	header, _ := bufio.NewReader(f).ReadSlice('\n')
	info, err := f.Stat()
	if err != nil || json.Unmarshal(header, &m) != nil || info.Size() != int64(len(header))+contentSize(m) {
		_ = f.Close()
		return cachedFile{}, fs.ErrNotExist
	}
	return cachedFile{m, io.NewSectionReader(f, int64(len(header)), contentSize(m)), f}, nil
}

// partialPrefix begins the name of a file that is being written.
const partialPrefix = "partial-"

// put stores a copy. The directory may have been removed since it was read.
func (c *diskCache) put(id string, m schema.Medium, content io.Reader) error {
	c.mu.Lock()
	err := c.load()
	dir := c.dir
	c.mu.Unlock()
	if err == nil {
		err = os.MkdirAll(dir, 0o700)
	}
	if err != nil {
		return err
	}
	f, err := os.CreateTemp(dir, partialPrefix+"*")
	if err != nil {
		return err
	}
	defer discard(f)
	size, err := io.Copy(f, io.MultiReader(strings.NewReader(string(schema.Document(m))+"\n"), content))
	if err = errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := os.Rename(f.Name(), filepath.Join(dir, id)); err != nil {
		return err
	}
	c.add(cacheEntry{id, size, time.Now()})
	return nil
}

// removeAll deletes the copies that match.
func (c *diskCache) removeAll(ctx context.Context, matches func(id string, m schema.Medium) bool) error {
	c.mu.Lock()
	var err error
	if c.dir != "" {
		err = c.load()
	}
	dir, ids := c.dir, slices.Collect(maps.Keys(c.entries))
	c.mu.Unlock()
	for _, id := range ids {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		f, unread := openCached(filepath.Join(dir, id))
		if unread == nil {
			_ = f.Close()
		}
		if matches(id, f.Medium) {
			err = cmp.Or(err, c.remove(id))
		}
	}
	return err
}

func (c *diskCache) remove(id string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := os.Remove(filepath.Join(c.dir, id)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	c.forget(id)
	return nil
}

func (c *diskCache) size() int64 {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.bytes
}

func (c *diskCache) close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.isTemp {
		return os.RemoveAll(c.dir)
	}
	return nil
}
