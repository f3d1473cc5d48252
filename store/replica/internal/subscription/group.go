package subscription

import "grapevine/store"

// Group is the rows of one family in one slot.
type Group uint32

func groupOf(slot store.Slot, family store.Family) Group {
	return Group(family)<<16 | Group(slot)
}

func (g Group) slot() store.Slot { return store.Slot(g) }

func (g Group) family() store.Family { return store.Family(g >> 16) }

// GroupOfKey returns the group of a row.
func GroupOfKey(k store.Key) Group { return groupOf(k.Slot, k.Family) }

// GroupOfRange returns the group of the rows in a range.
func GroupOfRange(r store.Range) Group { return groupOf(r.Slot, r.Family) }
