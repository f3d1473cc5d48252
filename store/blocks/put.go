package blocks

import (
	"context"
	"errors"
	"slices"
	"time"

	"grapevine/p2p"
	"grapevine/p2p/bulk"
	"grapevine/store"
)

const (
	putHedgeDelay = 3 * time.Second
	getHedgeDelay = 300 * time.Millisecond
	// defaultCopies is the default number of durable copies (W), as for rows.
	defaultCopies = 2
)

// Put implements store.Blocks. It sends the block only to the required number of owners; the others
// fetch it when they see a reference to it. If owners are unreachable, other nodes hold the block
// for them.
func (s *Store) Put(ctx context.Context, data []byte) (store.BlockID, error) {
	id := store.BlockIDOf(data)
	if len(data) > store.MaxBlock {
		return id, store.ErrTooLarge
	}
	if s.isPurged(id) {
		return id, store.ErrPurged
	}
	r := s.cfg.Ring()
	if r == nil {
		return id, store.ErrUnavailable
	}
	p := r.PartitionOf(id.Slot())
	request := store.RequestOf(ctx)
	durability := store.Default
	if request != nil {
		durability = request.Durability
	}
	wanted := min(defaultCopies, r.Copies())
	switch durability {
	case store.Default:
	case store.All:
		wanted = r.Copies()
	default:
		wanted = durability
	}
	message := slices.Clone(data) // an abandoned call may still read it
	nodes := slices.DeleteFunc(s.nodes(r, p), func(n p2p.NodeID) bool { return !s.alive(n) })
	hedge := time.NewTicker(putHedgeDelay)
	defer hedge.Stop()
	// The slow link may be this node's own, which another copy would only make slower.
	sending := bulk.WithProgress(ctx, func() { hedge.Reset(putHedgeDelay) })
	copies, errs := callHedged(sending, nodes, wanted, hedge, func(ctx context.Context, node p2p.NodeID) error {
		if node == s.self {
			return s.putLocal(id, data)
		}
		_, err := s.call(ctx, node, protoPut, message)
		return err
	})
	if err := checkCopies(ctx, copies, wanted, durability, errs); err != nil {
		return id, err
	}
	request.Record(store.Receipt{Partition: p, Copies: copies})
	return id, nil
}

// checkCopies returns an error if a block has too few copies. As with rows, a write with default
// durability succeeds with fewer copies, and reports their number, if nodes are unreachable. A
// rejection by a reachable node is an error.
func checkCopies(ctx context.Context, copies, wanted, durability int, errs []error) error {
	if copies >= wanted {
		return nil
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	for _, err := range errs {
		if !errors.Is(err, p2p.ErrUnreachable) {
			return err
		}
	}
	switch {
	case copies == 0:
		return store.ErrUnavailable
	case durability != store.Default:
		return store.ErrDurability
	}
	return nil
}
