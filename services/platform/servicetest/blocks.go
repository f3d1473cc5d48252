package servicetest

import (
	"context"
	"slices"
	"sync"

	"grapevine/store"
)

// Blocks stores blocks in memory. The zero value is ready for use.
type Blocks struct {
	mu   sync.Mutex
	held map[store.BlockID][]byte
	fail func(id store.BlockID, put bool) error
}

// Put stores a block.
func (b *Blocks) Put(ctx context.Context, data []byte) (store.BlockID, error) {
	id := store.BlockIDOf(data)
	b.mu.Lock()
	defer b.mu.Unlock()
	if err := b.failure(ctx, id, true); err != nil {
		return id, err
	}
	if b.held == nil {
		b.held = map[store.BlockID][]byte{}
	}
	b.held[id] = slices.Clone(data)
	return id, nil
}

// Get returns the content of a block, or store.ErrNotFound.
func (b *Blocks) Get(ctx context.Context, id store.BlockID) ([]byte, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if err := b.failure(ctx, id, false); err != nil {
		return nil, err
	}
	data, ok := b.held[id]
	if !ok {
		return nil, store.ErrNotFound
	}
	return slices.Clone(data), nil
}

// Len returns the number of blocks.
func (b *Blocks) Len() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.held)
}

// Fail makes each call return the error that f returns for it, if any. A nil f ends this.
func (b *Blocks) Fail(f func(id store.BlockID, put bool) error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.fail = f
}

// failure returns the error of a call, if any. The caller holds b.mu.
func (b *Blocks) failure(ctx context.Context, id store.BlockID, put bool) error {
	if b.fail != nil {
		if err := b.fail(id, put); err != nil {
			return err
		}
	}
	return ctx.Err()
}
