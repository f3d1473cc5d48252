// Package files stores content of any size as blocks, described by rows. A file's rows are in its
// owner's slot, so they can change in the same write as the row that refers to the file. The
// content is in the slots of its blocks, and so is spread across the cluster.
package files

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// ErrTooLarge is returned for content that exceeds the limit.
var ErrTooLarge = errors.New("files: the content is too large")

// UnreferencedTTL is how long a file is kept if nothing refers to it.
const UnreferencedTTL = 24 * time.Hour

// Config holds the dependencies of a Service. Rows and Blocks are required.
type Config struct {
	Rows   store.Rows
	Blocks store.Blocks
	// PartitionOf returns the partition of a slot. Nil means that all reads and writes use a single
	// replica, as in tests.
	PartitionOf func(store.Slot) store.Partition
	// Purged, which may be nil, returns a test for blocks that knows the latest purges. Blocks learns of them later.
	Purged func(context.Context) func(blocks ...string) bool
	// CheckWritable, which may be nil, fails if the node knows that a write of the request would not be confirmed.
	CheckWritable func(context.Context) error
	// Now is the wall clock. Nil means time.Now.
	Now func() time.Time
}

// Service stores files. It is safe for concurrent use.
type Service struct {
	cfg     Config
	buffers sync.Pool // of *[store.MaxBlock]byte
}

// New returns the service.
func New(cfg Config) *Service {
	if cfg.Now == nil {
		cfg.Now = time.Now
	}
	return &Service{cfg: cfg, buffers: sync.Pool{New: func() any { return new([store.MaxBlock]byte) }}}
}

// File describes stored content. For a file that Join made from several others, MD5 is the hash of
// their concatenated MD5 hashes.
type File struct {
	ID   string
	Size int64
	MD5  []byte

	pieces int // set only for a file read from the store
}

// Keep returns the mutation that marks a file as kept. Write it together with the row that refers
// to the file; the write fails with store.ErrNotFound if the file is gone. Open the file first in
// the same request, so that it does not expire in between and the write's coordinator has it.
func Keep(id string) store.Mutation { return schema.KeepFile(id) }

// KeepWhileIn returns the mutation that has a kept file removed after two days, unless it is the content of an
// object. A deletion that defeats a put without having seen it cannot remove its file.
func KeepWhileIn(id string, object store.Key) store.Mutation {
	return store.Mutation{Key: schema.UnreferencedFile(id), Op: store.Put, Value: []byte(object.Sort)}
}

// Remove returns the mutation that removes a file. Write it together with the removal of the row
// that refers to the file. Its blocks are deleted once no file uses them.
func Remove(id string) store.Mutation {
	return store.Mutation{Key: schema.File(id), Op: store.Remove}
}

// stat returns a file's metadata, or store.ErrNotFound. An expired file counts as deleted some time
// before its rows are removed.
func (s *Service) stat(ctx context.Context, id string) (File, error) {
	if _, ok := social.SlotOf(id); !ok {
		return File{}, fmt.Errorf("file %q: %w", id, store.ErrNotFound)
	}
	row, err := s.cfg.Rows.Get(ctx, schema.File(id))
	if errors.Is(err, store.ErrNotFound) { // a new file may not have reached this owner yet
		row, err = s.cfg.Rows.Get(consistency.Confirming(ctx), schema.File(id))
	}
	if err != nil {
		return File{}, fmt.Errorf("file %s: %w", id, err)
	}
	s.remember(ctx, id, row)
	c, complete, err := schema.DecodeContent(id, row)
	if err != nil {
		return File{}, err
	}
	if !complete || schema.IsUnreferenced(row) && s.cfg.Now().Sub(social.TimeOf(id)) > UnreferencedTTL {
		return File{}, fmt.Errorf("file %s: %w", id, store.ErrNotFound)
	}
	return File{ID: id, Size: c.Size, MD5: c.MD5, pieces: c.Pieces}, nil
}

// remember adds a file's row to the request's session, so that its writes are coordinated by owners
// that have the row. Other owners could not mark the file as kept.
func (s *Service) remember(ctx context.Context, id string, row crdt.Row) {
	birth, _ := row.Last()
	content, _ := row.Field(schema.FieldContent)
	for _, dot := range []causal.Dot{birth.Dot, content.Dot} {
		if s.cfg.PartitionOf != nil {
			store.RequestOf(ctx).Record(store.Receipt{Partition: s.cfg.PartitionOf(schema.File(id).Slot), Dot: dot})
		}
	}
}
