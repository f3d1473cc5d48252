package badgerdb

import (
	"bytes"
	"cmp"
	"crypto/rand"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"slices"

	"github.com/dgraph-io/badger/v4/y"
	"golang.org/x/sys/unix"

	"grapevine/store"
	"grapevine/store/badgerdb/internal/workaround"
)

// A journal is the on-disk copy of a buffer: a sequence of records, one per sync. A record is a
// checksum of the rest of the record (4 bytes, CRC-32C), the length of its body (4), the journal's
// salt (8), and the body. The first body is the buffer's version (8) and the length of the previous
// journal (4); the others are operations.
//
// Two files alternate and are overwritten in place, so that a sync changes no file system metadata.
// The random salt distinguishes records from those of the file's earlier uses, and from anything
// that a user may have put into a value.
const (
	saltAt       = 8
	recordHeader = 16
	journalStart = recordHeader + 12
	// journalStep is the increment by which a file grows during its first use.
	journalStep = 256 << 10
	// journalBlock is the unit of direct writes.
	journalBlock = 4 << 10
)

func journalName(version uint64) string { return fmt.Sprintf("JOURNAL%d", version%2) }

// journal writes to a buffer and its file.
type journal struct {
	*buffer
	file     *os.File
	direct   bool // writes bypass the page cache
	used     int  // bytes of the buffer's data
	fileSize int  // length of the file
}

// openJournal starts the journal of an empty buffer. The version that last used the file must
// already be in Badger.
func openJournal(dir string, b *buffer, previous int) (*journal, error) {
	f, err := os.OpenFile(filepath.Join(dir, journalName(b.version)), os.O_WRONLY|os.O_CREATE|unix.O_DSYNC, 0o600)
	if err != nil {
		return nil, err
	}
	info, err := f.Stat()
	if err == nil && info.Size() == 0 {
		err = syncDir(dir)
	}
	if err != nil {
		return nil, errors.Join(err, f.Close())
	}
	j := &journal{buffer: b, file: f, direct: setDirect(f, true), fileSize: int(info.Size())}
	rand.Read(j.data[saltAt:recordHeader])
	j.seal(binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint64(j.data[:recordHeader], b.version), uint32(previous)))
	if err := j.sync(0, j.used); err != nil {
		return nil, errors.Join(err, f.Close())
	}
	return j, nil
}

func syncDir(dir string) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	return errors.Join(d.Sync(), d.Close())
}

// fits reports whether there is room for batches of the given total size. It also limits the number
// of entries, since more small operations would fit than a buffer can insert quickly.
func (j *journal) fits(size int) bool {
	return j.used+recordHeader+size <= len(j.data) && len(j.entries) < len(j.data)/64
}

// write makes batches durable and returns the buffer's new state. The batches must fit.
func (j *journal) write(group []*store.Batch) (layer, error) {
	at := j.used
	record := j.data[at : at+recordHeader]
	for _, batch := range group {
		for _, op := range batch.Ops {
			record = appendOp(record, op)
		}
	}
	j.seal(record)
	end := j.used
	if end > j.fileSize {
		end = min(end+journalStep, len(j.data))
		clear(j.data[j.used:end])
		j.fileSize = end
	}
	// Index the record now: after the sync it would no longer be in the CPU cache. No view sees it
	// yet.
	written := j.add(at+recordHeader, j.used)
	return written, j.sync(at, end)
}

// sync writes the whole blocks that contain data[from:to], as the page cache would. If the file
// system or the disk rejects direct I/O, it uses the page cache from then on.
func (j *journal) sync(from, to int) error {
	from, to = from/journalBlock*journalBlock, min((to+journalBlock-1)/journalBlock*journalBlock, len(j.data))
	_, err := j.file.WriteAt(j.data[from:to], int64(from))
	if j.direct && errors.Is(err, unix.EINVAL) && setDirect(j.file, false) {
		j.direct = false
		return j.sync(from, to)
	}
	if err == nil && runtime.GOOS == "darwin" {
		err = j.file.Sync() // O_DSYNC does not flush the drive's cache there; Sync uses F_FULLFSYNC
	}
	return err
}

// seal fills in the header of the next record.
func (j *journal) seal(record []byte) {
	copy(record[saltAt:], j.data[saltAt:recordHeader])
	binary.BigEndian.PutUint32(record[4:], uint32(len(record)-recordHeader))
	binary.BigEndian.PutUint32(record, crc32.Checksum(record[4:], y.CastagnoliCrcTable))
	j.used += len(record)
}

// recordEnd returns the end of the record at an offset of a journal, and whether that record is
// complete.
func recordEnd(data []byte, at int) (end int, whole bool) {
	if at+recordHeader > len(data) || !bytes.Equal(data[at+saltAt:at+recordHeader], data[saltAt:recordHeader]) {
		return 0, false
	}
	end = at + recordHeader + int(binary.BigEndian.Uint32(data[at+4:]))
	return end, end <= len(data) && crc32.Checksum(data[at+4:end], y.CastagnoliCrcTable) == binary.BigEndian.Uint32(data[at:])
}

// hasJournal reports whether dir has the journal of a version.
func hasJournal(dir string, version uint64) (bool, error) {
	data, err := os.ReadFile(filepath.Join(dir, journalName(version)))
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	end, whole := recordEnd(data, 0)
	return whole && end == journalStart && binary.BigEndian.Uint64(data[recordHeader:]) == version, err
}

// readJournals returns the buffers of the versions after the given one, oldest first.
func readJournals(dir string, after uint64) (layers []layer, err error) {
	var buffers []*buffer
	for turn := range uint64(2) {
		data, err := os.ReadFile(filepath.Join(dir, journalName(turn)))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		if end, whole := recordEnd(data, 0); whole && end == journalStart {
			buffers = append(buffers, newBuffer(binary.BigEndian.Uint64(data[recordHeader:]), data))
		} else if !zeros(data) {
			return nil, fmt.Errorf("%s: %w", journalName(turn), workaround.ErrCorrupt)
		}
	}
	buffers = slices.DeleteFunc(buffers, func(b *buffer) bool { return b.version <= after })
	slices.SortFunc(buffers, func(a, b *buffer) int { return cmp.Compare(a.version, b.version) })
	length := 0
	for i, b := range buffers {
		if b.version != after+1 || i > 0 && length != int(binary.BigEndian.Uint32(b.data[recordHeader+8:])) {
			return nil, fmt.Errorf("writes from before %s are missing from %s or from a log (*.mem)", journalName(b.version), journalName(b.version-1))
		}
		var l layer
		if l, length, err = replay(b); err != nil {
			return nil, fmt.Errorf("%s: %w", journalName(b.version), err)
		}
		layers, after = append(layers, l), b.version
	}
	return layers, nil
}

// replay indexes the records of a buffer that was read from its journal. A crash may have left the
// last record incomplete. If another record follows an invalid one, the invalid one had been
// synced, so it is damaged.
func replay(b *buffer) (l layer, length int, err error) {
	l, length = layer{buffer: b}, journalStart
	for end, whole := recordEnd(b.data, length); whole; end, whole = recordEnd(b.data, length) {
		l, length = b.add(length+recordHeader, end), end
	}
	if bytes.Contains(b.data[min(length+recordHeader, len(b.data)):], b.data[saltAt:recordHeader]) {
		err = fmt.Errorf("the record at byte %d is corrupt, and other records follow it", length)
	}
	return l, length, err
}

func zeros(b []byte) bool { return bytes.Count(b, []byte{0}) == len(b) }
