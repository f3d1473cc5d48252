package blocks

import (
	"errors"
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

// maxUnreadable is the maximum size of the set of unreadable blocks. The next scrub finds those
// that did not fit.
const maxUnreadable = 4096

// unreadable is the set of blocks whose last read failed. The zero value is empty.
type unreadable struct {
	mu  sync.Mutex
	ids map[store.BlockID]bool
}

// add reports whether the block is new in the set.
func (u *unreadable) add(id store.BlockID) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.ids[id] || len(u.ids) >= maxUnreadable {
		return false
	}
	if u.ids == nil {
		u.ids = map[store.BlockID]bool{}
	}
	u.ids[id] = true
	return true
}

func (u *unreadable) remove(id store.BlockID) {
	u.mu.Lock()
	defer u.mu.Unlock()
	delete(u.ids, id)
}

func (u *unreadable) has(id store.BlockID) bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.ids[id]
}
