package store

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"fmt"
)

// MaxBlock bounds the bytes of a block. One fits into a message between nodes.
const MaxBlock = 512 << 10

// BlockID names a block: the SHA-256 of its bytes.
type BlockID [sha256.Size]byte

// Blocks keeps blocks: immutable pieces of the content of files, each on the owners of the slot
// that its name gives. Store/blocks implements it, on any node.
type Blocks interface {
	// Put keeps a block, with as many durable copies as the Request in the context asks for.
	// One that no row uses goes after a day. Put does not use data after it has returned.
	Put(ctx context.Context, data []byte) (BlockID, error)
	// Get returns the content of a block, or ErrNotFound if no owner has it.
	Get(ctx context.Context, id BlockID) ([]byte, error)
}

// BlockIDOf returns the name of a block with this content.
func BlockIDOf(data []byte) BlockID { return sha256.Sum256(data) }

// ParseBlockID reads the text form of a name.
func ParseBlockID(s string) (BlockID, error) {
	var id BlockID
	b, err := hex.DecodeString(s)
	if err != nil || copy(id[:], b) != len(id) || len(b) != len(id) {
		return id, fmt.Errorf("store: %q is not a valid block name", s)
	}
	return id, nil
}

// String returns the name as 64 lower-case hexadecimal digits.
func (id BlockID) String() string { return hex.EncodeToString(id[:]) }

// Slot returns the slot in which the block lies.
func (id BlockID) Slot() Slot { return Slot(binary.BigEndian.Uint16(id[:])) }
