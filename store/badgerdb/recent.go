package badgerdb

import (
	"bytes"
	"sync"

	"github.com/zeebo/xxh3"
)

// The size of recent: 2 MiB.
const (
	recentEntries = 4096
	recentBytes   = 488 // of a key and its value
)

// recent caches the small results of recent Badger lookups. Many reads are of a row that is checked
// for every write, or of an empty list, and for each Badger needs an iterator over all its levels.
// A version never changes, so a result stays valid for lookups at the same version.
type recent [recentEntries]recentEntry

// lookup is a query of one Badger version: for a key or, if prefix is set, for whether any key
// begins with it.
type lookup struct {
	version uint64
	prefix  bool
}

// recentEntry is one cached result. It has no pointers, so the garbage collector does not scan it.
type recentEntry struct {
	mu       sync.Mutex
	version  uint64
	key, end uint16 // where in data the key and the value end
	prefix   bool
	exists   bool
	data     [recentBytes]byte
}

func (r *recent) of(key []byte) *recentEntry { return &r[xxh3.Hash(key)%recentEntries] }

// get returns a copy of the result, if it is cached.
func (p *recentEntry) get(q lookup, key []byte) (value []byte, exists, known bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	known = q == lookup{p.version, p.prefix} && bytes.Equal(p.data[:p.key], key)
	if !known || !p.exists {
		return nil, false, known
	}
	return bytes.Clone(p.data[p.key:p.end]), true, true
}

// set caches a result.
func (p *recentEntry) set(q lookup, key, value []byte, exists bool) {
	if len(key)+len(value) > recentBytes {
		return
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	p.version, p.prefix, p.exists = q.version, q.prefix, exists
	p.key = uint16(copy(p.data[:], key))
	p.end = p.key + uint16(copy(p.data[p.key:], value))
}
