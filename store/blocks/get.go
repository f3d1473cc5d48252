package blocks

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"time"

	"grapevine/p2p"
	"grapevine/store"
)

// Get implements store.Blocks: from this node's disk or cache, else from the healthiest owner.
func (s *Store) Get(ctx context.Context, id store.BlockID) ([]byte, error) {
	if s.isPurged(id) {
		return nil, fmt.Errorf("block %s: %w", id, store.ErrNotFound)
	}
	data, local := s.getLocal(id)
	if local == nil {
		return data, nil
	}
	if data, ok := s.cfg.Cache.Get(id); ok {
		return data, nil
	}
	data, err := s.fetch(ctx, id)
	if err == nil {
		if s.cfg.Cache.Put(id, data); s.isPurged(id) {
			s.cfg.Cache.Remove(id)
		}
	} else if errors.Is(err, store.ErrNotFound) && !s.lost.has(id) {
		s.needsPass.Store(true) // so that the loss is reported
	}
	if errors.Is(err, store.ErrNotFound) && !errors.Is(local, store.ErrNotFound) && !isDamaged(local) {
		return nil, fmt.Errorf("block %s: %w: %w", id, store.ErrUnavailable, local) // the only copy is not lost
	}
	return data, err
}

// Open returns an operating system file that begins with a block's content, and the size of the
// content, if this node has the block and has verified it recently. Otherwise it returns nil; use
// Get instead.
func (s *Store) Open(id store.BlockID) (f *os.File, size int64) {
	disk, ok := s.cfg.Disk.(interface {
		Open(store.BlockID) (*os.File, int64)
	})
	if !ok {
		return nil, 0
	}
	return disk.Open(id)
}

// Recycle lets the store reuse a result of Get. No other reference to data may remain.
func (s *Store) Recycle(data []byte) {
	if disk, ok := s.cfg.Disk.(interface{ Recycle([]byte) }); ok {
		disk.Recycle(data)
	}
}

// errHolderAway is the error for a block that all its owners lack, while a node that may hold it for them is away.
var errHolderAway = fmt.Errorf("%w: no reachable node has it", store.ErrUnavailable)

// fetch gets a block from another node. It returns store.ErrNotFound only if every member has said that it lacks it.
func (s *Store) fetch(ctx context.Context, id store.BlockID) ([]byte, error) {
	r := s.cfg.Ring()
	if r == nil {
		return nil, store.ErrUnavailable
	}
	var mu sync.Mutex
	var found []byte
	nodes, asksAll := s.others(r, r.PartitionOf(id.Slot())), s.allReachable(r)
	hedge := time.NewTicker(getHedgeDelay)
	defer hedge.Stop()
	good, errs := callHedged(ctx, nodes, 1, hedge, func(ctx context.Context, node p2p.NodeID) error {
		data, err := s.call(ctx, node, protoGet, id[:])
		if err == nil && store.BlockIDOf(data) != id {
			err = fmt.Errorf("blocks: %s sent the wrong content for %s", node.Short(), id)
		}
		if err != nil {
			return err
		}
		mu.Lock()
		defer mu.Unlock()
		found = data
		return nil
	})
	if good > 0 {
		mu.Lock()
		defer mu.Unlock()
		return found, nil
	}
	if ctx.Err() != nil {
		return nil, context.Cause(ctx)
	}
	for _, err := range errs {
		if !errors.Is(err, store.ErrNotFound) {
			return nil, fmt.Errorf("block %s: %w: %w", id, store.ErrUnavailable, err)
		}
	}
	if !asksAll {
		return nil, fmt.Errorf("block %s: %w", id, errHolderAway)
	}
	return nil, fmt.Errorf("block %s: %w", id, store.ErrNotFound)
}
