// Package wire has the encodings, limits and errors that the protocols of store/replica share.
package wire

import (
	"encoding/binary"

	"grapevine/p2p"
)

const (
	// MaxRead is the maximum number of rows in one request to another node.
	MaxRead = 4096
	// MaxFound is the maximum size, in bytes, of the rows in one reply.
	MaxFound = p2p.MaxMessage - 64
	// MaxVectors is the maximum number of partitions whose vectors one request asks for.
	MaxVectors = 64
	// RowOverhead estimates the bytes that a row takes in the engine besides its encoding.
	RowOverhead = 256
)

// ConsumeCount reads a number of elements, each at least one byte long. Callers let their
// slices grow element by element instead of allocating for the number, which a malicious
// sender could choose at will.
func ConsumeCount(b []byte) (int, []byte, error) {
	count, n := binary.Uvarint(b)
	if n <= 0 || count > uint64(len(b)) {
		return 0, nil, ErrMalformed
	}
	return int(count), b[n:], nil
}
