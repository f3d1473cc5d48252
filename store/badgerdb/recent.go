package badgerdb

import (
	"bytes"
	"sync"

	"github.com/zeebo/xxh3"
)

// The size of recent: 2 MiB.
const (
	recentPlaces = 4096
	recentBytes  = 488 // of a key and its value
)

// recent has Badger's last short answers. Many reads are of a row that is checked for every
// write, or of a list that is empty, and Badger needs an iterator over all its levels for each.
// A version never changes, so an answer holds for as long as its version is asked for.
type recent [recentPlaces]place

// question asks a version of Badger for a key or, with prefix, whether any begins with it.
type question struct {
	version uint64
	prefix  bool
}

// place has no pointers, so the garbage collector does not look at it.
type place struct {
	mu       sync.Mutex
	version  uint64
	key, end uint16 // where in data the key and the value end
	prefix   bool
	exists   bool
	data     [recentBytes]byte
}

func (r *recent) of(key []byte) *place { return &r[xxh3.Hash(key)%recentPlaces] }

// get returns a copy of the answer, if that is known.
func (p *place) get(q question, key []byte) (value []byte, exists, known bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	known = q == question{p.version, p.prefix} && bytes.Equal(p.data[:p.key], key)
	if !known || !p.exists {
		return nil, false, known
	}
	return bytes.Clone(p.data[p.key:p.end]), true, true
}

// found notes an answer.
func (p *place) found(q question, key, value []byte, exists bool) {
	if len(key)+len(value) > recentBytes {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.version, p.prefix, p.exists = q.version, q.prefix, exists
	p.key = uint16(copy(p.data[:], key))
	p.end = p.key + uint16(copy(p.data[p.key:], value))
}
