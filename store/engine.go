package store

import (
	"context"
	"errors"
)

// Engine is an ordered, durable map of bytes to bytes: one node's disk. It is
// implemented by store/badgerdb and store/memdb, which pass the same suite,
// store/storetest. It is safe for concurrent use.
type Engine interface {
	// View calls fn with a consistent snapshot, valid until fn returns, and
	// returns fn's error.
	View(fn func(Snapshot) error) error
	// Commit applies a batch atomically and returns when it is durable (synced). Concurrent commits
	// share syncs. If it returns ErrBatchTooLarge, ErrNoSpace or ErrEngineClosed, nothing was
	// applied. ctx limits only the time spent in the queue; a commit that has started is not
	// interrupted. Commit does not retain the batch.
	Commit(ctx context.Context, b *Batch) error
	// MaxBatch returns the greatest Batch.Size that Commit accepts.
	MaxBatch() int
	// Stats returns sizes and counts for metrics and the console.
	Stats() EngineStats
	// Close waits for commits in progress and makes the engine unusable.
	Close() error
}

// Snapshot reads a consistent state.
type Snapshot interface {
	// Get returns a copy of the value of a key, or nil and false.
	Get(key []byte) (value []byte, ok bool, err error)
	// Scan calls fn with each key that begins with prefix and is >= from in
	// ascending order (<= from in descending order when reverse; an empty from
	// means from the end of the prefix's range), until fn returns false. Key and
	// value are valid only during the call of fn.
	Scan(prefix, from []byte, reverse bool, fn func(key, value []byte) bool) error
}

// EngineStats describes an engine. FreeBytes is the free space of the file system;
// ReadOnly is set while it is below the watermark, NeedBytes.
type EngineStats struct {
	DiskBytes uint64 `json:"disk_bytes"`
	FreeBytes uint64 `json:"free_bytes"`
	NeedBytes uint64 `json:"-"`
	SizeBytes uint64 `json:"-"` // of the file system; 0 if it is unknown
	ReadOnly  bool   `json:"read_only"`
	Commits   uint64 `json:"commits"` // batches committed
	Syncs     uint64 `json:"syncs"`   // synced transactions used to commit them
}

// Batch is a list of puts and deletes. The last operation on a key wins.
type Batch struct {
	Ops []BatchOp
	// Essential lets the batch use the reserve: it is accepted while the engine is ReadOnly, as long as it fits on the disk.
	Essential bool
	size      int
}

// BatchOp is a put, or a delete when Delete is set.
type BatchOp struct {
	Key, Value []byte
	Delete     bool
}

// Put adds a put. The batch retains the slices.
func (b *Batch) Put(key, value []byte) {
	b.Ops = append(b.Ops, BatchOp{Key: key, Value: value})
	b.size += len(key) + len(value) + opOverhead
}

// Delete adds a delete. The batch retains the slice.
func (b *Batch) Delete(key []byte) {
	b.Ops = append(b.Ops, BatchOp{Key: key, Delete: true})
	b.size += len(key) + opOverhead
}

// opOverhead is a generous estimate of the bytes that an engine stores per operation in
// addition to key and value.
const opOverhead = 64

// Size returns an estimate of the bytes that the batch occupies in an engine.
func (b *Batch) Size() int { return b.size }

// Errors of Engine, in addition to ErrNoSpace.
var (
	ErrBatchTooLarge = errors.New("store: batch exceeds the engine's size limit")
	ErrEngineClosed  = errors.New("store: engine closed")
)
