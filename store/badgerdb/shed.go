package badgerdb

import (
	"github.com/dgraph-io/badger/v4/table"
	"golang.org/x/sys/unix"
)

// Shed gives back what the engine needs only under load: it moves a large buffer to Badger, and
// leaves what was read of the tables to the system's cache. It does nothing while others write.
func (db *DB) Shed() {
	if !db.commits.claim() {
		return
	}
	defer db.commits.release()
	if _, readOnly := db.space.check(); !readOnly && db.journal != nil && len(db.journal.data) > calmBytes {
		if err := db.turn(calmBytes); err != nil {
			_ = db.fail(err) // the next commit returns it
		}
	}
	buildTableOptions(db.badger).BlockCache.Clear()
	for n := range db.badger.Opts().MaxLevels {
		eachTable(db.badger, n, func(t *table.Table) {
			_ = unix.Madvise(t.Data, unix.MADV_DONTNEED) // else they stay
		})
	}
}
