package bulk

import (
	"context"
	"errors"
	"time"
)

type progressKey struct{}

// WithProgress returns a context whose calls call advance whenever a part of their request or reply has arrived.
// advance must not block, and must be safe for concurrent use.
func WithProgress(ctx context.Context, advance func()) context.Context {
	outer := progressOf(ctx)
	return context.WithValue(ctx, progressKey{}, func() {
		outer()
		advance()
	})
}

func progressOf(ctx context.Context) func() {
	if advance, ok := ctx.Value(progressKey{}).(func()); ok {
		return advance
	}
	return func() {}
}

// WithTimeout is like context.WithTimeout, but the time starts again whenever a part of a call's request or reply
// has arrived. So it tells a peer that is silent from a link that is slow. The handler gets no deadline.
func WithTimeout(ctx context.Context, timeout time.Duration) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancelCause(ctx)
	timer := time.AfterFunc(timeout, func() { cancel(context.DeadlineExceeded) })
	return WithProgress(timeoutContext{ctx}, func() { timer.Reset(timeout) }), func() {
		timer.Stop()
		cancel(nil)
	}
}

// timeoutContext reports a timeout as a context with a deadline does.
type timeoutContext struct{ context.Context }

func (c timeoutContext) Err() error {
	if errors.Is(context.Cause(c.Context), context.DeadlineExceeded) {
		return context.DeadlineExceeded
	}
	return c.Context.Err()
}
