package ring

import (
	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
)

// The types that this package exposes from others, so that programs need not import them.

type (
	// NodeID is the permanent identity of a node.
	NodeID = p2p.NodeID
	// Replica identifies one incarnation of a node's disk.
	Replica = causal.Replica
	// Slot is a group of rows that are always stored together.
	Slot = store.Slot
	// Partition is a range of consecutive slots, and the unit of ownership.
	Partition = store.Partition
)
