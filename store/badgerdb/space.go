package badgerdb

import (
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"sync"

	"golang.org/x/sys/unix"

	"grapevine/store"
)

const (
	// bufferReserve is the most that the buffers may still write: their journals, and the tables that they become.
	bufferReserve = 3 * bufferBytes
	// margin is never used. It is for the growth of a journal or the manifest, where a failed write would stop the engine.
	margin = 4 << 20
)

// watermark makes the engine read-only before the file system is full. A write that
// fails midway would stop it until a restart, which needs space too.
type watermark struct {
	min     uint64                 // minimum free bytes required for writes
	measure func() (uint64, error) // bytes that are free
	// reserve returns the bytes that the engine's background work may write, which must also be
	// free. Nil means none.
	reserve func() uint64
	ballast ballast
	freeing sync.Mutex // held while the ballast is removed: its name goes before its space does

	mu       sync.Mutex
	readOnly bool
	need     uint64 // the greater of min and reserve(), 0 before the first check
	written  int    // bytes written since need was computed
}

// wrote records that writes were accepted.
func (w *watermark) wrote(bytes int) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.written += bytes
}

// update recomputes need if it may have changed much: it grows with the data written, and shrinks
// while writes are rejected.
func (w *watermark) update() {
	if w.need > 0 && !w.readOnly && w.written < memTable {
		return
	}
	w.need, w.written = w.min, 0
	if w.reserve != nil {
		w.need = max(w.min, w.reserve())
	}
}

// threshold returns the free space that writes require. Once they are rejected it is an eighth higher,
// so that the engine does not switch back and forth. The caller holds mu.
func (w *watermark) threshold() uint64 {
	if !w.readOnly {
		return w.need
	}
	return w.need + min(w.need/8, math.MaxUint64-w.need)
}

// needed returns the threshold as of the last check.
func (w *watermark) needed() uint64 {
	w.mu.Lock()
	defer w.mu.Unlock()
	return w.threshold()
}

// check returns the free space, in bytes, and whether writes must be rejected. Free space that
// cannot be measured counts as 0.
func (w *watermark) check() (free uint64, readOnly bool) {
	free, err := w.measure()
	if err != nil {
		free = 0
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	w.update()
	w.readOnly = free < w.threshold()
	return free, w.readOnly
}

// fits returns store.ErrNoSpace unless the file system can take so many more bytes.
func (w *watermark) fits(bytes uint64) error {
	free, err := w.measure()
	if err != nil {
		return fmt.Errorf("measure free space: %w: %w", err, store.ErrNoSpace)
	}
	if free < bytes+margin {
		return fmt.Errorf("%d MiB are free and %d are needed; free some disk space: %w", free>>20, (bytes+margin)>>20+1, store.ErrNoSpace)
	}
	return nil
}

// makeRoom is like fits, and gives up the ballast if necessary.
func (w *watermark) makeRoom(bytes uint64) error {
	if w.fits(bytes) == nil {
		return nil
	}
	w.freeing.Lock()
	defer w.freeing.Unlock()
	w.ballast.remove()
	return w.fits(bytes)
}

// restoreBallast creates the ballast if it is missing, and that leaves the disk well above the watermark.
func (w *watermark) restoreBallast() error {
	if free, _ := w.check(); free < w.needed()+3*ballastBytes {
		return nil
	}
	return w.ballast.create()
}

// recoveryBytes returns what opening dir writes before a lack of space is a plain error: Badger turns the logs of
// format 1 into tables through memory maps. It also returns what the journals may add.
func recoveryBytes(dir string) (logs, journals uint64) {
	names, _ := fs.Glob(os.DirFS(dir), "*.mem") // the pattern is valid
	for _, name := range names {
		logs += diskBytes(filepath.Join(dir, name))
	}
	return logs, diskBytes(filepath.Join(dir, journalName(0))) + diskBytes(filepath.Join(dir, journalName(1)))
}

// sizeOf returns the size of dir's file system in bytes, or 0 if it is unknown.
func sizeOf(dir string) uint64 {
	var s unix.Statfs_t
	if unix.Statfs(dir, &s) != nil {
		return 0
	}
	return s.Blocks * uint64(s.Bsize)
}

// freeBytesIn returns a function that measures the space available to this user in dir's
// file system.
func freeBytesIn(dir string) func() (uint64, error) {
	return func() (uint64, error) {
		var s unix.Statfs_t
		if err := unix.Statfs(dir, &s); err != nil {
			return 0, err
		}
		return s.Bavail * uint64(s.Bsize), nil
	}
}

// diskBytes returns the space that the files in dir occupy, which for sparse files is
// less than their length. Files that vanish in the meantime are ignored.
func diskBytes(dir string) uint64 {
	var sum uint64
	_ = filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		var s unix.Stat_t
		if err == nil && d.Type().IsRegular() && unix.Lstat(path, &s) == nil {
			sum += uint64(s.Blocks) * 512
		}
		return nil
	})
	return sum
}
