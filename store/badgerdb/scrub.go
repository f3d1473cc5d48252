package badgerdb

import (
	"errors"
	"io/fs"
	"time"

	"github.com/dgraph-io/badger/v4/options"
)

const (
	// DefaultScrubEvery is the default of Config.ScrubEvery.
	DefaultScrubEvery = 6 * time.Hour
	// scrubPause is the pause between two tables of some MiB each, so that a scrub uses
	// only a small part of the disk's time.
	scrubPause = 250 * time.Millisecond
)

// runScrub reads all tables at regular intervals until stop is closed. It finds
// damage in rows that nobody reads, while the other owners still have them.
func (db *DB) runScrub(every time.Duration, stop <-chan struct{}) {
	next := time.NewTimer(every)
	defer next.Stop()
	for {
		select {
		case <-next.C:
		case <-db.damaged:
			return
		case <-stop:
			return
		}
		if !db.scrub(stop) {
			return
		}
		next.Reset(every)
	}
}

// scrub verifies every table once. It returns false if the scrubs should end.
func (db *DB) scrub(stop <-chan struct{}) bool {
	tables, err := readManifest(Config{Dir: db.dir, Log: db.log})
	if err != nil {
		return true // the manifest is being written; the next scrub reads it
	}
	pause := time.NewTimer(0)
	defer pause.Stop()
	for id, compression := range tables {
		select {
		case <-pause.C:
		case <-stop:
			return false
		}
		err := verifyTables(db.dir, map[uint64]options.CompressionType{id: compression})
		if err != nil && !errors.Is(err, fs.ErrNotExist) { // compacted meanwhile
			_ = db.damage(err) // Err returns it
			return false
		}
		pause.Reset(scrubPause)
	}
	return true
}
