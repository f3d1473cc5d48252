// Package archive reads and writes backup files. A backup contains the rows of a cluster,
// or of one node, partition by partition, each as of one moment.
//
//	file      = magic header (partition shared…)… trailer
//	partition = begin (rows | content)… end
//
// Everything after the magic is a frame (frame.go). A frame names its partition and its
// position there, and carries a checksum over all of it. A node creates the frames of a
// partition. The writer of the file verifies and stores them unchanged, and the node that
// restores from the file verifies them again, so the checksum is end-to-end.
//
// Checksums are xxh3-128. They detect errors of disks and networks, at the speed of
// memory. They do not authenticate the file: without a key, anybody who can alter it can
// compute a valid checksum, and anybody who has the operator token can alter the cluster
// without a file.
//
// A file is usually encrypted as a whole, with age (encryption.go), so that the cluster secret opens it (secret.go).
package archive

import (
	"errors"
	"fmt"
	"time"

	"grapevine/crdt/causal"
	"grapevine/store"
)

// Magic is the beginning of every archive.
const Magic = "GRAPEBAK"

// The versions of the format. A reader refuses any other.
const (
	versionRows   = 1
	versionFiles  = 2 // may include file content
	versionShared = 3 // refers to file content that is stored outside it
)

// MediaType is the HTTP media type of archives and of parts of them.
const MediaType = "application/octet-stream"

// Size limits, in bytes.
const (
	// MaxFrame is the maximum size of a frame.
	MaxFrame = frameHead + maxBody + checksumSize
	// blockSize is the target size of a block of rows before compression. Damage affects one block,
	// and a block fits in one request.
	blockSize = 256 << 10
	// maxBlock is the maximum size of a block before compression. A row larger than blockSize gets
	// a block of its own; no engine accepts a row as large as maxBlock.
	maxBlock = 1 << 20
)

// Header describes the origin of an archive.
type Header struct {
	Format        uint8     `cbor:"1,keyasint"`
	Cluster       string    `cbor:"2,keyasint"` // its ID
	PartitionBits uint8     `cbor:"3,keyasint"` // the ring has 2^PartitionBits partitions
	Copies        int       `cbor:"4,keyasint"` // copies of each row in the cluster
	Taken         time.Time `cbor:"5,keyasint"` // when the backup began
	// Node is set if the archive contains the copies of a single node, and empty for the
	// whole cluster.
	Node string `cbor:"6,keyasint,omitempty"`
	// Files is set if the archive also includes file content. Releases without file support cannot
	// read such an archive.
	Files bool `cbor:"7,keyasint,omitempty"`
	// Secret is the ID of the cluster's secret, which a restore needs for logins and keys. Earlier releases leave it out.
	Secret string `cbor:"8,keyasint,omitempty"`
}

// Shared reports whether the file content is in blocks that the archive shares with others.
func (h Header) Shared() bool { return h.Format == versionShared }

// Partitions returns the number of partitions of the cluster.
func (h Header) Partitions() int { return 1 << h.PartitionBits }

// Partition describes the partition that a sequence of rows belongs to.
type Partition struct {
	ID     store.Partition
	First  store.Slot
	Last   store.Slot // inclusive
	Vector *causal.Vector
}

// Summary describes the content of a complete archive.
type Summary struct {
	Header     Header
	Partitions int   // in the archive
	Rows       int64 // an archive contains only visible rows
	Blocks     int64 // blocks of file content
	Lacking    int64 // blocks that no node could supply
	Bytes      int64 // of the file
	// Digest identifies the content: it is equal for copies of one file, and differs between
	// different files.
	Digest string
}

// Whole reports whether the archive contains every partition of the cluster. An archive
// of a single node need not.
func (s Summary) Whole() bool { return s.Partitions == s.Header.Partitions() }

// Errors of reading.
var (
	// ErrNoArchive is returned for a file that does not begin with Magic.
	ErrNoArchive = errors.New("archive: not a Grapevine backup")
	// ErrVersion is returned for a format that this release does not read.
	ErrVersion = errors.New("archive: unsupported backup format version")
	// ErrDamaged is wrapped by errors about content that has changed since it was
	// written.
	ErrDamaged = errors.New("archive: the backup is damaged")
	// ErrTruncated is wrapped, together with ErrDamaged, when the end is missing.
	ErrTruncated = errors.New("it is truncated")
	// ErrBlock is wrapped, together with ErrDamaged, when a shared block is missing or damaged.
	ErrBlock = errors.New("a block of a file cannot be used")
	// ErrShared is returned for an archive with shared blocks that is read apart from its storage.
	ErrShared = errors.New("archive: the backup's files are stored next to it, in shared blocks")
	// ErrReading is wrapped by errors of the disk or the network. The backup may be intact.
	ErrReading = errors.New("archive: the backup cannot be read")
	// ErrWriting is wrapped by errors that occur while writing the file.
	ErrWriting = errors.New("archive: the backup cannot be written")
	// ErrSent is wrapped when a partition is interrupted after Stream had to send a part of it.
	ErrSent = errors.New("a large partition was interrupted, and there was no temporary file to hold it back")
	// ErrTooLarge is returned for a row that is larger than any engine accepts.
	ErrTooLarge = errors.New("archive: a row is too large")
)

// BlockError is in the chain of an error that wraps ErrBlock, and names the block.
type BlockError struct {
	Name SharedName
	text string
}

func (e *BlockError) Error() string { return e.text }

func badBlock(cluster string, name SharedName, how string) error {
	return damagedf("%w: %w", ErrBlock, &BlockError{name, name.Path(cluster) + " " + how})
}

func damagedf(format string, args ...any) error {
	return fmt.Errorf("%w: %w", ErrDamaged, fmt.Errorf(format, args...))
}
