package badgerdb

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"
	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/badger/v4/y"
	"golang.org/x/sys/unix"
)

// lock takes the lock that Badger holds on a directory in use. It returns false if the
// lock is held already.
func lock(dir string) (unlock func(), ok bool) {
	d, err := os.Open(dir)
	if err != nil {
		return nil, false
	}
	if err := unix.Flock(int(d.Fd()), unix.LOCK_EX|unix.LOCK_NB); err != nil {
		_ = d.Close() // opened read-only
		return nil, false
	}
	return func() { _ = d.Close() }, true // which unlocks
}

// preflight looks for damage on which Badger would crash, or which it would take for the
// remains of a crash and delete. Lost data must be copied from other nodes, so it must be
// reported. No running engine may use the directory.
func preflight(cfg Config) error {
	tables, err := readManifest(cfg)
	if err != nil {
		return err
	}
	for _, check := range []struct {
		pattern string
		verify  func([]byte) error
	}{{badger.KeyRegistryFileName, verifyRegistry}, {"*.vlog", verifyHeader}, {"*.mem", verifyLog}} {
		names, err := filepath.Glob(filepath.Join(cfg.Dir, check.pattern))
		if err != nil {
			return err
		}
		slices.SortStableFunc(names, func(a, b string) int { return len(a) - len(b) }) // by number
		for i, name := range names {
			b, err := os.ReadFile(name) // logs, of twice a memory table at most
			if err == nil {
				err = check.verify(b)
			}
			if err == nil && len(b) == 0 { // a log that was being made or removed; Badger would refuse it
				err = os.Remove(name)
			}
			if err == nil && check.pattern == "*.mem" && i < len(names)-1 {
				err = verifyEnded(b)
			}
			if err != nil {
				return fmt.Errorf("%s: %w", filepath.Base(name), err)
			}
		}
	}
	return verifyTables(cfg.Dir, tables)
}

// verifyRegistry checks the registry of encryption keys, which is empty: 16 random bytes,
// followed by a text that would be encrypted if there were a key.
func verifyRegistry(b []byte) error {
	if !bytes.HasPrefix(b[min(16, len(b)):], []byte("Hello Badger")) {
		return errFile
	}
	return nil
}

// verifyHeader checks that the first 8 bytes of a log name no encryption key.
func verifyHeader(b []byte) error {
	if !bytes.HasPrefix(b, make([]byte, 8)) && len(b) > 0 {
		return errFile
	}
	return nil
}

// readManifest returns the tables that the manifest of a directory lists. Other tables
// are remains of a crash, which Badger deletes.
func readManifest(cfg Config) (map[uint64]options.CompressionType, error) {
	f, err := os.Open(filepath.Join(cfg.Dir, badger.ManifestFilename))
	if errors.Is(err, fs.ErrNotExist) {
		tables, err := filepath.Glob(filepath.Join(cfg.Dir, "*.sst"))
		if err == nil && len(tables) > 0 {
			err = fmt.Errorf("%s is missing and there are %d tables", badger.ManifestFilename, len(tables))
		}
		return nil, err
	}
	if err != nil {
		return nil, err
	}
	defer f.Close()
	manifest, end, err := badger.ReplayManifestFile(f, 0, badgerOptions(cfg))
	if err == nil {
		err = verifyTail(f, end)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", badger.ManifestFilename, err)
	}
	tables := map[uint64]options.CompressionType{}
	for id, t := range manifest.Tables {
		if _, err := os.Stat(table.NewFilename(id, cfg.Dir)); err != nil {
			return nil, err
		}
		tables[id] = t.Compression
	}
	return tables, nil
}

