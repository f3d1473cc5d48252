package badgerdb

import (
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"strings"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/options"

	"grapevine/store/badgerdb/internal/workaround"
)

// memTable is the size of Badger's memory table, in bytes. It stays empty, but a directory of
// format 1 may have the logs of full ones.
const memTable = 8 << 20

// openBadger opens Badger in managed mode: each buffer becomes a version.
func openBadger(cfg Config) (*badger.DB, error) {
	if err := workaround.Preflight(cfg.Dir, func(version uint64) (bool, error) { return hasJournal(cfg.Dir, version) }); err != nil {
		return nil, explain(cfg.Dir, err)
	}
	logs, _ := fs.Glob(os.DirFS(cfg.Dir), "*.mem") // the pattern is valid
	db, err := badger.OpenManaged(badgerOptions(cfg))
	if err == nil && len(logs) > 0 {
		// What they have must be in tables before later ones are added: a compaction would drop
		// the deletion of a row that it does not see.
		if err = db.Close(); err == nil {
			db, err = badger.OpenManaged(db.Opts())
		}
	}
	if err != nil { // the files have passed the preflight, so this is no damage
		return nil, fmt.Errorf("badgerdb: open %s: %w", cfg.Dir, err)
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
	o.BlockCacheSize = 16 << 20
	o.IndexCacheSize = 8 << 20
	o.NumCompactors = 0 // compactor.go compacts, and holds up moves
	o.NumLevelZeroTablesStall = math.MaxInt
	o.NumLevelZeroTables = 8 // these three rewrite a row less often than the defaults
	o.BaseLevelSize = 160 << 20
	o.LevelSizeMultiplier = 6
	o.Compression = options.Snappy
	o.ChecksumVerificationMode = options.OnBlockRead
	o.ValueLogFileSize = 4 << 20 // stays empty
	return o
}

// explain adds what to do to an error of the preflight or of recovery.
func explain(dir string, err error) error {
	switch {
	case errors.Is(err, workaround.ErrLocked):
		return fmt.Errorf("badgerdb: open %s: another process%s is using this data directory; stop it, or give this node its own directory", dir, holder(dir))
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
