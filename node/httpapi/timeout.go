package httpapi

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// timeout is context.WithDeadline for a request that may never wait, as one that caches answer:
// its timer is set only when somebody asks for Done, or the time is up.
type timeout struct {
	parent   context.Context
	deadline time.Time
	once     sync.Once
	isSet    atomic.Bool
	set      context.Context
	cancel   context.CancelFunc
}

func (t *timeout) begin() context.Context {
	t.once.Do(func() {
		t.set, t.cancel = context.WithDeadline(t.parent, t.deadline)
		t.isSet.Store(true)
	})
	return t.set
}

// end stops the timer. One that is set later stops with the parent, which net/http cancels.
func (t *timeout) end() {
	if t.isSet.Load() {
		t.cancel()
	}
}

// Deadline implements context.Context.
func (t *timeout) Deadline() (time.Time, bool) {
	if at, ok := t.parent.Deadline(); ok && at.Before(t.deadline) {
		return at, true
	}
	return t.deadline, true
}

// Done implements context.Context.
func (t *timeout) Done() <-chan struct{} { return t.begin().Done() }

// Err implements context.Context.
func (t *timeout) Err() error {
	if !t.isSet.Load() && t.parent.Err() == nil && time.Until(t.deadline) > 0 {
		return nil
	}
	return t.begin().Err()
}

// Value implements context.Context. Through it, derived contexts find the one that cancels them.
func (t *timeout) Value(key any) any {
	if t.isSet.Load() {
		return t.set.Value(key)
	}
	return t.parent.Value(key)
}
