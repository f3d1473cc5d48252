package httpapi

import (
	"context"
	"errors"
	"testing"
	"testing/synctest"
	"time"
)

func TestARequestEndsAtItsDeadlineOrWithItsClientWhetherOrNotItWaits(t *testing.T) {
	t.Parallel()
	for name, look := range map[string]func(context.Context) (context.Context, context.CancelFunc){
		"it asks":  func(ctx context.Context) (context.Context, context.CancelFunc) { return ctx, func() {} },
		"it waits": context.WithCancel,
	} {
		for _, want := range []error{context.DeadlineExceeded, context.Canceled} {
			synctest.Test(t, func(t *testing.T) {
				client, leave := context.WithCancel(context.WithValue(t.Context(), connectionKey{}, name))
				defer leave()
				request := &timeout{parent: client, deadline: time.Now().Add(time.Second)}
				defer request.end()
				ctx, cancel := look(request)
				defer cancel()
				time.Sleep(time.Second - time.Nanosecond)
				if at, _ := ctx.Deadline(); ctx.Err() != nil || time.Until(at) != time.Nanosecond || ctx.Value(connectionKey{}) != name {
					t.Errorf("%s, just in time: %v, %s left, value %v", name, ctx.Err(), time.Until(at), ctx.Value(connectionKey{}))
				}
				if errors.Is(want, context.Canceled) {
					leave()
				}
				time.Sleep(time.Nanosecond)
				synctest.Wait()
				if !errors.Is(ctx.Err(), want) || !errors.Is(context.Cause(ctx), want) {
					t.Errorf("%s: %v because %v, want %v", name, ctx.Err(), context.Cause(ctx), want)
				}
				<-ctx.Done()
			})
		}
	}
}
