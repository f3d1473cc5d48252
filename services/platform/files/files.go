// Package files keeps files: content of any size in blocks, described by rows. A file lies in
// the slot of its owner, so that it can change in one write with the row that refers to it. Its
// content lies in the slots of its blocks, and so all over the cluster.
package files

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// ErrTooLarge is returned for content beyond the limit.
var ErrTooLarge = errors.New("files: the content is too large")

// LooseLife is how long a file stays that nothing refers to.
const LooseLife = 24 * time.Hour

// Config is what the service needs. All but Now is required.
type Config struct {
	Rows   store.Rows
	Blocks store.Blocks
	// PartitionOf returns the partition of a slot. Nil means that all reads and writes are of one
	// copy, as in tests.
	PartitionOf func(store.Slot) store.Partition
	// Now is the wall clock. Nil means time.Now.
	Now func() time.Time
}

// Service keeps files. It is safe for concurrent use.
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

// File describes stored content. The MD5 of a file that Join made of several others is that of
// the others' MD5, one after another.
type File struct {
	ID   string
	Size int64
	MD5  []byte

	pieces int // of one that was read
}

// Keep returns the mutation that makes a file stay, to be written together with the row that
// refers to it. That write fails with store.ErrNotFound if the file is gone. Look at the file
// with Open in the same request: then it does not go in between, and the owner that takes the
// write has it.
func Keep(id string) store.Mutation { return schema.KeepFile(id) }

// Remove returns the mutation that removes a file, to be written together with the removal of
// the row that refers to it. Its blocks go when no file uses them.
func Remove(id string) store.Mutation {
	return store.Mutation{Key: schema.File(id), Op: store.Remove}
}

// stat returns what is known of a file, or store.ErrNotFound. A file that is due to go counts
// as gone, a while before its rows are removed.
func (s *Service) stat(ctx context.Context, id string) (File, error) {
	if _, ok := social.SlotOf(id); !ok {
		return File{}, fmt.Errorf("file %q: %w", id, store.ErrNotFound)
	}
	row, err := s.cfg.Rows.Get(ctx, schema.File(id))
	if errors.Is(err, store.ErrNotFound) { // it may be so new that it is not here yet
		if confirmed, again := s.cfg.Rows.Get(schema.Majority(ctx), schema.File(id)); !errors.Is(again, store.ErrUnavailable) {
			row, err = confirmed, again
		}
	}
	if err != nil {
		return File{}, fmt.Errorf("file %s: %w", id, err)
	}
	s.remember(ctx, id, row)
	c, complete, err := schema.DecodeContent(id, row)
	if err != nil {
		return File{}, err
	}
	if !complete || schema.IsLoose(row) && s.cfg.Now().Sub(social.TimeOf(id)) > LooseLife {
		return File{}, fmt.Errorf("file %s: %w", id, store.ErrNotFound)
	}
	return File{ID: id, Size: c.Size, MD5: c.MD5, pieces: c.Pieces}, nil
}

// remember makes the writes of a request go to owners that have the row of a file, as the request
// has seen it. Others could not keep the file.
func (s *Service) remember(ctx context.Context, id string, row crdt.Row) {
	birth, _ := row.Last()
	content, _ := row.Field(schema.FieldContent)
	for _, dot := range []causal.Dot{birth.Dot, content.Dot} {
		if s.cfg.PartitionOf != nil {
			store.RequestOf(ctx).Record(store.Receipt{Partition: s.cfg.PartitionOf(schema.File(id).Slot), Dot: dot})
		}
	}
}
