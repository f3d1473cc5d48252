// Package badgerdb implements store.Engine on disk, with Badger. DESIGN.md explains its
// guarantees and its design.
package badgerdb

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"runtime/debug"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/dgraph-io/badger/v4"
	"github.com/prometheus/client_golang/prometheus"

	"grapevine/store"
)

// Limits that callers need to know.
const (
	// MaxKey is the greatest length of a key, in bytes.
	MaxKey = 60_000
	// DefaultMinFreeBytes is the default of Config.MinFreeBytes.
	DefaultMinFreeBytes = 256 << 20
)

// The maximum sizes of a batch, and of a group of several, in bytes.
const maxBatch, maxGroup = maxWaiting, 768 << 10

// Config describes where and how a DB stores its data.
type Config struct {
	// Dir is the data directory. It is created if missing. Only one DB may use it at a
	// time.
	Dir string
	// CacheBytes is the size limit of the cache of decompressed blocks. 0 means 16 MiB.
	CacheBytes uint64
	// Log receives Badger's messages. Nil discards them.
	Log *slog.Logger
	// Metrics is the registerer of the engine's metrics until Close. Nil registers none.
	Metrics prometheus.Registerer
	// MinFreeBytes is the watermark: if Dir's file system has less free space, or less than
	// compactions may need, Commit refuses all but essential batches. 0 means DefaultMinFreeBytes.
	MinFreeBytes uint64
	// Ballast is the path of a file in Dir's file system that holds space for essential batches. "" means none.
	Ballast string
	// ScrubEvery is the interval between scrubs, which read all tables to find damage. 0
	// means DefaultScrubEvery.
	ScrubEvery time.Duration
}

// DB is an engine on one directory. Create one with Open.
type DB struct {
	dir        string
	log        *slog.Logger
	badger     *badger.DB
	journal    *journal       // nil before the first commit
	moving     sync.WaitGroup // the move of a full buffer to Badger
	compactor  *compactor
	reclaimer  reclaimer
	views      *views
	recent     *recent
	commits    *committer
	space      *watermark
	metrics    *metrics
	failed     atomic.Pointer[error] // a write that failed midway, or damage
	halted     chan struct{}         // closed once failed is set
	halt       func()
	damaged    chan struct{} // closed when damage was found
	damageOnce sync.Once
	closing    chan struct{}  // ends the workers
	workers    sync.WaitGroup // the compactor, the scrub and watchSpace
	stop       func() error   // calls shutDown once
}

var _ store.Engine = (*DB)(nil)

// Open opens the engine in a directory and recovers what was committed there. It fails if
// another process uses the directory; with ErrDamaged if the content of a file is wrong; with
// store.ErrNoSpace if there is too little space for recovery; or with an error of the system.
// ctx does not interrupt a recovery that has begun.
func Open(ctx context.Context, cfg Config) (*DB, error) {
	if err := ctx.Err(); err != nil {
		return nil, err
	}
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.MinFreeBytes == 0 {
		cfg.MinFreeBytes = DefaultMinFreeBytes
	}
	if cfg.ScrubEvery == 0 {
		cfg.ScrubEvery = DefaultScrubEvery
	}
	if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
		return nil, fmt.Errorf("badgerdb: create the data directory: %w", err)
	}
	space := &watermark{min: cfg.MinFreeBytes, measure: freeBytesIn(cfg.Dir), ballast: ballast(cfg.Ballast)}
	logs, journals := recoveryBytes(cfg.Dir)
	_ = space.makeRoom(logs + journals) // they usually need much less, so recovery is tried anyway
	if err := space.fits(logs); err != nil {
		return nil, fmt.Errorf("badgerdb: open %s: %w", cfg.Dir, err)
	}
	bdb, err := openBadger(cfg)
	if err != nil {
		return nil, err
	}
	version, err := recoverJournals(bdb, cfg.Dir)
	if err != nil {
		return nil, errors.Join(explain(cfg.Dir, err), bdb.Close())
	}
	db := &DB{dir: cfg.Dir, log: cfg.Log, badger: bdb, damaged: make(chan struct{}), closing: make(chan struct{}), space: space, recent: new(recent), views: newViews(version)}
	db.halted = make(chan struct{})
	db.halt = sync.OnceFunc(func() { close(db.halted) })
	space.reserve = db.reserve
	db.metrics = newMetrics(db)
	if err := db.metrics.register(cfg.Metrics); err != nil {
		return nil, errors.Join(fmt.Errorf("badgerdb: register metrics: %w", err), bdb.Close())
	}
	_ = space.restoreBallast() // watchSpace tries again
	db.reclaimer.asked = make(chan chan error)
	db.compactor = newCompactor(db)
	db.workers.Go(db.compactor.run)
	db.commits = startCommitter(db.apply)
	db.workers.Go(func() { db.runScrub(cfg.ScrubEvery, db.closing) })
	db.workers.Go(db.watchSpace)
	db.stop = sync.OnceValue(db.shutDown)
	return db, nil
}

