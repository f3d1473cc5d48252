package badgerdb

import (
	"errors"
	"fmt"
	"io/fs"

	"github.com/dgraph-io/badger/v4"
)

// ErrDamaged is wrapped by the errors about files whose content has changed since it was
// written, whether found on opening or while reading. The error text names the file and
// says what to do.
var ErrDamaged = errors.New("the data directory is damaged")

// remedy tells the operator what to do about damage. It mentions --join because a node
// that founded its cluster without --join would found another one if started with an
// empty directory.
const remedy = "move it away and start again with --join and the gossip address of another node: " +
	"the node comes back empty and copies its data from the others; one that has no others needs a backup (grapevine restore)"

// harm returns the damage that was found, nil if there is none.
func (db *DB) harm() error {
	select {
	case <-db.damaged:
		return *db.failed.Load()
	default:
		return nil
	}
}

// damage stops the engine after a file could not be read as it was written. It returns an
// error that names the file, if it can be determined.
func (db *DB) damage(cause error) error {
	db.harmed.Do(func() {
		if err := db.culprit(); err != nil {
			cause = err
		}
		err := fmt.Errorf("badgerdb: %s: %w; %s: %w", db.dir, ErrDamaged, remedy, cause)
		db.failed.Store(&err)
		close(db.damaged)
		db.halt()
		db.log.Error("the data directory is damaged: the engine refuses everything", "dir", db.dir, "error", cause, "do", remedy)
	})
	return db.harm()
}

// culprit returns an error that names the damaged file, nil if none is found. It reads
// the files directly, as Badger would hit the damage again. A missing table has been
// compacted in the meantime.
func (db *DB) culprit() error {
	tables, err := readManifest(Config{Dir: db.dir, Log: db.log})
	if err != nil {
		return nil // the manifest may be being written
	}
	if err = verifyTables(db.dir, tables); errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	return err
}

// recovered turns a panic during a read into damage. Badger panics over bytes that it
// cannot decode, and the memory map over a disk that cannot be read. A panic in the
// caller's function (calling is set) is passed on.
func (db *DB) recovered(calling *bool, err *error) {
	if *calling {
		return
	}
	if p := recover(); p != nil {
		*err = db.damage(fmt.Errorf("reading panicked: %v", p))
	}
}

// discard ends a transaction. After a panic in Badger an iterator may still be open,
// about which Badger panics again.
func (db *DB) discard(txn *badger.Txn) {
	defer func() {
		if p := recover(); p != nil && db.harm() == nil {
			panic(p)
		}
	}()
	txn.Discard()
}
