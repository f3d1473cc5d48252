package replica

import (
	"bytes"
	"encoding/binary"
	"errors"
	"fmt"
	"math"

	"grapevine/crdt"
	"grapevine/store"
)

// This file upgrades data directories that older releases wrote. Their logs, which have no packed
// keys, need no code of their own: an unpacked list of keys is also a valid packed one.

// reindex indexes the families that no earlier build has indexed on this disk, before anything is
// served. It reads all keys once, when a build that indexes more families starts for the first
// time. If the disk is full, it is retried at the next start.
func (lc *localCopies) reindex() error {
	indexed := lc.indexedFamilies()
	var known []byte
	err := lc.engine.View(func(snapshot store.Snapshot) (err error) {
		known, _, err = snapshot.Get(metaKey(metaIndexed))
		return err
	})
	if err != nil || bytes.Equal(known, indexed) {
		return wrapped("reading the index", err)
	}
	for from := []byte(nil); ; {
		var b store.Batch
		if from, err = lc.unindexed(&b, from, known); err != nil {
			return wrapped("indexing", err)
		}
		if from == nil {
			b.Put(metaKey(metaIndexed), indexed)
			b.Delete(metaKey(metaDerived)) // another release has run, and may have dropped partitions without logging a change
		}
		err := lc.engine.Commit(lc.ctx, &b)
		if errors.Is(err, store.ErrNoSpace) {
			lc.log.Warn("not enough disk space to index rows from earlier versions; indexing resumes at the next start")
			return nil
		}
		if err != nil || from == nil {
			return wrapped("indexing", err)
		}
	}
}

// unindexed adds as many index entries as fit to a batch, starting with the row at from. It returns
// the key to continue with, or nil at the end. known is the value of metaIndexed.
func (lc *localCopies) unindexed(b *store.Batch, from, known []byte) (next []byte, err error) {
	var bad error
	err = lc.engine.View(func(snapshot store.Snapshot) error {
		return snapshot.Scan([]byte{spaceData}, from, false, func(key, value []byte) bool {
			if b.Size() > maxCommit/2 {
				next = bytes.Clone(key)
				return false
			}
			var k store.Key
			if k, bad = parseDataKey(key); bad == nil && lc.cfg.Indexed(k.Family) {
				bad = lc.indexStored(b, k, value, known)
			}
			return bad == nil
		})
	})
	return next, errors.Join(err, bad)
}

// indexStored adds a stored row to the indexes that are not known to be complete.
func (lc *localCopies) indexStored(b *store.Batch, k store.Key, value, known []byte) error {
	row, _, err := crdt.ConsumeRow(value)
	if err != nil || !row.Exists() {
		return err
	}
	slot := binary.BigEndian.AppendUint16(nil, uint16(k.Slot))
	newFamily := bytes.IndexByte(known, byte(k.Family)) < 0
	if newFamily {
		b.Put(indexKey(k.Family, k.Sort), slot)
	}
	if lc.cfg.Public != nil && (newFamily || bytes.IndexByte(known, publicIndexed) < 0) && lc.cfg.Public(k.Family, row) {
		b.Put(publicKey(k.Family, k.Sort), slot)
	}
	return nil
}

// indexedFamilies returns the value of metaIndexed once this build's indexes are complete.
func (lc *localCopies) indexedFamilies() []byte {
	families := []byte{}
	for f := range math.MaxUint8 + 1 {
		if lc.cfg.Indexed(store.Family(f)) {
			families = append(families, byte(f))
		}
	}
	if lc.cfg.Public != nil {
		families = append(families, publicIndexed)
	}
	return families
}

func wrapped(doing string, err error) error {
	if err == nil {
		return nil
	}
	return fmt.Errorf("replica: %s: %w", doing, err)
}
