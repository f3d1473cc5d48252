package blocks

import (
	"errors"
	"maps"
	"slices"
	"sync"

	"grapevine/store"
)

// getLocal returns a block from this node's disk. If the block is damaged or cannot be read, Run
// fetches a good copy.
func (s *Store) getLocal(id store.BlockID) ([]byte, error) {
	data, err := s.cfg.Disk.Get(id)
	switch {
	case err == nil, errors.Is(err, store.ErrNotFound):
		s.unreadable.remove(id)
		return data, err
	case isDamaged(err):
		s.metrics.damaged.Inc()
		s.cfg.Log.Warn("a block is damaged on this disk; it is set aside until a good copy arrives from another node", "block", id)
	case s.unreadable.add(id):
		s.cfg.Log.Warn("a block cannot be read; it is kept, and replaced from another node if the error persists", "block", id, "error", err)
	default:
		return nil, err
	}
	s.needsPass.Store(true) // Run ignores a kick right after a pass
	s.kick()
	return nil, err
}

// stillUnreadable reports whether the last read of a block failed and a retry fails too.
func (s *Store) stillUnreadable(id store.BlockID) bool {
	if !s.unreadable.has(id) {
		return false
	}
	data, err := s.getLocal(id)
	s.Recycle(data)
	return err != nil
}

func isDamaged(err error) bool { return errors.Is(err, errDamaged) }

// maxSet is the maximum size of a blockSet. The next scrub or pass finds those
// that did not fit.
const maxSet = 4096

// blockSet is a bounded set of blocks. The zero value is empty.
type blockSet struct {
	mu  sync.Mutex
	ids map[store.BlockID]bool
}

// add reports whether the block is new in the set.
func (u *blockSet) add(id store.BlockID) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.ids[id] || len(u.ids) >= maxSet {
		return false
	}
	if u.ids == nil {
		u.ids = map[store.BlockID]bool{}
	}
	u.ids[id] = true
	return true
}

func (u *blockSet) remove(id store.BlockID) {
	u.mu.Lock()
	defer u.mu.Unlock()
	delete(u.ids, id)
}

func (u *blockSet) has(id store.BlockID) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.ids[id]
}

func (u *blockSet) all() []store.BlockID {
	u.mu.Lock()
	defer u.mu.Unlock()
	return slices.SortedFunc(maps.Keys(u.ids), compare)
}

// Lost returns some or all of the referenced blocks that this node should have, and of which every node has said that it lacks them.
func (s *Store) Lost() []store.BlockID { return s.lost.all() }

// forgetLoss records that a block is back, or no longer needed.
func (s *Store) forgetLoss(id store.BlockID) {
	if s.lost.has(id) {
		s.lost.remove(id)
		s.missing.Add(-1)
		s.needsPass.Store(true) // there may be more than the set holds
	}
}
