package store

import (
	"context"
	"crypto/sha256"
	"encoding/binary"
	"encoding/hex"
	"errors"
	"fmt"
)

// MaxBlock is the maximum size of a block, in bytes. A block fits in one message between nodes.
const MaxBlock = 512 << 10

// BlockID identifies a block. It is the SHA-256 of the block's content.
type BlockID [sha256.Size]byte

// Blocks stores blocks, the immutable chunks of file content. Each block is stored on the owners of
// the slot that its ID determines. Package store/blocks implements it, on any node.
type Blocks interface {
	// Put stores a block with as many durable copies as the context's Request requires, or fails with
	// ErrUnavailable. A block that no row references is deleted after a day. Put does not retain data.
	Put(ctx context.Context, data []byte) (BlockID, error)
	// Get returns the content of a block, or ErrNotFound if no node has it.
	Get(ctx context.Context, id BlockID) ([]byte, error)
}

// BlockIDOf returns the ID of a block with the given content.
func BlockIDOf(data []byte) BlockID { return sha256.Sum256(data) }

// ParseBlockID parses the text form of a block ID.
func ParseBlockID(s string) (BlockID, error) {
	var id BlockID
	b, err := hex.DecodeString(s)
	if err != nil || copy(id[:], b) != len(id) || len(b) != len(id) {
		return id, fmt.Errorf("store: %q is not a valid block name", s)
	}
	return id, nil
}

// String returns the ID as 64 lower-case hexadecimal digits.
func (id BlockID) String() string { return hex.EncodeToString(id[:]) }

// Slot returns the slot in which the block is stored.
func (id BlockID) Slot() Slot { return Slot(binary.BigEndian.Uint16(id[:])) }

// ErrPurged refuses a block that must never be stored again.
var ErrPurged = errors.New("store: the content was purged")
