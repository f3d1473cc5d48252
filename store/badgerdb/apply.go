package badgerdb

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/dgraph-io/badger/v4"
	"github.com/dgraph-io/badger/v4/table"
	"github.com/dgraph-io/badger/v4/y"
	"golang.org/x/sys/unix"

	"grapevine/store"
	"grapevine/store/badgerdb/internal/workaround"
)

const (
	// dataPrefix is the first byte of every stored key, so that no key is empty or collides
	// with Badger's own, which begin with "!badger!".
	dataPrefix = 'd'
	// wholeKey is the last key written for each version. It marks the version as complete.
	wholeKey = "whole"
)

// apply makes a group of batches durable with one sync. The committer makes one call at a
// time.
func (db *DB) apply(group []*store.Batch) error {
	if err := db.Err(); err != nil {
		return err
	}
	start, size := time.Now(), 0
	for _, batch := range group {
		size += batch.Size()
	}
	if err := db.admit(group, size); err != nil {
		return err
	}
	db.compactor.throttle(size)
	if db.journal == nil || !db.journal.fits(size) || db.reclaimer.takeFlush() {
		if err := db.rotate(size); err != nil {
			return db.fail(err)
		}
	}
	written, err := db.journal.write(group)
	if err != nil {
		return db.fail(err)
	}
	db.space.wrote(size)
	db.reclaimer.note(group)
	db.views.publish(written)
	db.metrics.synced(group, time.Since(start))
	return nil
}

// admit returns store.ErrNoSpace unless there is room for a group. Essential batches need only enough to be
// journaled, and to move the buffer to a table.
func (db *DB) admit(group []*store.Batch, size int) error {
	if _, readOnly := db.space.check(); !readOnly {
		return nil
	}
	if slices.ContainsFunc(group, func(b *store.Batch) bool { return !b.Essential }) {
		return store.ErrNoSpace
	}
	if db.journal != nil {
		size += db.journal.used
	}
	return db.space.makeRoom(uint64(size))
}

// fail makes the engine reject all further writes. Part of the last write may be on disk, and a
// retried sync may not report the pages that the failed one dropped. Only recovery can determine
// what was written.
func (db *DB) fail(cause error) error {
	err := fmt.Errorf("badgerdb: a write failed midway, restart the node to recover: %w", cause)
	db.failed.CompareAndSwap(nil, &err)
	db.halt()
	return db.Err()
}

// rotate starts the next buffer and moves the full one to Badger in the background. It first waits
// for the previous move, so writers cannot outpace Badger. next is the size of the next group.
func (db *DB) rotate(next int) error {
	db.moving.Wait()
	if err := db.Err(); err != nil {
		return err
	}
	full, now := db.journal, db.views.latest()
	if full == nil {
		size := idleBytes
		if next > maxGroup {
			size = bufferBytes
		}
		return db.begin(newBuffer(now.version+1, make([]byte, size)), 0)
	}
	db.moving.Go(func() {
		db.compactor.awaitRoom()
		if err := db.retryOnShortage(func() error { return move(db.badger, now.layers[0]) }); err != nil {
			_ = db.fail(err) // the next commit returns it
			return
		}
		db.views.moved(full.version)
		db.compactor.wake()
	})
	return errors.Join(full.file.Close(), db.begin(newBuffer(full.version+1, make([]byte, bufferBytes)), full.used))
}

// begin makes an empty buffer the current one.
func (db *DB) begin(b *buffer, previous int) error {
	return db.retryOnShortage(func() (err error) {
		db.journal, err = openJournal(db.dir, b, previous)
		return err
	})
}

// errInDoubt marks a failure after which the manifest's content is unknown until the engine is
// reopened.
var errInDoubt = errors.New("the manifest cannot be written")

