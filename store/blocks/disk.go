package blocks

import (
	"errors"
	"time"

	"grapevine/store"
)

// Disk stores blocks on one node. Dir and Memory implement it. It is safe for concurrent use.
type Disk interface {
	// Put stores a block, replacing any existing copy, and returns when it is durable. It does not
	// retain data. It returns store.ErrNoSpace if less than reserve bytes would remain free.
	Put(id store.BlockID, data []byte, reserve uint64) error
	// Get returns the content of a block, store.ErrNotFound, or errDamaged if its hash is wrong. A
	// damaged block is quarantined: it counts as absent, and its bytes are kept until Put stores a
	// good copy. Any other error is a failed read, which changes nothing.
	Get(id store.BlockID) ([]byte, error)
	// Has reports whether the block exists.
	Has(id store.BlockID) bool
	// Renew resets a block's age, as if it had just been stored.
	Renew(id store.BlockID) error
	// Remove removes a block if it exists, also a damaged one.
	Remove(id store.BlockID) error
	// List returns the blocks whose IDs begin with the given byte, in ID order.
	List(first byte) ([]Held, error)
}

// Cache holds copies of blocks stored on other nodes, so that frequently read files are served
// locally. Its content is disposable. It is safe for concurrent use.
type Cache interface {
	// Get returns a block if it is cached and undamaged.
	Get(id store.BlockID) ([]byte, bool)
	// Put caches a block under its ID, if there is room.
	Put(id store.BlockID, data []byte)
	// Remove evicts a block if it is cached.
	Remove(id store.BlockID)
	// SetReserve makes the cache evict blocks, now and later, while less than reserve bytes are
	// free.
	SetReserve(reserve uint64)
}

// noCache is a Cache that stores nothing.
type noCache struct{}

func (noCache) Get(store.BlockID) ([]byte, bool) { return nil, false }
func (noCache) Put(store.BlockID, []byte)        {}
func (noCache) Remove(store.BlockID)             {}
func (noCache) SetReserve(uint64)                {}

// Held is a block on a disk.
type Held struct {
	ID    store.BlockID
	Bytes int64
	Since time.Time // when it was put or renewed
}

// errDamaged is the error for a block whose content no longer matches its ID.
var errDamaged = errors.New("blocks: the block was damaged on this disk")