// verifyTail checks what follows the last valid record of a manifest. After a crash this
// is the incomplete last record. If it contains a whole record, a record before that one
// is damaged, and Badger would drop all that follow. A record is a length and a checksum,
// four bytes each, followed by that many bytes.
func verifyTail(f *os.File, end int64) error {
	if _, err := f.Seek(end, io.SeekStart); err != nil {
		return err
	}
	tail, err := io.ReadAll(f)
	if err != nil {
		return err
	}
	for i := 0; i+8 < len(tail); i++ {
		size := int64(binary.BigEndian.Uint32(tail[i:]))
		if size == 0 || size > int64(len(tail)-i-8) {
			continue
		}
		sum := crc32.Checksum(tail[i+8:int64(i)+8+size], y.CastagnoliCrcTable)
		if sum == binary.BigEndian.Uint32(tail[i+4:]) {
			return fmt.Errorf("a record before byte %d is not as it was written", end+int64(i))
		}
	}
	return nil
}

// The log of a memory table is a header followed by entries: flags (1 byte), user flags
// (1), the lengths of key and value and the expiry (varints), key, value, and a checksum
// (4, CRC-32C). The last entry of a transaction has a key of Badger's own. Keys end with
// the complement of their version.
const (
	logHeader     = 20
	finishedFlag  = 1 << 7
	finishedKey   = "!badger!txn"
	versionSuffix = 8
)

// verifyLog looks for damage in the log of a memory table. Badger reads it up to the
// first invalid entry, which it attributes to a crash, and drops the rest. Transactions
// are written one at a time, each synced before the next, so a crash leaves at most one
// incomplete. If more follow the invalid entry, Badger would drop acknowledged ones.
func verifyLog(b []byte) error {
	if err := verifyHeader(b); err != nil || len(b) <= logHeader {
		return err
	}
	var last uint64 // the last complete transaction
	at := logHeader
	for e, ok := parseEntry(b[at:]); ok; e, ok = parseEntry(b[at:]) {
		if e.finished {
			last = e.version
		}
		at += e.size
	}
	beyond := finished(b[at:])
	if len(beyond) > 1 || len(beyond) == 1 && last > 0 && beyond[0] > last+1 {
		return fmt.Errorf("the entry at byte %d is not as it was written, and transactions follow it", at)
	}
	return nil
}

// verifyEnded checks a log that another follows. No crash can have left its last entries
// incomplete.
func verifyEnded(b []byte) error {
	b = b[min(logHeader, len(b)):]
	for e, ok := parseEntry(b); ok; e, ok = parseEntry(b) {
		b = b[e.size:]
	}
	if !zeros(b) {
		return errFile
	}
	return nil
}

// finished returns the versions of the transactions that end in b, two at most. It
// searches for their last entries at any offset.
func finished(b []byte) []uint64 {
	var versions []uint64
	for {
		i := bytes.Index(b, []byte(finishedKey))
		if i < 0 {
			return versions
		}
		const before = 5 // two bytes of flags, and three varints of one byte each
		if i >= before {
			if e, ok := parseEntry(b[i-before:]); ok && e.finished && !slices.Contains(versions, e.version) {
				versions = append(versions, e.version)
			}
		}
		if len(versions) > 1 {
			return versions
		}
		b = b[i+len(finishedKey):]
	}
}

type logEntry struct {
	size     int
	version  uint64
	finished bool // it ends a transaction
}

// parseEntry reads the entry at the front of b. It returns false if the entry is
// incomplete or its checksum differs.
func parseEntry(b []byte) (logEntry, bool) {
	if len(b) < 2 {
		return logEntry{}, false
	}
	at := 2
	var sizes [3]uint64 // of key and value, and the expiry
	for i := range sizes {
		v, n := binary.Uvarint(b[at:])
		if n <= 0 {
			return logEntry{}, false
		}
		sizes[i], at = v, at+n
	}
	key, value := sizes[0], sizes[1]
	if key < versionSuffix || key > math.MaxUint16 || value > uint64(len(b)) || uint64(at)+key+value+4 > uint64(len(b)) {
		return logEntry{}, false
	}
	end := at + int(key) + int(value)
	if crc32.Checksum(b[:end], y.CastagnoliCrcTable) != binary.BigEndian.Uint32(b[end:]) {
		return logEntry{}, false
	}
	version := math.MaxUint64 - binary.BigEndian.Uint64(b[at+int(key)-versionSuffix:])
	return logEntry{size: end + 4, version: version, finished: b[0]&finishedFlag != 0}, true
}
