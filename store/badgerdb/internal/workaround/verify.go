package workaround

import (
	"errors"
	"fmt"
	"os"
	"runtime"
	"sync"
	"syscall"

	"github.com/dgraph-io/badger/v4/options"
	"github.com/dgraph-io/badger/v4/table"
	"golang.org/x/sync/errgroup"
)

// ErrCorrupt is the error for a file whose content has changed.
var ErrCorrupt = errors.New("it is corrupt")

// IsDamage reports whether an error from reading or checking a file means that its content is
// damaged. Operating system errors, such as a lack of file descriptors or a failed read, do not.
func IsDamage(err error) bool {
	var system syscall.Errno
	return err != nil && !errors.As(err, &system)
}

// verifyTables verifies the given tables of dir, and returns the newest version in them.
func verifyTables(dir string, ids map[uint64]options.CompressionType) (newest uint64, err error) {
	var mu sync.Mutex
	var group errgroup.Group
	group.SetLimit(min(runtime.GOMAXPROCS(0), 4))
	for id, compression := range ids {
		group.Go(func() error {
			version, err := VerifyTable(dir, id, compression)
			mu.Lock()
			defer mu.Unlock()
			newest = max(newest, version)
			return err
		})
	}
	err = group.Wait()
	return newest, err
}

// VerifyTable reads a table, verifies all its checksums, and returns its newest version. Badger
// opens tables in its own goroutines, where damage would kill the process.
func VerifyTable(dir string, id uint64, compression options.CompressionType) (newest uint64, err error) {
	data, err := os.ReadFile(table.NewFilename(id, dir))
	if err != nil {
		return 0, err
	}
	defer func() {
		if recover() != nil { // caused by an out-of-range length
			err = ErrCorrupt
		}
		if err != nil {
			err = fmt.Errorf("table %s: %w", table.IDToFilename(id), err)
		}
	}()
	t, err := table.OpenInMemoryTable(data, id, &table.Options{Compression: compression, ChkMode: options.OnBlockRead})
	if err != nil {
		return 0, err
	}
	it := t.NewIterator(table.NOCACHE) // Table.VerifyChecksum panics where it should return an error
	defer it.Close()
	for it.Rewind(); it.Valid(); it.Next() {
	}
	return t.MaxVersion(), IteratorError(it)
}
