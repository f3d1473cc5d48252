package workaround

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"errors"
	"fmt"
	"hash/crc32"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/y"
	"golang.org/x/sys/unix"
)

// ErrLocked is returned by Preflight for a directory that is in use.
var ErrLocked = errors.New("the directory is locked")

// Preflight looks for damage that would crash Badger, or that Badger would mistake for the
// leftovers of a crash and delete. It also repairs leftovers of a crash that Badger would reject.
// journaled reports whether a version can be recovered without its table.
func Preflight(dir string, journaled func(version uint64) (bool, error)) error {
	d, err := os.Open(dir)
	if err != nil {
		return err
	}
	defer d.Close() // also releases the lock
	if err := unix.Flock(int(d.Fd()), unix.LOCK_EX|unix.LOCK_NB); errors.Is(err, unix.EWOULDBLOCK) {
		return ErrLocked
	} else if err != nil {
		return fmt.Errorf("lock the directory: %w", err)
	}
	entries, err := d.ReadDir(0)
	if err != nil {
		return err
	}
	var names []string
	for _, e := range entries {
		if !e.IsDir() {
			names = append(names, e.Name())
		}
	}
	logged, err := verifyLogs(dir, names)
	if err != nil {
		return err
	}
	m, err := readManifest(dir)
	if errors.Is(err, fs.ErrNotExist) {
		if tables := len(withSuffix(names, ".sst")); tables > 0 {
			return fmt.Errorf("%s is missing and there are %d tables", badger.ManifestFilename, tables)
		}
		return nil
	}
	if err != nil {
		return err
	}
	newest, err := verifyTables(dir, m.tables)
	if errors.Is(err, fs.ErrNotExist) {
		return fmt.Errorf("%s lists a table that is missing: %s", badger.ManifestFilename, err.Error()) // not wrapped: this is damage
	}
	if err == nil {
		err = m.verifyUnlisted(dir, withSuffix(names, ".sst"), max(newest, logged), journaled)
	}
	if err != nil || !m.torn {
		return err
	}
	return os.Truncate(filepath.Join(dir, badger.ManifestFilename), int64(m.end))
}

// withSuffix returns the numbered files of one kind, in the order of their numbers.
func withSuffix(names []string, suffix string) []string {
	names = slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !strings.HasSuffix(name, suffix) })
	slices.SortFunc(names, func(a, b string) int { return cmp.Or(len(a)-len(b), strings.Compare(a, b)) })
	return names
}

// verifyLogs checks the key registry, the value logs and the memtable logs. It returns the newest
// version in the memtable logs.
func verifyLogs(dir string, names []string) (newest uint64, err error) {
	logs := withSuffix(names, ".mem")
	for _, name := range slices.Concat(withSuffix(names, badger.KeyRegistryFileName), withSuffix(names, ".vlog"), logs) {
		b, err := os.ReadFile(filepath.Join(dir, name)) // at most twice the size of a memtable
		switch {
		case err != nil:
		case name == badger.KeyRegistryFileName:
			err = verifyRegistry(b)
		case len(b) == 0: // it was being created or removed; Badger would refuse it
			err = os.Remove(filepath.Join(dir, name))
		case slices.Contains(logs, name):
			var last uint64
			last, err = verifyLog(b, name == logs[len(logs)-1])
			newest = max(newest, last)
		default:
			err = verifyHeader(b)
		}
		if err != nil {
			return 0, fmt.Errorf("%s: %w", name, err)
		}
	}
	return newest, nil
}

// verifyRegistry checks the registry of encryption keys, which is empty: 16 random bytes,
// followed by a text that would be encrypted if there were a key.
func verifyRegistry(b []byte) error {
	if !bytes.HasPrefix(b[min(16, len(b)):], []byte("Hello Badger")) {
		return ErrCorrupt
	}
	return nil
}

// verifyHeader checks that the first 8 bytes of a log name no encryption key.
func verifyHeader(b []byte) error {
	if !bytes.HasPrefix(b, make([]byte, 8)) {
		return ErrCorrupt
	}
	return nil
}

// A memtable log is a header followed by entries: flags (1 byte), user flags (1), the lengths of
// key and value and the expiry (varints), key, value, and a checksum (4, CRC-32C). The last entry
// of a transaction has one of Badger's internal keys. Keys end with the complement of their
// version.
const (
	logHeader     = 20
	finishedFlag  = 1 << 7
	finishedKey   = "!badger!txn"
	versionSuffix = 8
)

// verifyLog looks for damage in a memtable log. Badger reads the log up to the first invalid entry,
// which it attributes to a crash, and drops the rest. Transactions are written one at a time, each
// synced before the next, so a crash leaves at most one incomplete, and only in the newest log. If
// more follow the invalid entry, Badger would drop acknowledged ones. verifyLog returns the version
// of the last complete transaction.
func verifyLog(b []byte, newest bool) (last uint64, err error) {
	if err := verifyHeader(b); err != nil || len(b) <= logHeader {
		return 0, err
	}
	at := logHeader
	for e, ok := parseEntry(b[at:]); ok; e, ok = parseEntry(b[at:]) {
		if e.finished {
			last = e.version
		}
		at += e.size
	}
	beyond := finished(b[at:])
	if len(beyond) > 1 || len(beyond) == 1 && last > 0 && beyond[0] > last+1 || !newest && len(bytes.TrimLeft(b[at:], "\x00")) > 0 {
		return 0, fmt.Errorf("the entry at byte %d is corrupt, and transactions follow it", at)
	}
	return last, nil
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
