package badgerdb

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync/atomic"
	"time"

	"grapevine/store"
	"grapevine/store/badgerdb/internal/workaround"
)

const (
	// watchEvery is the time between two looks at the free space.
	watchEvery = 5 * time.Second
	// A round rewrites much of the store, so a rest follows it. These are multiples of the time that the round took.
	// The rest is short while writes are refused, since they wait for the next round.
	restWhileWritable, restWhileReadOnly = 10, 1
)

// reclaimer frees the space of deleted rows while the disk is low. That space returns only when a compaction
// brings the tombstones to the rows, and ordinary compactions are driven by the new writes that a full disk refuses.
type reclaimer struct {
	isClean atomic.Bool // nothing has been deleted since the last round began
	flush   atomic.Bool // the next commit is to begin a new buffer
	asked   chan chan error

	// Of the last round. Only watchSpace uses them.
	ended time.Time
	took  time.Duration
}

func (r *reclaimer) note(group []*store.Batch) {
	for _, b := range group {
		if r.isClean.Load() && slices.ContainsFunc(b.Ops, func(op store.BatchOp) bool { return op.Delete }) {
			r.isClean.Store(false)
		}
	}
}

func (r *reclaimer) takeFlush() bool { return r.flush.Load() && r.flush.Swap(false) }

func (r *reclaimer) isResting(readOnly bool) bool {
	rest := restWhileWritable * r.took
	if readOnly {
		rest = restWhileReadOnly * r.took
	}
	return time.Since(r.ended) < rest
}

// watchSpace reclaims space and keeps the ballast, until the engine closes.
func (db *DB) watchSpace() {
	for {
		select {
		case <-time.After(watchEvery):
		case <-db.closing:
			return
		}
		err := cmp.Or(db.space.makeRoom(0), db.space.restoreBallast()) // the node's other files need room too
		if err == nil {
			err = db.reclaimIfDue()
		}
		if err != nil {
			db.log.Debug("could not reclaim or reserve disk space; will retry", "dir", db.dir, "error", err)
		}
	}
}

// reclaimIfDue runs a round if the disk is low, rows were deleted, and the rest after the last round is over.
func (db *DB) reclaimIfDue() error {
	r := &db.reclaimer
	free, readOnly := db.space.check()
	isLow := free < 2*db.space.needed()
	if !isLow || r.isResting(readOnly) || r.isClean.Load() {
		return nil
	}
	r.isClean.Store(true)
	began := time.Now()
	err := db.reclaim()
	r.ended, r.took = time.Now(), time.Since(began)
	if err != nil {
		r.isClean.Store(false)
	}
	return err
}

// reclaim moves the buffer to Badger, and has the compactor bring everything to the last level.
func (db *DB) reclaim() error {
	var version uint64
	if newest := db.views.latest().layers[0]; newest.buffer != nil {
		version = newest.version
		db.reclaimer.flush.Store(true)
		if err := db.commits.commit(context.Background(), &store.Batch{Essential: true}); err != nil {
			return err
		}
	}
	for db.views.oldest() < version { // the move is under way, or a view still sees the rows
		select {
		case <-time.After(10 * time.Millisecond):
		case <-db.closing:
			return errStopped
		}
	}
	done := make(chan error, 1)
	select {
	case db.reclaimer.asked <- done:
		return <-done
	case <-db.closing:
		return errStopped
	}
}

// compactAll empties every level but the last. It stops early if level 0 needs the compactor.
func (db *DB) compactAll() error {
	for level := range db.badger.Opts().MaxLevels - 1 {
		for len(workaround.Tables(db.badger, level)) > 0 {
			if level > 0 && len(workaround.Tables(db.badger, 0)) >= db.badger.Opts().NumLevelZeroTables {
				return errors.New("new writes need the compactor")
			}
			if err := db.compact(level, db.closing); err != nil {
				return err
			}
		}
	}
	return nil
}
