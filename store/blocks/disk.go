package blocks

import (
	"errors"
	"time"

	"grapevine/store"
)

// Disk keeps blocks on one node. Dir and Memory implement it. It is safe for concurrent use.
type Disk interface {
	// Put keeps a block, and returns when it is durable. One that is there is replaced. Put does
	// not use data after it has returned. It returns store.ErrNoSpace when less than reserve
	// bytes would be free.
	Put(id store.BlockID, data []byte, reserve uint64) error
	// Get returns the content of a block, store.ErrNotFound, or errDamaged if its hash is wrong.
	// A damaged block is set aside: it counts as absent, and its bytes are kept until Put brings a
	// good copy. Any other error is a failed read, which changes nothing.
	Get(id store.BlockID) ([]byte, error)
	// Has reports whether there is a block with this name.
	Has(id store.BlockID) bool
	// Renew makes a block as young as one that was put just now.
	Renew(id store.BlockID) error
	// Remove removes a block, if it is there.
	Remove(id store.BlockID) error
	// List returns the blocks whose names begin with a byte, in the order of their names.
	List(first byte) ([]Held, error)
}

// Cache keeps copies of blocks that lie on other nodes, so that files which are read often are
// served from near. It holds nothing that would be missed, and is safe for concurrent use.
type Cache interface {
	// Get returns a block, if it is here and still has its content.
	Get(id store.BlockID) ([]byte, bool)
	// Put keeps a block that has this name, if there is room.
	Put(id store.BlockID, data []byte)
	// Yield makes room while less than reserve bytes are free, now and from now on.
	Yield(reserve uint64)
}

// noCache keeps nothing.
type noCache struct{}

func (noCache) Get(store.BlockID) ([]byte, bool) { return nil, false }
func (noCache) Put(store.BlockID, []byte)        {}
func (noCache) Yield(uint64)                     {}

// Held is a block on a disk.
type Held struct {
	ID    store.BlockID
	Bytes int64
	Since time.Time // when it was put or renewed
}

// errDamaged is the error for a block that no longer has the content by which it is named.
var errDamaged = errors.New("blocks: the block was damaged on this disk")
