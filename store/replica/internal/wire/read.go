package wire

import (
	"context"

	"grapevine/crdt/causal"
	"grapevine/store"
)

// Demand is the consistency that a request requires of the owner that serves it.
type Demand struct {
	Needs  []byte `cbor:"1,keyasint,omitempty"` // vector of the writes that the session must see
	Quorum bool   `cbor:"2,keyasint,omitempty"`
	// Everyone extends Quorum to all reachable owners.
	Everyone bool `cbor:"3,keyasint,omitempty"`
	// Coordinator asks for the state that the partition's coordinator decides on.
	Coordinator bool `cbor:"4,keyasint,omitempty"`
	// Serial selects the coordinator of serial writes.
	Serial bool `cbor:"5,keyasint,omitempty"`
	// Strong extends Quorum to store.Strong.
	Strong bool `cbor:"6,keyasint,omitempty"`
	// OneOfTwo is as in store.Request.
	OneOfTwo bool `cbor:"7,keyasint,omitempty"`
	// Confirmed asks for an answer only once what was read has a second copy. See store.ConfirmReads.
	Confirmed bool `cbor:"8,keyasint,omitempty"`
}

// DemandOf returns the Demand of the context's request on a partition.
func DemandOf(ctx context.Context, p store.Partition) Demand {
	r := store.RequestOf(ctx)
	if r == nil {
		return Demand{}
	}
	d := Demand{Quorum: r.Consistency != store.One, Everyone: r.Consistency == store.Everyone}
	d.Strong, d.OneOfTwo = r.Consistency == store.Strong, r.OneOfTwo
	if needs := r.Needs(p); len(needs) > 0 {
		d.Needs = VectorOf(needs).Append(nil)
	}
	return d
}

// None reports whether any owner can read at once.
func (d Demand) None() bool { return len(d.Needs) == 0 && !d.Quorum && !d.Coordinator }

// Vector returns the vector of the writes that the session must see.
func (d Demand) Vector() (*causal.Vector, error) {
	if len(d.Needs) == 0 {
		return causal.NewVector(), nil
	}
	needs, _, err := causal.ConsumeVector(d.Needs)
	return needs, err
}

// VectorOf returns a session's needs as a vector.
func VectorOf(needs []store.Need) *causal.Vector {
	v := causal.NewVector()
	for _, n := range needs {
		v.AddRange(n.Replica, n.Range)
	}
	return v
}

// PartitionDemand is a demand on one partition.
type PartitionDemand struct {
	Partition store.Partition `cbor:"1,keyasint"`
	Demand    Demand          `cbor:"2,keyasint"`
}

// Span is a store.Range without the names of its fields.
type Span struct {
	_             struct{} `cbor:",toarray"`
	Slot          store.Slot
	Family        store.Family
	Prefix, After string
	Reverse       bool
	Limit         int
}

// SpanOf converts a range for a message.
func SpanOf(r store.Range) Span {
	return Span{Slot: r.Slot, Family: r.Family, Prefix: r.Prefix, After: r.After, Reverse: r.Reverse, Limit: r.Limit}
}

// Range is the inverse of SpanOf.
func (r Span) Range() store.Range {
	return store.Range{Slot: r.Slot, Family: r.Family, Prefix: r.Prefix, After: r.After, Reverse: r.Reverse, Limit: r.Limit}
}

// Check is a check of a transaction, without the names of its fields.
type Check struct {
	_      struct{} `cbor:",toarray"`
	Kind   store.ReadKind
	Span   Span
	Digest uint64
}
