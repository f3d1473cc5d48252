// Package memdb implements store.Engine in memory, for tests and simulations. It is the
// counterpart of store/badgerdb with a simulated disk: syncs take time, and the disk can
// fill up, lose power, be copied and be rolled back.
//
// It starts no goroutine and waits on channels and timers only, so it works in a
// testing/synctest bubble. The result of Commit is always accurate: nil if the next
// process finds the batch, an error if it does not.
package memdb

import (
	"bytes"
	"math"
	"sync"
	"sync/atomic"

	"github.com/tidwall/btree/v2"

	"grapevine/store"
)

type tree = btree.Map[string, []byte]

// state is one version of the contents. It is immutable: a sync creates the next one by
// copying the paths to the rows that it changes.
type state struct {
	rows    *tree
	bytes   uint64 // of keys and values
	version uint64
}

// DB is an engine on a simulated disk. Create one with New or NewDisk.
type DB struct {
	current atomic.Pointer[state] // nil once closed
	down    chan struct{}         // closed when current becomes nil

	mu      sync.Mutex // guards the rest
	disk    disk
	commits uint64
	syncs   uint64
	closing bool
	waiting []*request // in order of arrival; bounded by the number of callers
	syncing *group     // being synced, or nil
}

var _ store.Engine = (*DB)(nil)

// New returns an empty engine whose syncs take no time.
func New() *DB { return NewDisk(Options{}) }

func open(d disk) *DB {
	db := &DB{disk: d, down: make(chan struct{})}
	db.current.Store(d.newest())
	return db
}

// View implements store.Engine. It takes no lock: fn may commit.
func (db *DB) View(fn func(store.Snapshot) error) error {
	s := db.current.Load()
	if s == nil {
		return store.ErrEngineClosed
	}
	return fn(snapshot{s.rows})
}

// with returns the state after applying a group of batches to s.
func (s *state) with(g *group) *state {
	next := &state{rows: s.rows.Clone(), bytes: s.bytes, version: s.version}
	for _, r := range g.requests {
		for _, op := range r.batch.Ops {
			next.apply(op)
		}
		next.version++
	}
	return next
}

func (s *state) apply(op store.BatchOp) {
	key := string(op.Key)
	var old []byte
	var had bool
	if op.Delete {
		old, had = s.rows.Delete(key)
	} else {
		old, had = s.rows.Set(key, bytes.Clone(op.Value))
		s.bytes += uint64(len(key) + len(op.Value))
	}
	if had {
		s.bytes -= uint64(len(key) + len(old))
	}
}

// MaxBatch implements store.Engine: 8 MiB.
func (db *DB) MaxBatch() int { return maxBatch }

// Stats implements store.Engine. The disk is full only after Fill. A closed engine
// reports no disk bytes.
func (db *DB) Stats() store.EngineStats {
	db.mu.Lock()
	defer db.mu.Unlock()
	stats := store.EngineStats{FreeBytes: math.MaxInt64, Commits: db.commits, Syncs: db.syncs}
	if db.disk.full || db.disk.low {
		stats.FreeBytes, stats.ReadOnly = 0, true
	}
	if s := db.current.Load(); s != nil {
		stats.DiskBytes = s.bytes
	}
	return stats
}

// Close implements store.Engine. It refuses further commits and returns when all queued
// ones are synced. Open views remain usable; closing again does nothing.
func (db *DB) Close() error {
	db.mu.Lock()
	db.closing = true
	if db.syncing == nil {
		db.stop()
	}
	db.mu.Unlock()
	<-db.down
	return nil
}

// stop ends the engine. The caller holds db.mu.
func (db *DB) stop() {
	if db.current.Swap(nil) != nil {
		close(db.down)
	}
}
