package archive

import (
	"fmt"

	"github.com/fxamacker/cbor/v2"

	"grapevine/store"
)

// All records other than rows are CBOR.

// beginRecord is the encoded form of Partition.
type beginRecord struct {
	First  store.Slot `cbor:"1,keyasint"`
	Last   store.Slot `cbor:"2,keyasint"`
	Vector []byte     `cbor:"3,keyasint"`
}

// endRecord ends a partition.
type endRecord struct {
	Rows    int64 `cbor:"1,keyasint"`
	Blocks  int64 `cbor:"2,keyasint,omitempty"`
	Lacking int64 `cbor:"3,keyasint,omitempty"` // file blocks that were omitted
}

// sharedRecord lists shared blocks that the preceding partition uses.
type sharedRecord struct {
	Blocks  []Reference `cbor:"1,keyasint"`
	Lacking int64       `cbor:"2,keyasint,omitempty"` // blocks that were omitted
}

// trailerRecord ends a file. Frames is a hash over the checksums of all frames before it,
// which detects missing and repeated frames.
type trailerRecord struct {
	Partitions int    `cbor:"1,keyasint"`
	Rows       int64  `cbor:"2,keyasint"`
	Frames     []byte `cbor:"3,keyasint"`
}

// encode encodes a record. Times keep their precision.
func encode(record any) ([]byte, error) {
	mode, err := cbor.EncOptions{Time: cbor.TimeRFC3339Nano}.EncMode()
	if err != nil {
		return nil, fmt.Errorf("archive: %w", err)
	}
	body, err := mode.Marshal(record)
	if err != nil {
		return nil, fmt.Errorf("archive: %w", err)
	}
	return body, nil
}

// decode decodes a record. It limits the sizes that the record may claim.
func decode(body []byte, out any) error {
	mode, err := cbor.DecOptions{MaxArrayElements: 1 << 10, MaxMapPairs: 64, MaxNestedLevels: 4}.DecMode()
	if err != nil {
		return fmt.Errorf("archive: %w", err)
	}
	if err := mode.Unmarshal(body, out); err != nil {
		return damagedf("a record cannot be read: %w", err)
	}
	return nil
}