// retryOnShortage retries a step while it fails for lack of file descriptors or disk space, until
// the engine closes. The step rewrites its file from the start, so, unlike a failed commit, it
// leaves the disk in a known state.
func (db *DB) retryOnShortage(step func() error) error {
	for first := true; ; first = false {
		var what, remedy string
		var pause time.Duration
		err := step()
		switch {
		case errors.Is(err, errInDoubt):
			return err
		case errors.Is(err, unix.EMFILE), errors.Is(err, unix.ENFILE):
			what, remedy, pause = "a file descriptor", "raise the open file limit (ulimit -Hn)", 100*time.Millisecond
		case errors.Is(err, unix.ENOSPC), errors.Is(err, unix.EDQUOT):
			what, remedy, pause = "space", "free some disk space", time.Second
		default:
			return err
		}
		if first {
			db.log.Warn("writes wait for "+what, "error", err, "do", remedy)
		}
		select {
		case <-time.After(pause):
		case <-db.closing:
			return err
		}
	}
}

// move adds a buffer to Badger as a level 0 table, durably and atomically. The buffer is already
// sorted and journaled, so Badger's memtable and write-ahead log would be redundant.
func move(to *badger.DB, l layer) error {
	t, err := workaround.CreateTable(to, l.fill)
	if err != nil {
		return err
	}
	if err := syncDir(to.Opts().Dir); err != nil {
		return errors.Join(err, t.DecrRef())
	}
	if err := workaround.Replace(to, workaround.Change{}, []*table.Table{t}); err != nil {
		return fmt.Errorf("%w: %w", errInDoubt, err)
	}
	return nil
}

// fill adds the layer's last operation on each key to a table, followed by wholeKey.
func (l layer) fill(b *table.Builder) {
	key, version := []byte{dataPrefix}, y.KeyWithTs(nil, l.version)
	c := cursor{layer: l, step: 1}
	for c.seek(nil); c.valid(); c.next() {
		value := y.ValueStruct{Value: l.value(c.current())}
		if c.current().deletes() {
			value.Meta = workaround.Deletion
		}
		key = append(append(key[:1], l.key(c.current())...), version...)
		b.Add(key, value, 0)
	}
	b.Add(y.KeyWithTs([]byte(wholeKey), l.version), y.ValueStruct{}, 0)
}

// lastCompleteVersion returns the newest version that is complete in Badger. In a directory that
// has never had a journal, that is Badger's newest version. It is then marked with wholeKey, since
// a compaction may drop the newest rows.
func lastCompleteVersion(db *badger.DB) (uint64, error) {
	txn := db.NewTransactionAt(db.MaxVersion(), false)
	defer txn.Discard()
	switch item, err := txn.Get([]byte(wholeKey)); {
	case err == nil:
		return item.Version(), nil
	case !errors.Is(err, badger.ErrKeyNotFound):
		return 0, err
	case txn.ReadTs() == 0:
		return 0, nil
	}
	return txn.ReadTs(), move(db, layer{buffer: newBuffer(txn.ReadTs(), nil)})
}

// recoverJournals moves the data that exists only in the journals to Badger, and removes the
// journals. It returns the newest version.
func recoverJournals(db *badger.DB, dir string) (uint64, error) {
	version, err := lastCompleteVersion(db)
	if err != nil {
		return 0, err
	}
	layers, err := readJournals(dir, version)
	if err != nil {
		return 0, err
	}
	for _, l := range layers {
		if err := move(db, l); err != nil {
			return 0, err
		}
		version = l.version
	}
	if db.MaxVersion() > version {
		return 0, fmt.Errorf("%s is missing", journalName(version+1))
	}
	return version, removeJournals(dir)
}

func removeJournals(dir string) error {
	for turn := range uint64(2) {
		if err := os.Remove(filepath.Join(dir, journalName(turn))); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return err
		}
	}
	return nil
}

// storedKey returns the key under which Badger stores a key.
func storedKey(key []byte) []byte {
	k := make([]byte, 0, 1+len(key))
	return append(append(k, dataPrefix), key...)
}
