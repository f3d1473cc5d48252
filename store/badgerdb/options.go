package badgerdb

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"

	"grapevine/store"
	"grapevine/store/badgerdb/internal/workaround"
)

// memTable is the size of Badger's memtable, in bytes. The memtable stays empty, but a format 1
// directory may contain the logs of full ones.
const memTable = 8 << 20

// openBadger opens Badger in managed mode: each buffer becomes a version.
func openBadger(cfg Config) (*badger.DB, error) {
	if err := workaround.Preflight(cfg.Dir, func(version uint64) (bool, error) { return hasJournal(cfg.Dir, version) }); err != nil {
		return nil, explain(cfg.Dir, err)
	}
	logs, _ := fs.Glob(os.DirFS(cfg.Dir), "*.mem") // the pattern is valid
	db, err := badger.OpenManaged(badgerOptions(cfg))
	if err == nil && len(logs) > 0 {
		// The logs' rows must be in tables before newer tables are added. Otherwise a compaction
		// would drop the tombstone of a row that it cannot see.
		if err = db.Close(); err == nil {
			db, err = badger.OpenManaged(db.Opts())
		}
	}
	if err != nil { // the files passed the preflight check, so this is not damage
		return nil, fmt.Errorf("badgerdb: open %s: %w", cfg.Dir, err)
	}
	for level := range db.Opts().MaxLevels {
		workaround.SetReadAhead(workaround.Tables(db, level), false)
	}
	return db, nil
}

// badgerOptions returns options for a node on a small, shared machine. DESIGN.md has the
// measurements.
func badgerOptions(cfg Config) badger.Options {
	o := badger.DefaultOptions(cfg.Dir)
	o.Logger = logger{log: cfg.Log}
	o.SyncWrites = true
	o.DetectConflicts = false // one writer
	o.MetricsEnabled = false  // they are global to the process; see metrics.go
	o.MemTableSize = memTable
	o.NumMemtables = 2
	o.BlockCacheSize = int64(cmp.Or(cfg.CacheBytes, 16<<20))
	o.IndexCacheSize = 8 << 20
	o.NumCompactors = 0 // compactor.go runs compactions and delays moves
	o.NumLevelZeroTablesStall = math.MaxInt
	o.NumLevelZeroTables = 8 // these three cause fewer rewrites of a row than the defaults
	o.BaseLevelSize = 160 << 20
	o.LevelSizeMultiplier = 6
	o.Compression = options.Snappy
	o.ChecksumVerificationMode = options.OnBlockRead
	o.ValueLogFileSize = 4 << 20 // stays empty
	return o
}

// explain adds advice to an error from the preflight check or from recovery.
func explain(dir string, err error) error {
	switch {
	case errors.Is(err, workaround.ErrLocked):
		return fmt.Errorf("badgerdb: open %s: another process%s is using this data directory; stop it, or give this node its own directory", dir, holder(dir))
	case errors.Is(err, syscall.ENOSPC):
		return fmt.Errorf("badgerdb: open %s: %w; free some disk space: %w", dir, err, store.ErrNoSpace)
	case workaround.IsDamage(err):
		return fmt.Errorf("badgerdb: open %s: %w; %s: %w", dir, ErrDamaged, remedy, err)
	}
	return fmt.Errorf("badgerdb: open %s: %w", dir, err)
}

// holder returns " (pid N)" for the process that holds the directory's lock, or "" if it
// is unknown.
func holder(dir string) string {
	pid, err := os.ReadFile(filepath.Join(dir, "LOCK"))
	if err != nil {
		return ""
	}
	return fmt.Sprintf(" (pid %s)", strings.TrimSpace(string(pid)))
}
