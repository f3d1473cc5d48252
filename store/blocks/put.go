package blocks

import (
	"context"
	"errors"
	"fmt"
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
// fetch it when they see a reference to it. If owners are unreachable, silent or full, other nodes
// hold the block for them.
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
			return s.accept(id, data)
		}
		_, err := s.call(ctx, node, protoPut, message)
		return err
	})
	if err := s.checkCopies(ctx, copies, wanted, errs); err != nil {
		return id, err
	}
	request.Record(store.Receipt{Partition: p, Copies: copies})
	return id, nil
}

// accept stores a new block. If this node only holds it for the owners, Run soon hands it over.
func (s *Store) accept(id store.BlockID, data []byte) error {
	err := s.putLocal(id, data)
	if r := s.cfg.Ring(); err == nil && r != nil && !s.stores(r, r.PartitionOf(id.Slot())) {
		s.needsPass.Store(true)
	}
	return err
}

// checkCopies returns an error if a block has too few copies, given the errors of the nodes that have not stored it.
// The error of a node that has rejected it comes first, since it says what to do. It is never store.ErrDurability,
// which promises that a write is kept.
func (s *Store) checkCopies(ctx context.Context, copies, wanted int, errs []error) error {
	if copies >= wanted {
		return nil
	}
	if ctx.Err() != nil {
		return context.Cause(ctx)
	}
	isOpen := false
	for _, err := range errs {
		if !errors.Is(err, p2p.ErrUnreachable) && !errors.Is(err, store.ErrUnavailable) {
			return err
		}
		isOpen = isOpen || errors.Is(err, errSilent)
	}
	if !s.cfg.Confirms(ctx, copies, isOpen) {
		return fmt.Errorf("%w: %d of %d nodes have stored a block of the file", store.ErrUnavailable, copies, wanted)
	}
	return nil
}
