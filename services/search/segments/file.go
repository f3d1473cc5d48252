package segments

import (
	"bufio"
	"bytes"
	"context"
	"encoding/binary"
	"errors"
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

	"grapevine/services/search/text"
)

// file is a memory-mapped segment on disk. It contains
//   - for each key, in order, its postings and then its entry: the length of the key, the key,
//     and the number and the length of the postings, with numbers as varints;
//   - the offset of each entry (4 bytes);
//   - for each document, the offset of the entry of its id (4) and its length in words (4).
type file struct {
	fileMeta
	data, entries, documents []byte
	lastKey                  []byte
	refs                     atomic.Int32

	mu      sync.Mutex
	counted map[*byte]counted // cached counts of long lists, by start address
}

// fileMeta describes a file in the manifest.
type fileMeta struct {
	Name            string
	Keys, Documents uint32
	Checksum        uint32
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
	documents := len(data) - 8*int(l.Documents)
	f := &file{fileMeta: l, data: data, entries: data[documents-4*int(l.Keys) : documents], documents: data[documents:], counted: map[*byte]counted{}}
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
	at := binary.BigEndian.Uint32(f.entries[4*i:])
	length, key := uvarint(f.data[at:])
	n, b := uvarint(key[length:])
	size, _ := uvarint(b)
	return key[:length], list{n: n, rest: f.data[at-size : at]}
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
	return string(f.key(f.documents[8*(number-1):])[len(idField)+1:])
}

func (f *file) length(number uint32) uint32 { return binary.BigEndian.Uint32(f.documents[8*number-4:]) }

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
	c, known := f.counted[&l.rest[0]]
	if !known {
		c.n = l.n - countIn(l, p.removed)
	} else if c.removed != p.removed {
		c.n += countIn(l, roaring.AndNot(c.removed, p.removed)) - countIn(l, roaring.AndNot(p.removed, c.removed))
	}
	if len(f.counted) == maxCounted {
		clear(f.counted)
	}
	f.counted[&l.rest[0]] = counted{p.removed, c.n}
	return c.n
}

// merger writes the live documents of some parts to one file.
type merger struct {
	parts     []part
	numbers   [][]uint32 // new document numbers, by part and old number; 0 if removed
	documents []byte
	entries   []byte

	out           *bufio.Writer
	offset        uint32
	block, header []byte
}

func newMerger(parts []part) *merger {
	m := &merger{parts: parts}
	for _, p := range parts {
		numbers := make([]uint32, p.n+1)
		for number := uint32(1); number <= p.n; number++ {
			if !p.removed.Contains(number) {
				m.documents = binary.BigEndian.AppendUint64(m.documents, uint64(p.length(number)))
				numbers[number] = uint32(len(m.documents) / 8)
			}
		}
		m.numbers = append(m.numbers, numbers)
	}
	return m
}

// write creates the file in dir. It returns nil if no document is left.
func (m *merger) write(ctx context.Context, dir string) (*file, error) {
	if len(m.documents) == 0 {
		return nil, nil
	}
	f, err := os.CreateTemp(dir, "*.segment")
	if err != nil {
		return nil, err
	}
	defer f.Close()
	sum := crc32.NewIEEE()
	m.out = bufio.NewWriterSize(io.MultiWriter(f, sum), 64<<10)
	eachKey(m.parts, nil, func(key []byte, lists []list) bool {
		m.writeKey(key, lists)
		return ctx.Err() == nil
	})
	m.put(m.entries)
	m.put(m.documents)
	if err := errors.Join(ctx.Err(), m.out.Flush(), f.Sync()); err != nil {
		return nil, err
	}
	return fileMeta{filepath.Base(f.Name()), uint32(len(m.entries) / 4), uint32(len(m.documents) / 8), sum.Sum32()}.open(dir)
}

func (m *merger) writeKey(key []byte, lists []list) {
	start := m.offset
	var n, last, beforeBlock uint32
	for i := range lists {
		l, numbers := &lists[i], m.numbers[i]
		for n += l.n; l.next(); {
			number := numbers[l.document]
			if number == 0 {
				n--
				continue
			}
			if len(m.block) >= blockBytes {
				m.endBlock(last - beforeBlock)
				beforeBlock = last
			}
			m.block = append(appendUvarint(m.block, number-last), l.occurrences...)
			// If no document up to the end of the block was removed, its deltas are unchanged.
			if last = number; numbers[l.last] == number+l.last-l.document {
				m.block = append(m.block, l.skip(blockBytes-len(m.block))...)
				last = numbers[l.document]
			}
		}
	}
	if n == 0 {
		return
	}
	m.endBlock(last - beforeBlock)
	if key[0] == idField[0] {
		binary.BigEndian.PutUint32(m.documents[8*(last-1):], m.offset)
	}
	m.entries = binary.BigEndian.AppendUint32(m.entries, m.offset)
	m.header = append(appendUvarint(m.header[:0], len(key)), key...)
	m.header = appendUvarint(appendUvarint(m.header, n), m.offset-start)
	m.put(m.header)
}

func (m *merger) endBlock(distance uint32) {
	m.header = appendUvarint(appendUvarint(m.header[:0], distance), len(m.block))
	m.put(m.header)
	m.put(m.block)
	m.block = m.block[:0]
}

func (m *merger) put(b []byte) {
	_, _ = m.out.Write(b) // Flush returns the error
	m.offset += uint32(len(b))
}
