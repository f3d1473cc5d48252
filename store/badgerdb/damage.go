package badgerdb

import (
	"errors"
	"fmt"

	"github.com/dgraph-io/badger/v4"

	"grapevine/store/badgerdb/internal/workaround"
)

// ErrDamaged is wrapped by the errors about files whose content has changed since it was
// written, whether found on opening or while reading. The error text names the file and
// says what to do.
var ErrDamaged = errors.New("the data directory is damaged")

// remedy tells the operator what to do about damage. It mentions --join because a node
// that founded its cluster without --join would found another one if started with an
// empty directory.
const remedy = "move it away and restart with --join and the gossip address of another node, from which this node will copy its data; if there is no " +
	"other node, restore a backup (grapevine restore)"

// damageErr returns the error with which the engine rejects reads, or nil if it accepts them.
func (db *DB) damageErr() error {
	select {
	case <-db.damaged:
		return *db.failed.Load()
	default:
		return nil
	}
}

// damage stops the engine after a table could not be read. It rereads all tables to distinguish
// damage from a failed read, and returns an error that says which it was.
func (db *DB) damage(cause error) error {
	db.damageOnce.Do(func() {
		for _, t := range db.allTables() {
			if err := db.verify(t); workaround.IsDamage(err) {
				db.refuseAll(fmt.Errorf("badgerdb: %s: %w; %s: %w", db.dir, ErrDamaged, remedy, err))
				return
			} else if err != nil {
				cause = err
			}
		}
		db.refuseAll(fmt.Errorf("badgerdb: %s: a read failed, but no damage was found; check the disk and restart the node: %w", db.dir, cause))
	})
	return db.damageErr()
}

func (db *DB) refuseAll(err error) {
	db.failed.Store(&err)
	close(db.damaged)
	db.halt()
	db.log.Error("the engine refuses reads and writes", "error", err)
}

// recoverPanic treats a panic during a read as damage. Badger panics on bytes that it cannot
// decode, and a memory map faults when the disk cannot be read. A panic in the caller's function
// (calling is set) is propagated.
func (db *DB) recoverPanic(calling *bool, err *error) {
	if *calling {
		return
	}
	if p := recover(); p != nil {
		*err = db.damage(fmt.Errorf("reading panicked: %v", p))
	}
}

// discard ends a transaction. After a panic in Badger an iterator may still be open, which makes
// Badger panic again.
func (db *DB) discard(txn *badger.Txn) {
	defer func() {
		if p := recover(); p != nil && db.damageErr() == nil {
			panic(p)
		}
	}()
	txn.Discard()
}
