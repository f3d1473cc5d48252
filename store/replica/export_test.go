package replica

import "grapevine/store"

// InvalidateMany makes as many invalidations as a tracker remembers.
func (s *Store) InvalidateMany() {
	for range maxInvalidations {
		k := store.Key{Family: 255}
		track(s.tracker, groupOfKey, k)
		s.tracker.changed([]store.Key{k})
	}
}
