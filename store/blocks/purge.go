package blocks

import (
	"cmp"

	"grapevine/store"
)

// Purge deletes blocks from this node's disk and cache, whatever refers to them, and refuses them until the next call.
func (s *Store) Purge(ids map[store.BlockID]bool) (err error) {
	s.purged.Store(&ids)
	for id := range ids {
		s.cfg.Cache.Remove(id)
		s.forgetLoss(id)
		if s.cfg.Disk.Has(id) {
			s.needsPass.Store(true) // which counts the blocks again
		}
		err = cmp.Or(err, s.cfg.Disk.Remove(id))
	}
	return err
}

// Purged returns the argument of the last call of Purge, which must not be modified.
func (s *Store) Purged() map[store.BlockID]bool {
	if ids := s.purged.Load(); ids != nil {
		return *ids
	}
	return nil
}

func (s *Store) isPurged(id store.BlockID) bool { return s.Purged()[id] }
