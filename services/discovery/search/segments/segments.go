// Package segments stores a text index on disk. New documents accumulate in a segment in memory,
// which is merged with the smallest files and written out every few seconds. Files are immutable; a
// manifest lists them and the documents removed from each.
package segments

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"maps"
	"runtime/debug"
	"slices"
	"sync"
	"syscall"

	"github.com/RoaringBitmap/roaring/v2"

	"grapevine/services/discovery/search/text"
)

// maxMemSegment is the size of the segment in memory at which Apply waits for it to be saved.
const maxMemSegment = 1 << 20

var errClosed = errors.New("segments: the index is closed")

// Index is a text.Engine that is stored in its own directory.
type Index struct {
	dir     string
	log     *slog.Logger
	changed chan struct{}   // there is something to save
	ctx     context.Context // cancelled by Close
	cancel  context.CancelFunc
	saver   sync.WaitGroup

	saving sync.Mutex // held while files are written or removed; acquired first

	applying sync.Mutex // held while the next snapshot is made
	durable  []func()   // callbacks of unsaved batches

	mu     sync.Mutex
	now    snapshot // changed with applying and mu held
	failed error
}

// Open opens the index in dir, and creates dir if it is missing. An index that is damaged or
// unreadable is replaced by an empty one, since it can be rebuilt from the rows. A lack of file
// descriptors or memory is an error, and leaves the index as it is.
func Open(dir string, log *slog.Logger) (*Index, error) {
	x := &Index{dir: dir, log: log, changed: make(chan struct{}, 1)}
	if err := x.load(); err != nil {
		if errors.Is(err, syscall.EMFILE) || errors.Is(err, syscall.ENFILE) || errors.Is(err, syscall.ENOMEM) {
			x.set(snapshot{}, err) // unmaps what was opened
			return nil, fmt.Errorf("opening the search index: %w", err)
		}
		if !errors.Is(err, fs.ErrNotExist) {
			log.Warn("could not open the search index; rebuilding it", "dir", dir, "error", err)
		}
		if err := x.Empty(); err != nil {
			return nil, err
		}
	}
	x.ctx, x.cancel = context.WithCancel(context.Background())
	x.saver.Go(x.runSaver)
	return x, nil
}

// guard turns a panic caused by damaged data, including a fault of a mapped file, into an
// error. Use it as defer guard(&err)().
func guard(err *error) func() {
	before := debug.SetPanicOnFault(true)
	return func() {
		debug.SetPanicOnFault(before)
		if p := recover(); p != nil {
			*err = fmt.Errorf("%w: %v", text.ErrDamaged, p)
		}
	}
}

func freshPart() part { return part{segment: newMemSegment(), removed: roaring.New()} }

// acquire returns the current snapshot, which the caller must release.
func (x *Index) acquire() (snapshot, error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.failed != nil {
		return snapshot{}, x.failed
	}
	x.now.hold(1)
	return x.now, nil
}

// set replaces the current snapshot. The caller holds applying.
func (x *Index) set(next snapshot, failed error) {
	x.mu.Lock()
	defer x.mu.Unlock()
	next.hold(1)
	x.now.hold(-1)
	x.now, x.failed = next, failed
}

// View implements text.Engine.
func (x *Index) View(read func(text.Snapshot) error) error {
	return x.view(func(s snapshot) error { return read(s) })
}

func (x *Index) view(read func(snapshot) error) (err error) {
	s, err := x.acquire()
	if err != nil {
		return err
	}
	defer s.hold(-1)
	defer guard(&err)()
	return read(s)
}

// Apply implements text.Engine.
func (x *Index) Apply(b text.Batch) error {
	if x.unsaved() >= maxMemSegment {
		if err := x.save(); err != nil {
			return err
		}
	}
	x.applying.Lock()
	defer x.applying.Unlock()
	err := x.view(func(s snapshot) error {
		x.set(s.with(b), nil)
		return nil
	})
	if err != nil {
		x.set(snapshot{}, err) // the segment in memory may contain part of the batch
		return err
	}
	if b.Durable != nil {
		x.durable = append(x.durable, b.Durable)
	}
	x.saveSoon()
	return nil
}

// unsaved returns the size of the segments in memory.
func (x *Index) unsaved() (size int) {
	x.mu.Lock()
	defer x.mu.Unlock()
	for _, p := range x.now.parts {
		if inMemory(p) {
			size += p.size()
		}
	}
	return size
}

func inMemory(p part) bool {
	_, is := p.segment.(*memSegment)
	return is
}

// with returns the snapshot after a batch.
func (s snapshot) with(b text.Batch) snapshot {
	next := snapshot{slices.Clone(s.parts), s.notes}
	var key []byte
	remove := func(id string) {
		key = appendKey(key[:0], idField, id)
		for i := range next.parts {
			p := &next.parts[i]
			if l := p.find(key); p.seek(&l, 1) {
				if p.removed == s.parts[i].removed {
					p.removed = p.removed.Clone()
				}
				p.removed.Add(l.document)
			}
		}
	}
	for _, id := range b.Remove {
		remove(id)
	}
	last := &next.parts[len(next.parts)-1]
	for _, d := range b.Put {
		remove(d.ID)
		last.segment.(*memSegment).add(d)
		last.n++
	}
	if len(b.Notes) > 0 {
		next.notes = maps.Clone(s.notes)
		maps.Copy(next.notes, b.Notes)
	}
	return next
}

// Empty implements text.Engine. It keeps the directory, which may be a mount point or have a parent
// that the node cannot write to.
func (x *Index) Empty() error {
	x.saving.Lock()
	defer x.saving.Unlock()
	x.applying.Lock()
	defer x.applying.Unlock()
	x.set(snapshot{[]part{freshPart()}, map[string][]byte{}}, nil)
	x.durable = nil
	if err := removeAllBut(x.dir, nil); err != nil {
		return fmt.Errorf("removing the search index: %w", err)
	}
	return nil
}

// Close implements text.Engine. Batches that were not yet durable are lost.
func (x *Index) Close() error {
	x.cancel()
	x.saver.Wait()
	x.saving.Lock()
	defer x.saving.Unlock()
	x.applying.Lock()
	defer x.applying.Unlock()
	x.set(snapshot{}, errClosed)
	return nil
}
