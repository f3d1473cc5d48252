package badgerdb

import (
	"bytes"

	"github.com/dgraph-io/badger/v4"

	"grapevine/store/badgerdb/internal/workaround"
)

// snapshot reads the buffers and, below them, Badger.
type snapshot struct {
	state
	db  *DB
	txn *badger.Txn // nil until it is needed
}

func (s *snapshot) below() *badger.Txn {
	if s.txn == nil {
		s.txn = s.db.badger.NewTransactionAt(s.version, false)
	}
	return s.txn
}

func (s *snapshot) close() {
	defer s.db.views.leave(s.version)
	if s.txn != nil {
		s.db.discard(s.txn)
	}
}

func (s *snapshot) Get(key []byte) (value []byte, ok bool, err error) {
	for _, l := range s.layers {
		if e, found := l.get(key); found && e.deletes() {
			return nil, false, nil
		} else if found {
			return bytes.Clone(l.value(e)), true, nil
		}
	}
	p, q := s.db.recent.of(key), lookup{version: s.version}
	value, ok, known := p.get(q, key)
	if known {
		return value, ok, nil
	}
	if value, ok, err = s.read(key); err == nil {
		p.set(q, key, value, ok)
	}
	return value, ok, err
}

// read reads through an iterator, because an iterator retains read errors. After such an
// error, Badger's own Get returns an older version or none.
func (s *snapshot) read(key []byte) (value []byte, ok bool, err error) {
	defer s.db.recoverPanic(new(bool), &err)
	k := storedKey(key)
	it := s.below().NewKeyIterator(k, badger.IteratorOptions{})
	defer it.Close()
	it.Seek(k)
	if err := workaround.IteratorError(it); err != nil {
		return nil, false, s.db.damage(err)
	}
	// Valid compares the whole key for such an iterator too, but Badger does not document
	// that.
	if !it.Valid() || !bytes.Equal(it.Item().Key(), k) || it.Item().IsDeletedOrExpired() {
		return nil, false, nil
	}
	if value, err = it.Item().ValueCopy(nil); err != nil {
		return nil, false, s.db.damage(err)
	}
	return value, true, nil
}

func (s *snapshot) Scan(prefix, from []byte, reverse bool, fn func(key, value []byte) bool) error {
	return s.scanLayers(s.layers[:], prefix, from, reverse, fn)
}

// scanLayers merges the rows of the first layer into those of all below it.
func (s *snapshot) scanLayers(layers []layer, prefix, from []byte, reverse bool, fn func(key, value []byte) bool) error {
	if len(layers) == 0 {
		return s.scanUnlessEmpty(prefix, from, reverse, fn)
	}
	c, more := cursor{layer: layers[0], prefix: prefix, step: 1}, true
	if reverse {
		c.step = -1
	}
	c.seek(from)
	err := s.scanLayers(layers[1:], prefix, from, reverse, func(key, value []byte) bool {
		var replaced bool
		replaced, more = c.emitUpTo(key, fn)
		more = more && (replaced || fn(key, value))
		return more
	})
	for err == nil && more && c.valid() {
		more = c.emit(fn)
	}
	return err
}

func (s *snapshot) scanUnlessEmpty(prefix, from []byte, reverse bool, fn func(key, value []byte) bool) error {
	p, q := s.db.recent.of(prefix), lookup{s.version, true}
	if _, _, empty := p.get(q, prefix); empty {
		return nil
	}
	empty := len(from) == 0
	err := s.scan(prefix, from, reverse, func(key, value []byte) bool {
		empty = false
		return fn(key, value)
	})
	if empty && err == nil {
		p.set(q, prefix, nil, false)
	}
	return err
}

func (s *snapshot) scan(prefix, from []byte, reverse bool, fn func(key, value []byte) bool) (err error) {
	calling := false
	defer s.db.recoverPanic(&calling, &err)
	p := storedKey(prefix)
	it := s.seek(p, from, reverse)
	defer it.Close()
	for more := true; more && it.ValidForPrefix(p); {
		item := it.Item()
		err := item.Value(func(value []byte) error {
			calling = true
			more = fn(item.Key()[1:], value)
			calling = false
			return nil
		})
		if err != nil {
			return s.db.damage(err)
		}
		if more {
			it.Next()
		}
	}
	// Check this even if fn ended the scan: rows may be missing among those it received.
	if err := workaround.IteratorError(it); err != nil {
		return s.db.damage(err)
	}
	return nil
}

// seek returns an iterator at the first row of a scan of the stored prefix p. Values are
// stored next to their keys, so prefetching them would only cost a goroutine each.
func (s *snapshot) seek(p, from []byte, reverse bool) *badger.Iterator {
	start := storedKey(from)
	if !reverse {
		it := s.below().NewIterator(badger.IteratorOptions{Prefix: p})
		if bytes.Compare(start, p) < 0 {
			start = p
		}
		it.Seek(start)
		return it
	}
	// A reverse seek includes the key it starts at, and end itself may be a key. The
	// iterator is valid only on keys that begin with its Prefix, so Prefix is limited to
	// what p and end have in common.
	end := successor(p)
	it := s.below().NewIterator(badger.IteratorOptions{Prefix: p[:len(end)-1], Reverse: true})
	if len(from) > 0 && bytes.Compare(start, end) < 0 {
		it.Seek(start)
		return it
	}
	it.Seek(end)
	if it.Valid() && bytes.Equal(it.Item().Key(), end) {
		it.Next()
	}
	return it
}

// successor returns the least key greater than every key that begins with p, or nil if there is
// none.
func successor(p []byte) []byte {
	for i := len(p) - 1; i >= 0; i-- {
		if p[i] < 0xff {
			return append(p[:i:i], p[i]+1)
		}
	}
	return nil
}
