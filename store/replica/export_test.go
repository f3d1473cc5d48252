package replica

import "grapevine/store"

// RecallMany makes as many recalls as a lender remembers.
func (s *Store) RecallMany() {
	for range maxRecalls {
		k := store.Key{Family: 255}
		lend(s.lender, shelfOfKey, k)
		s.lender.changed([]store.Key{k})
	}
}
