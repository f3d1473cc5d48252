package segments

import (
	"cmp"
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/RoaringBitmap/roaring/v2"

	"grapevine/services/discovery/search/text"
)

const (
	// A file is merged when the smaller ones total growth times its size, so a document is
	// rewritten once each time the index grows by that factor.
	growth = 3
	// tinyFile is the size below which a file is included in every merge.
	tinyFile = 16 << 10
	// maxFile is the maximum size of a merge, which limits its time and memory.
	maxFile = 128 << 20
)

// flushDelay is how long documents stay in memory, so that a few large files are written and merged
// instead of many small ones. Tests shorten it.
var flushDelay = 5 * time.Second

// manifest is the durable state of an index. Its file has a checksum (4 bytes), followed by JSON. A
// change to its format or to that of segments requires a new file name.
type manifest struct {
	Files []listed
	Notes map[string][]byte
}

const manifestName = "manifest-2"

type listed struct {
	fileMeta
	Removed []byte
}

func (x *Index) saveSoon() {
	select {
	case x.changed <- struct{}{}:
	default:
	}
}

func (x *Index) runSaver() {
	for {
		select {
		case <-x.changed:
		case <-x.ctx.Done():
			return
		}
		select {
		case <-time.After(flushDelay):
		case <-x.ctx.Done():
			return
		}
		if err := x.save(); err != nil && x.ctx.Err() == nil && !errors.Is(err, text.ErrDamaged) {
			x.log.Warn("the search index cannot be saved", "error", err)
			x.saveSoon()
		}
	}
}

// save makes all batches so far durable. Others may be applied meanwhile.
func (x *Index) save() error {
	x.saving.Lock()
	defer x.saving.Unlock()
	s, batches, err := x.seal()
	if err != nil {
		return err
	}
	defer s.hold(-1)
	m, merged, err := x.write(s)
	x.applying.Lock()
	defer x.applying.Unlock()
	if errors.Is(err, fs.ErrNotExist) {
		err = fmt.Errorf("%w: %w", text.ErrDamaged, err)
	}
	if errors.Is(err, text.ErrDamaged) {
		x.log.Warn("the search index is damaged", "error", err)
		x.set(snapshot{}, err)
	}
	if merged != nil {
		defer merged.hold(-1)
	}
	if err = cmp.Or(err, x.failed); err != nil {
		return errors.Join(err, x.removeUnused()) // the disk may be full
	}
	x.set(x.now.afterMerge(m, merged), nil)
	for _, tell := range x.durable[:batches] {
		tell()
	}
	x.durable = slices.Delete(x.durable, 0, batches)
	return x.removeUnused()
}

// seal closes the segment in memory. It returns a reference to the snapshot up to that point, and
// the number of its batches that are not yet durable.
func (x *Index) seal() (s snapshot, batches int, err error) {
	x.applying.Lock()
	defer x.applying.Unlock()
	if s, err = x.acquire(); err != nil {
		return s, 0, err
	}
	s.parts = slices.DeleteFunc(slices.Clone(s.parts), func(p part) bool { return p.n == 0 })
	x.set(snapshot{append(slices.Clip(s.parts), freshPart()), s.notes}, nil)
	return s, len(x.durable), nil
}

// write saves a snapshot: some parts as a new file, and then the manifest.
func (x *Index) write(s snapshot) (m *merger, merged *file, err error) {
	defer guard(&err)()
	parts := worthMerging(s.parts)
	for _, p := range parts {
		if f, ok := p.segment.(*file); ok {
			if err := f.verify(x.dir); err != nil { // otherwise damaged data would get a valid checksum
				return nil, nil, err
			}
		}
	}
	m = newMerger(parts)
	if merged, err = m.write(x.ctx, x.dir); err != nil {
		return nil, nil, err
	}
	return m, merged, writeManifest(x.dir, s.afterMerge(m, merged))
}

