package badgerdb

import (
	"slices"
	"time"

	"github.com/dgraph-io/badger/v4/table"

	"grapevine/store/badgerdb/internal/workaround"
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
	for _, t := range db.allTables() {
		if err := db.verify(t); workaround.IsDamage(err) {
			_ = db.damage(err) // Err returns it
			return false
		} else if err != nil {
			db.log.Warn("a table cannot be checked for damage; the next scrub tries again", "error", err)
		}
		select {
		case <-time.After(scrubPause):
		case <-stop:
			return false
		}
	}
	return true
}

// allTables returns the tables of all levels. A compaction may remove any of them at any time.
func (db *DB) allTables() (tables []*table.Table) {
	for level := range db.badger.Opts().MaxLevels {
		tables = append(tables, workaround.Tables(db.badger, level)...)
	}
	return tables
}

// verify checks the file of a table. Badger empties that file after a compaction, which is not an
// error.
func (db *DB) verify(t *table.Table) error {
	_, err := workaround.VerifyTable(db.dir, t.ID(), t.CompressionType())
	if err != nil && !slices.Contains(db.allTables(), t) {
		return nil
	}
	return err
}