// View implements store.Engine. It does not wait for commits in progress. Once damage has
// been found, it returns an error that wraps ErrDamaged.
func (db *DB) View(fn func(store.Snapshot) error) error {
	if err := db.damageErr(); err != nil {
		return err
	}
	now, ok := db.views.enter()
	if !ok {
		return store.ErrEngineClosed
	}
	s := &snapshot{state: now, db: db}
	defer s.close()
	defer debug.SetPanicOnFault(debug.SetPanicOnFault(true)) // an I/O fault in a memory map would otherwise kill the process
	return fn(s)
}

// Commit implements store.Engine. It also returns store.ErrBatchTooLarge for a key longer
// than MaxKey. An error other than those of store.Engine means that the disk failed
// during a write. Only reopening the engine shows whether the batch was kept; until then
// every commit fails.
func (db *DB) Commit(ctx context.Context, b *store.Batch) error {
	if b.Size() > maxBatch {
		return fmt.Errorf("badgerdb: batch of %d bytes: %w", b.Size(), store.ErrBatchTooLarge)
	}
	for _, op := range b.Ops {
		if len(op.Key) > MaxKey {
			return fmt.Errorf("badgerdb: key of %d bytes: %w", len(op.Key), store.ErrBatchTooLarge)
		}
	}
	return db.commits.commit(ctx, b)
}

// Failed returns a channel that is closed when a write has failed midway, or damage was found. From
// then on the engine refuses writes, and after damage reads too. The process should end, so that other
// nodes serve in its place.
func (db *DB) Failed() <-chan struct{} { return db.halted }

// Err returns the reason why the engine has failed, or nil if it has not.
func (db *DB) Err() error {
	if failure := db.failed.Load(); failure != nil {
		return *failure
	}
	return nil
}

// MaxBatch implements store.Engine: 8 MiB.
func (db *DB) MaxBatch() int { return maxBatch }

// Stats implements store.Engine. DiskBytes is the space that the directory occupies in
// the file system. Reading the directory takes about a millisecond.
func (db *DB) Stats() store.EngineStats {
	free, readOnly := db.space.check()
	return store.EngineStats{
		DiskBytes: diskBytes(db.dir),
		FreeBytes: free,
		NeedBytes: db.space.needed(),
		SizeBytes: sizeOf(db.dir),
		ReadOnly:  readOnly,
		Commits:   db.metrics.commits.Load(),
		Syncs:     db.metrics.syncs.Load(),
	}
}

// Close implements store.Engine. It waits for queued commits and open views, so it must not be
// called from within a view. It returns an error if the directory has vanished or is not writable;
// the journals, if they still exist, contain the committed data.
func (db *DB) Close() error { return db.stop() }

func (db *DB) shutDown() error {
	close(db.closing)
	db.workers.Wait()
	db.commits.close()
	db.views.close()
	db.metrics.unregister()
	err := db.closeFiles()
	if err != nil && !errors.Is(err, ErrDamaged) {
		return fmt.Errorf("badgerdb: close: %w; check that the directory exists and is writable", err)
	}
	return err
}

// closeFiles moves the last buffer to Badger and compacts the newest tables, so that overwritten
// and deleted data is removed by the next restart at the latest. It does neither if the disk is
// full or has failed.
func (db *DB) closeFiles() error {
	db.moving.Wait()
	if db.journal == nil {
		return db.badger.Close()
	}
	err := db.journal.file.Close()
	if _, readOnly := db.space.check(); err != nil || readOnly || db.Err() != nil {
		return errors.Join(err, db.badger.Close())
	}
	if err = move(db.badger, db.journal.all()); err == nil {
		err = removeJournals(db.dir)
	}
	if err == nil {
		db.views.moved(db.journal.version)
		err = db.compact(0, nil)
	}
	return errors.Join(err, db.badger.Close())
}

// logger passes Badger's messages to slog. Badger's informational messages only help with
// debugging Badger, hence the debug level.
type logger struct{ log *slog.Logger }

func (l logger) Errorf(format string, args ...any)   { l.print(slog.LevelError, format, args) }
func (l logger) Warningf(format string, args ...any) { l.print(slog.LevelWarn, format, args) }
func (l logger) Infof(format string, args ...any)    { l.print(slog.LevelDebug, format, args) }
func (l logger) Debugf(format string, args ...any)   { l.print(slog.LevelDebug-4, format, args) }

func (l logger) print(level slog.Level, format string, args []any) {
	ctx := context.Background()
	if !l.log.Enabled(ctx, level) {
		return
	}
	text := strings.TrimSpace(fmt.Sprintf(format, args...))
	l.log.Log(ctx, level, "badger: "+text)
}