// worthMerging returns the parts that are in memory, the small ones, and those of which a third
// has been removed.
func worthMerging(all []part) (parts []part) {
	left := func(p part) int { return p.size() * int(p.left()) / int(p.n) }
	all = slices.SortedFunc(slices.Values(all), func(a, b part) int { return left(a) - left(b) })
	small, sum := 0, 0
	for i, p := range all {
		if size := left(p); sum+size <= maxFile && (size < tinyFile || growth*size <= sum) {
			small = i + 1
		}
		sum += left(p)
	}
	sum = 0
	for i, p := range all {
		if i < small || inMemory(p) || 3*p.left() <= 2*uint64(p.n) && sum+left(p) <= maxFile {
			parts, sum = append(parts, p), sum+left(p)
		}
	}
	return parts
}

// afterMerge returns s with the merged parts replaced by a file, which may be nil. Documents
// removed since the merge began are also removed from the file.
func (s snapshot) afterMerge(m *merger, merged *file) snapshot {
	next, removed := snapshot{notes: s.notes}, roaring.New()
	if merged != nil {
		next.parts = []part{{merged, merged.Documents, removed}}
	}
	for _, p := range s.parts {
		i := slices.IndexFunc(m.parts, func(was part) bool { return was.segment == p.segment })
		if i < 0 {
			next.parts = append(next.parts, p)
			continue
		}
		for _, number := range roaring.AndNot(p.removed, m.parts[i].removed).ToArray() {
			removed.Add(m.numbers[i][number])
		}
	}
	return next
}

func writeManifest(dir string, s snapshot) error {
	m := manifest{Notes: s.notes}
	for _, p := range s.parts {
		removed, err := p.removed.ToBytes()
		if err != nil {
			return err
		}
		m.Files = append(m.Files, listed{p.segment.(*file).fileMeta, removed})
	}
	b, err := json.Marshal(m)
	if err != nil {
		return err
	}
	path := filepath.Join(dir, manifestName)
	f, err := os.OpenFile(path+".next", os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return err
	}
	_, err = f.Write(append(binary.BigEndian.AppendUint32(nil, crc32.ChecksumIEEE(b)), b...))
	if err := errors.Join(err, f.Sync(), f.Close()); err != nil {
		return err
	}
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(os.Rename(f.Name(), path), d.Sync(), d.Close())
}

// load opens the files that the manifest lists.
func (x *Index) load() (err error) {
	defer guard(&err)()
	b, err := os.ReadFile(filepath.Join(x.dir, manifestName))
	if err != nil {
		return err
	}
	var m manifest
	if len(b) < 4 || binary.BigEndian.Uint32(b) != crc32.ChecksumIEEE(b[4:]) || json.Unmarshal(b[4:], &m) != nil {
		return fmt.Errorf("%w: the manifest fails its checksum", text.ErrDamaged)
	}
	for _, l := range m.Files {
		removed := roaring.New()
		if err := errors.Join(l.verify(x.dir), removed.UnmarshalBinary(l.Removed)); err != nil {
			return err
		}
		f, err := l.open(x.dir)
		if err != nil {
			return err
		}
		x.now.parts = append(x.now.parts, part{f, f.Documents, removed})
	}
	x.now = snapshot{append(x.now.parts, freshPart()), m.Notes}
	return x.removeUnused()
}

// removeUnused removes the files that were merged, or left by a crash.
func (x *Index) removeUnused() error {
	keep := []string{manifestName}
	for _, p := range x.now.parts {
		if f, ok := p.segment.(*file); ok {
			keep = append(keep, f.Name)
		}
	}
	return removeAllBut(x.dir, keep)
}

func removeAllBut(dir string, keep []string) error {
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	entries, err := os.ReadDir(dir)
	for _, e := range entries {
		if !slices.Contains(keep, e.Name()) && e.Name() != "lost+found" {
			err = errors.Join(err, os.RemoveAll(filepath.Join(dir, e.Name())))
		}
	}
	return err
}
