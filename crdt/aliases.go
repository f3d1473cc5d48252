package crdt

import (
	"grapevine/crdt/causal"
	"grapevine/crdt/hlc"
)

// The types that this package exposes from others, so that programs need not import them.

type (
	// Dot identifies a write.
	Dot = causal.Dot
	// Replica identifies the origin of a Dot.
	Replica = causal.Replica
	// Context is the set of writes that a replica has seen.
	Context = causal.Context
	// Timestamp is a time of the hybrid logical clock.
	Timestamp = hlc.Timestamp
)
