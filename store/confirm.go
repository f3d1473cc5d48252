package store

import (
	"context"
	"slices"
)

type confirmKey struct{}

// ConfirmReads returns a context whose reads of the given slots, or of all if none is given, return only what has the
// copies of a confirmed write. They give a write the copy that it lacks, or fail with ErrUnavailable.
//
// It is for work that skips what it finds done, outside a transaction: its success tells a client that those rows are
// stored. The reads bypass caches, and cost one request for each partition of another node.
func ConfirmReads(ctx context.Context, slots ...Slot) context.Context {
	outer := ConfirmedSlots(ctx)
	return context.WithValue(ctx, confirmKey{}, func(slot Slot) bool {
		return len(slots) == 0 || slices.Contains(slots, slot) || outer(slot)
	})
}

// ConfirmedSlots returns a function that reports whether ConfirmReads applies to a slot.
func ConfirmedSlots(ctx context.Context) func(Slot) bool {
	if applies, ok := ctx.Value(confirmKey{}).(func(Slot) bool); ok {
		return applies
	}
	return func(Slot) bool { return false }
}
