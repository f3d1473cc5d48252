package segments

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"path/filepath"
	"sort"
	"sync"
	"sync/atomic"

	"github.com/RoaringBitmap/roaring/v2"
	"golang.org/x/sys/unix"

	"grapevine/services/discovery/search/text"
)

// file is a memory-mapped segment on disk. Its documents are ordered by length, and then newest
// first. It contains
//   - for each key, in order, its entry: the length of the key, the key, the greatest number of
//     occurrences in a document, and its list, with numbers as varints;
//   - the offset of each entry (4 bytes);
//   - for each document, the offset of the entry of its id (4);
//   - for each length in words, ascending, that length and the last document that has it (4 each).
type file struct {
	fileMeta
	data, entries, documents, runs []byte
	lastKey                        []byte
	refs                           atomic.Int32

	mu      sync.Mutex
	counted map[*byte]counted // cached counts of long lists, by start address
}

// fileMeta describes a file in the manifest.
type fileMeta struct {
	Name                  string
	Keys, Documents, Runs uint32
	Checksum              uint32
}

// counted is the number of live documents in a list, for a given set of removed documents.
type counted struct {
	removed *roaring.Bitmap
	n       uint32
}

// Counts are cached for up to maxCounted lists of at least longList postings.
const (
	longList   = 512
	maxCounted = 256
)

// verify reads a file and checks its checksum.
func (l fileMeta) verify(dir string) error {
	f, err := os.Open(filepath.Join(dir, l.Name))
	if err != nil {
		return err
	}
	defer f.Close()
	sum := crc32.NewIEEE()
	if _, err := io.Copy(sum, f); err != nil {
		return fmt.Errorf("%w: %w", text.ErrDamaged, err) // rebuilding the index recovers from a bad sector
	}
	if sum.Sum32() != l.Checksum {
		return fmt.Errorf("%w: %s fails its checksum", text.ErrDamaged, l.Name)
	}
	return nil
}

// open maps a file. The caller holds a reference to it.
func (l fileMeta) open(dir string) (*file, error) {
	in, err := os.Open(filepath.Join(dir, l.Name))
	if err != nil {
		return nil, err
	}
	defer in.Close()
	info, err := in.Stat()
	if err != nil {
		return nil, err
	}
	data, err := unix.Mmap(int(in.Fd()), 0, int(info.Size()), unix.PROT_READ, unix.MAP_SHARED)
	if err != nil {
		return nil, err
	}
	runs := len(data) - 8*int(l.Runs)
	documents := runs - 4*int(l.Documents)
	f := &file{
		fileMeta: l, data: data, entries: data[documents-4*int(l.Keys) : documents], documents: data[documents:runs], runs: data[runs:],
		counted: map[*byte]counted{},
	}
	f.lastKey = bytes.Clone(f.key(f.entries[len(f.entries)-4:]))
	f.hold(1)
	return f, nil
}

func (f *file) hold(more int32) {
	if f.refs.Add(more) == 0 {
		_ = unix.Munmap(f.data) // fails only if the memory is not mapped
	}
}

func (f *file) size() int { return len(f.data) }

// key returns the key of the entry at an encoded offset.
func (f *file) key(offset []byte) []byte {
	size, b := uvarint(f.data[binary.BigEndian.Uint32(offset):])
	return b[:size]
}

func (f *file) entry(i int) ([]byte, list) {
	if i >= int(f.Keys) {
		return nil, list{}
	}
	length, key := uvarint(f.data[binary.BigEndian.Uint32(f.entries[4*i:]):])
	most, b := uvarint(key[length:])
	return key[:length], readList(b, most)
}

func (f *file) search(key []byte) int {
	if bytes.Compare(key, f.lastKey) > 0 { // the usual case for a new post's id
		return int(f.Keys)
	}
	return sort.Search(int(f.Keys), func(i int) bool { return bytes.Compare(f.key(f.entries[4*i:]), key) >= 0 })
}

func (f *file) find(key []byte) list {
	if found, l := f.entry(f.search(key)); bytes.Equal(found, key) {
		return l
	}
	return list{}
}

func (f *file) from(key []byte) keys {
	i := f.search(key) - 1
	return func() ([]byte, list) {
		i++
		return f.entry(i)
	}
}

func (f *file) id(number uint32) string {
	return string(f.key(f.documents[4*(number-1):])[len(idField)+1:])
}

func (f *file) run(number uint32) (length, end, shorter uint32) {
	last := func(i int) uint32 { return binary.BigEndian.Uint32(f.runs[8*i+4:]) }
	i := sort.Search(int(f.Runs), func(i int) bool { return last(i) >= number })
	return binary.BigEndian.Uint32(f.runs[8*i:]), last(i) + 1, f.Documents + 1
}

// count caches the counts of long lists and examines only the documents removed since the last
// call, because the statistics of every search count all public posts.
func (f *file) count(l list, p part) uint32 {
	if p.removed.IsEmpty() {
		return l.n
	}
	if l.n < longList {
		return l.n - countIn(l, p.removed)
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	c, known := f.counted[&l.postings[0]]
	if !known {
		c.n = l.n - countIn(l, p.removed)
	} else if c.removed != p.removed {
		c.n += countIn(l, roaring.AndNot(c.removed, p.removed)) - countIn(l, roaring.AndNot(p.removed, c.removed))
	}
	if len(f.counted) == maxCounted {
		clear(f.counted)
	}
	f.counted[&l.postings[0]] = counted{p.removed, c.n}
	return c.n
}
