package badgerdb

import (
	"bufio"
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"slices"
	"sync"

	"github.com/dgraph-io/badger/v4/fb"
	"github.com/dgraph-io/badger/v4/options"
	"github.com/dgraph-io/badger/v4/pb"
	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/badger/v4/y"
	"github.com/klauspost/compress/snappy"
	"golang.org/x/sync/errgroup"
	"google.golang.org/protobuf/proto"
)

var errFile = errors.New("it is not as it was written")

// maxBlock bounds a block of a table, in bytes. A block holds at least one value, and
// values are at most maxBatch.
const maxBlock = 4 << 20

// verifyTables verifies the given tables of dir, and returns the newest version in them.
func verifyTables(dir string, ids map[uint64]options.CompressionType) (newest uint64, err error) {
	var mu sync.Mutex
	var group errgroup.Group
	group.SetLimit(min(runtime.GOMAXPROCS(0), 4))
	for id, compression := range ids {
		group.Go(func() error {
			version, err := verifyTable(dir, id, compression)
			mu.Lock()
			defer mu.Unlock()
			newest = max(newest, version)
			return err
		})
	}
	err = group.Wait()
	return newest, err
}

// verifyTable reads a table, compares all its checksums, and returns its newest version. Badger
// itself verifies tables in goroutines of its own, where damage ends the process.
func verifyTable(dir string, id uint64, compression options.CompressionType) (uint64, error) {
	data, err := os.ReadFile(table.NewFilename(id, dir))
	if err != nil {
		return 0, err
	}
	var r reader
	for r.open(bytes.NewReader(data), int64(len(data)), compression); r.nextBlock(); {
	}
	if r.err != nil {
		return 0, fmt.Errorf("table %s: %w", table.IDToFilename(id), r.err)
	}
	return r.index.MaxVersion(), nil
}

// reader reads a table from its beginning, and compares every checksum. It uses neither the memory
// map nor the cache, and keeps its buffers from one table to the next.
type reader struct {
	in          *bufio.Reader
	compression options.CompressionType
	index       *fb.TableIndex
	block       int    // the next
	at          uint32 // its first byte
	err         error

	stored, plain []byte
	entries       []byte   // of the block
	offsets       []uint32 // of those that are not yet read
	key, value    []byte   // with its version; with its flags
}

// open begins a table. The file ends with the index, its length, its checksum and the checksum's
// length; lengths are four bytes, big-endian. The index lists the blocks.
func (r *reader) open(f io.ReaderAt, size int64, compression options.CompressionType) {
	var index []byte
	checksum, end, err := sectionBefore(f, size)
	if err == nil {
		index, end, err = sectionBefore(f, end)
	}
	if err == nil && len(index) == 0 { // zeros, whose checksum is right
		err = errFile
	}
	if err == nil {
		err = verifySum(index, checksum)
	}
	if err != nil {
		r.err = fmt.Errorf("its index: %w", err)
		return
	}
	if r.in == nil {
		r.in = bufio.NewReaderSize(nil, 64<<10)
	}
	r.in.Reset(io.NewSectionReader(f, 0, end))
	r.compression, r.index, r.block, r.at = compression, fb.GetRootAsTableIndex(index, 0), 0, 0
}

// nextBlock moves to the next block. If there is none, err says whether that is the end.
func (r *reader) nextBlock() bool {
	if r.err != nil || r.index == nil || r.block == r.index.OffsetsLength() {
		return false
	}
	if err := r.readBlock(); err != nil {
		r.err = fmt.Errorf("block %d, at byte %d: %w", r.block, r.at, err)
		return false
	}
	r.block, r.at = r.block+1, r.at+uint32(len(r.stored))
	return true
}

// readBlock reads a block, which consists of its entries, their offsets, their number, the checksum
// and the checksum's length.
func (r *reader) readBlock() (err error) {
	var place fb.BlockOffset
	if !r.index.Offsets(&place, r.block) || place.Offset() != r.at || place.Len() > maxBlock {
		return errFile
	}
	r.stored = slices.Grow(r.stored[:0], int(place.Len()))[:place.Len()]
	if _, err := io.ReadFull(r.in, r.stored); err != nil {
		return err
	}
	if r.plain, err = unpack(r.plain, r.stored, r.compression); err != nil {
		return err
	}
	block, checksum, ok := cutEnd(r.plain, 1)
	if !ok {
		return errFile
	}
	if err := verifySum(block, checksum); err != nil {
		return err
	}
	entries, offsets, ok := cutEnd(block, 4)
	if !ok || len(offsets) == 0 {
		return errFile
	}
	r.entries, r.offsets = entries, y.BytesToU32Slice(offsets)
	return nil
}

// cutEnd cuts a list from the end of b: its items, and then their number in four bytes.
func cutEnd(b []byte, itemBytes int64) (before, list []byte, ok bool) {
	end := int64(len(b)) - 4
	if end < 0 {
		return nil, nil, false
	}
	start := end - itemBytes*int64(binary.BigEndian.Uint32(b[end:]))
	if start < 0 {
		return nil, nil, false
	}
	return b[:start], b[start:end], true
}

// nextEntry is nextBlock for an entry; builder.add has the format.
func (r *reader) nextEntry() bool {
	if len(r.offsets) == 0 && !r.nextBlock() {
		return false
	}
	e := r.entries[r.offsets[0]:]
	if len(r.offsets) > 1 {
		e = e[:r.offsets[1]-r.offsets[0]]
	}
	shared, own := int(binary.NativeEndian.Uint16(e)), int(binary.NativeEndian.Uint16(e[2:]))
	r.key = append(append(r.key[:0], r.entries[4:4+shared]...), e[4:4+own]...)
	r.value, r.offsets = e[4+own:], r.offsets[1:]
	return true
}

// unpack decompresses a block, into the given buffer if it is large enough.
func unpack(into, stored []byte, compression options.CompressionType) ([]byte, error) {
	switch compression {
	case options.None:
		return append(into[:0], stored...), nil
	case options.Snappy:
		size, err := snappy.DecodedLen(stored)
		if err != nil || size > maxBlock {
			return nil, errFile
		}
		plain, err := snappy.Decode(into[:cap(into)], stored)
		if err != nil {
			return nil, fmt.Errorf("%w: %w", errFile, err)
		}
		return plain, nil
	default:
		return nil, fmt.Errorf("compression %d, which this engine never uses", compression)
	}
}

func verifySum(data, checksum []byte) error {
	var want pb.Checksum
	if err := proto.Unmarshal(checksum, &want); err != nil {
		return fmt.Errorf("%w: %w", errFile, err)
	}
	if want.Algo != pb.Checksum_CRC32C && want.Algo != pb.Checksum_XXHash64 {
		return errFile
	}
	if err := y.VerifyChecksum(data, &want); err != nil {
		return fmt.Errorf("%w: %w", errFile, err)
	}
	return nil
}

// sectionBefore reads the section that ends at end with its length, and returns the
// section and its start.
func sectionBefore(f io.ReaderAt, end int64) (section []byte, start int64, err error) {
	var length [4]byte
	if end -= int64(len(length)); end < 0 {
		return nil, 0, errFile
	}
	if _, err := f.ReadAt(length[:], end); err != nil {
		return nil, 0, err
	}
	n := int64(binary.BigEndian.Uint32(length[:]))
	if n > end {
		return nil, 0, errFile
	}
	section = make([]byte, n)
	_, err = f.ReadAt(section, end-n)
	return section, end - n, err
}
