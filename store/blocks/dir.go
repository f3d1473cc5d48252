//go:build !wasip1

package blocks

import (
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"github.com/zeebo/xxh3"
	"golang.org/x/sys/unix"

	"grapevine/store"
)

// sumSize is the size of the checksum that follows the content in each file. Verifying it is forty
// times as fast as verifying the hash in the block's ID.
const sumSize = 8

// Dir is a Disk in a directory: the block abcd… is the file ab/abcd…. Blocks that are being
// written are in the subdirectory "new", and blocks with a wrong hash in "damaged".
type Dir struct {
	path     string
	readFull func(io.Reader, []byte) (int, error)
	buffers  sync.Pool // of *[store.MaxBlock + sumSize]byte

	renaming sync.Mutex // held while a file is renamed to or from a block's name

	mu       sync.Mutex
	verified map[store.BlockID]time.Time // when each block was last verified
}

const (
	// trustTime is how long a block counts as undamaged after it was checked.
	trustTime   = time.Hour
	maxVerified = 1 << 16 // maximum size of Dir.verified
)

// OpenDir returns the Disk in a directory, which is created if missing. Only one may use it at
// a time.
func OpenDir(path string) (*Dir, error) {
	d := &Dir{path: path, readFull: io.ReadFull, verified: map[store.BlockID]time.Time{}}
	if err := os.RemoveAll(d.unfinished()); err != nil {
		return nil, fmt.Errorf("blocks: %w", err)
	}
	for _, dir := range []string{d.unfinished(), d.damaged()} {
		if err := os.MkdirAll(dir, 0o700); err != nil {
			return nil, fmt.Errorf("blocks: %w", err)
		}
	}
	for first := range 256 {
		if err := os.Mkdir(d.group(byte(first)), 0o700); err != nil && !errors.Is(err, fs.ErrExist) {
			return nil, fmt.Errorf("blocks: %w", err)
		}
	}
	return d, errors.Join(syncDir(path), syncDir(filepath.Dir(path)))
}

func (d *Dir) unfinished() string      { return filepath.Join(d.path, "new") }
func (d *Dir) damaged() string         { return filepath.Join(d.path, "damaged") }
func (d *Dir) group(first byte) string { return filepath.Join(d.path, fmt.Sprintf("%02x", first)) }

func (d *Dir) file(id store.BlockID) string { return filepath.Join(d.group(id[0]), id.String()) }

// Put implements Disk.
func (d *Dir) Put(id store.BlockID, data []byte, reserve uint64) error {
	var space unix.Statfs_t
	if err := unix.Statfs(d.path, &space); err != nil {
		return fmt.Errorf("blocks: free space: %w", err)
	}
	if free := space.Bavail * uint64(space.Bsize); free < reserve+uint64(len(data)) {
		return fmt.Errorf("%w: files need %d MiB of free space", store.ErrNoSpace, reserve>>20)
	}
	f, err := os.CreateTemp(d.unfinished(), "")
	if err != nil {
		return fmt.Errorf("blocks: %w", err)
	}
	_, err = f.Write(data)
	if err == nil {
		_, err = f.Write(binary.BigEndian.AppendUint64(nil, xxh3.Hash(data)))
	}
	// The content must be durable before the file gets its name.
	err = errors.Join(err, f.Sync(), f.Close())
	if err == nil {
		d.renaming.Lock()
		err = os.Rename(f.Name(), d.file(id))
		d.renaming.Unlock()
	}
	if err != nil {
		err = errors.Join(err, os.Remove(f.Name()))
		if errors.Is(err, unix.ENOSPC) || errors.Is(err, unix.EDQUOT) {
			return fmt.Errorf("%w: %w", store.ErrNoSpace, err)
		}
		return fmt.Errorf("blocks: %w", err)
	}
	if err := syncDir(d.group(id[0])); err != nil {
		return err
	}
	_ = os.Remove(filepath.Join(d.damaged(), id.String())) // usually there is none
	return nil
}

func syncDir(path string) error {
	dir, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("blocks: %w", err)
	}
	return errors.Join(dir.Sync(), dir.Close())
}

// Get implements Disk.
func (d *Dir) Get(id store.BlockID) ([]byte, error) {
	data, err := d.read(id)
	if err == nil {
		d.trust(id)
		return data, nil
	}
	d.distrust(id)
	switch {
	case isDamaged(err):
		return nil, err
	case errors.Is(err, fs.ErrNotExist):
		return nil, store.ErrNotFound
	}
	return nil, fmt.Errorf("blocks: %w", err)
}

