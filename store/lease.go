package store

import (
	"context"
	"time"
)

// Lease returns until when a request may write, or the zero time for no limit. Its sender does not give up on it
// before then, so it cannot overwrite what the sender does next. Lease extends it to d if less than half of that is
// left. The error is ErrAbandoned if nobody may be waiting for the response any more.
type Lease func(ctx context.Context, d time.Duration) (until time.Time, err error)

// LeaseTime is the usual length of a Lease, and so of the wait before a request whose response is lost is repeated.
const LeaseTime = time.Second

type leaseKey struct{}

// WithLease returns a context whose writes need a Lease, or none if it is nil.
func WithLease(ctx context.Context, l Lease) context.Context {
	return context.WithValue(ctx, leaseKey{}, l)
}

// LeaseOf returns the context's Lease, or nil.
func LeaseOf(ctx context.Context) Lease {
	l, _ := ctx.Value(leaseKey{}).(Lease)
	return l
}
