package files

import (
	"context"
	"fmt"
	"sync"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	maxPending  = 500 // pieces per write
	abandonTime = 5 * time.Second
)

// draft is a file that is being created. Its row is written before its pieces, which would
// otherwise count as orphans. The row describes the content only once all pieces are written.
type draft struct {
	s  *Service
	id string

	mu     sync.Mutex
	pieces []store.Mutation // not written yet
	added  int              // total number of pieces
	begun  bool             // the file has a row
}

// draft starts a new file in the slot of owner.
func (s *Service) draft(owner string) (*draft, error) {
	slot, ok := social.SlotOf(owner)
	if !ok {
		return nil, fmt.Errorf("files: %q is not a valid owner ID", owner)
	}
	return &draft{s: s, id: social.NewID(slot, s.cfg.Now())}, nil
}

// withSession returns a context whose writes see one another, whichever owner coordinates them.
func withSession(ctx context.Context) context.Context {
	if store.RequestOf(ctx) != nil {
		return ctx
	}
	return store.WithRequest(ctx, &store.Request{})
}

// add adds the content of a block at an offset. It is safe for concurrent use.
func (d *draft) add(ctx context.Context, offset int64, block string) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.pieces = append(d.pieces, store.Mutation{Key: schema.Piece(d.id, offset, block), Op: store.Put})
	d.added++
	if len(d.pieces) < maxPending {
		return nil
	}
	return d.write(ctx, nil)
}

// finish turns the draft into a file, whose row also gets the given fields.
func (d *draft) finish(ctx context.Context, f File, fields ...store.FieldValue) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	return d.write(ctx, append(d.content(f), fields...))
}

func (d *draft) content(f File) []store.FieldValue {
	return []store.FieldValue{{ID: schema.FieldContent, Value: schema.EncodeContent(schema.Content{Size: f.Size, MD5: f.MD5, Pieces: d.added})}}
}

// finalMutations returns the mutations that complete the file and mark it as kept.
func (d *draft) finalMutations(f File) []store.Mutation {
	d.mu.Lock()
	defer d.mu.Unlock()
	keep := Keep(d.id)
	keep.Fields = append(keep.Fields, d.content(f)...)
	if !d.begun {
		keep.Op, keep.If = store.Put, store.Always
	}
	return append([]store.Mutation{keep}, d.pieces...)
}

// write writes the buffered pieces, and the given fields of the file's row. The caller holds d.mu.
func (d *draft) write(ctx context.Context, fields []store.FieldValue) error {
	var w store.Write
	switch {
	case !d.begun:
		w.Mutations = []store.Mutation{
			{Key: schema.File(d.id), Op: store.Put, Fields: fields},
			{Key: schema.UnreferencedFile(d.id), Op: store.Put},
		}
	case fields != nil:
		w.Mutations = []store.Mutation{{Key: schema.File(d.id), Op: store.Update, If: store.IfExists, Fields: fields}}
	}
	w.Mutations = append(w.Mutations, d.pieces...)
	d.pieces, d.begun = nil, true
	if _, err := d.s.cfg.Rows.Write(ctx, w); err != nil {
		return fmt.Errorf("write the pieces of file %s: %w", d.id, err)
	}
	return nil
}

// abandon removes whatever was written of the draft. If that fails, it is deleted after a day like
// any unreferenced file.
func (d *draft) abandon(ctx context.Context) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !d.begun {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), abandonTime)
	defer cancel()
	_, _ = d.s.cfg.Rows.Write(ctx, store.Write{Mutations: []store.Mutation{Remove(d.id)}})
}