// quarantine moves the file of a block with a wrong hash out of the way, unless a good copy has
// replaced it since it was opened. It returns an error that wraps errDamaged.
func (d *Dir) quarantine(id store.BlockID, read fs.FileInfo) error {
	d.renaming.Lock()
	defer d.renaming.Unlock()
	now, err := os.Stat(d.file(id))
	if err == nil && os.SameFile(now, read) {
		err = os.Rename(d.file(id), filepath.Join(d.damaged(), id.String()))
	}
	return errors.Join(errDamaged, err)
}

func (d *Dir) distrust(id store.BlockID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	delete(d.verified, id)
}

func (d *Dir) trust(id store.BlockID) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if len(d.verified) >= maxVerified {
		clear(d.verified)
	}
	d.verified[id] = time.Now()
}

// Open returns a block's file, which begins with the content, and the size of the content, if Get
// has verified the block recently. Otherwise it returns nil.
func (d *Dir) Open(id store.BlockID) (*os.File, int64) {
	d.mu.Lock()
	since, known := d.verified[id]
	d.mu.Unlock()
	if !known || time.Since(since) > trustTime {
		return nil, 0
	}
	f, err := os.Open(d.file(id))
	if err != nil {
		return nil, 0 // Get reports the error
	}
	info, err := f.Stat()
	if err != nil {
		_ = f.Close()
		return nil, 0
	}
	return f, info.Size() - sumSize
}

// read returns the content of a block, and quarantines one with a wrong hash.
func (d *Dir) read(id store.BlockID) ([]byte, error) {
	f, err := os.Open(d.file(id))
	if err != nil {
		return nil, err
	}
	defer f.Close()
	info, err := f.Stat()
	if err != nil {
		return nil, err
	}
	size := int(info.Size()) - sumSize
	if size < 0 || size > store.MaxBlock {
		return nil, d.quarantine(id, info)
	}
	b := d.buffer(size + sumSize)
	if _, err := d.readFull(f, b); err != nil {
		return nil, err
	}
	// If the checksums differ, it may be the stored checksum that is damaged.
	if binary.BigEndian.Uint64(b[size:]) != xxh3.Hash(b[:size]) && store.BlockIDOf(b[:size]) != id {
		d.Recycle(b)
		return nil, d.quarantine(id, info)
	}
	return b[:size], nil
}

// buffer returns a buffer of the given size. Large ones come from the pool, and small ones are
// allocated.
func (d *Dir) buffer(size int) []byte {
	if size < store.MaxBlock/2 {
		return make([]byte, size)
	}
	if b, ok := d.buffers.Get().(*[store.MaxBlock + sumSize]byte); ok {
		return b[:size]
	}
	return new([store.MaxBlock + sumSize]byte)[:size]
}

// Recycle returns a result of Get to the buffer pool. Allocating memory for a large block costs
// more than reading it.
func (d *Dir) Recycle(data []byte) {
	if cap(data) == store.MaxBlock+sumSize {
		d.buffers.Put((*[store.MaxBlock + sumSize]byte)(data[:cap(data)]))
	}
}

// Has implements Disk.
func (d *Dir) Has(id store.BlockID) bool {
	_, err := os.Lstat(d.file(id))
	return err == nil
}

// Renew implements Disk.
func (d *Dir) Renew(id store.BlockID) error { return os.Chtimes(d.file(id), time.Time{}, time.Now()) }

// Remove implements Disk.
func (d *Dir) Remove(id store.BlockID) error {
	d.distrust(id)
	_ = os.Remove(filepath.Join(d.damaged(), id.String())) // usually there is none
	if err := os.Remove(d.file(id)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("blocks: %w", err)
	}
	return nil
}

// List implements Disk.
func (d *Dir) List(first byte) ([]Held, error) {
	entries, err := os.ReadDir(d.group(first))
	if err != nil {
		return nil, fmt.Errorf("blocks: %w", err)
	}
	held := make([]Held, 0, len(entries))
	for _, e := range entries {
		id, err := store.ParseBlockID(e.Name())
		if err != nil {
			continue // not ours
		}
		switch info, err := e.Info(); {
		case err == nil:
			held = append(held, Held{id, info.Size() - sumSize, info.ModTime()})
		case !errors.Is(err, fs.ErrNotExist): // it must still be handed over, and must not expire
			held = append(held, Held{ID: id, Since: time.Now()})
		}
	}
	return held, nil
}
