package loadgen

import (
	"context"
	"sync"
	"sync/atomic"
	"time"
)

// Outcome is the result of a loop.
type Outcome struct {
	PerSecond float64
	Latency   Summary // of the requests that were served
	Refused   int     // requests that failed with a retryable error
}

// Loop runs clients for the duration d. Each calls act again as soon as the previous call has
// returned. A Retryable error is counted, and its client waits as long as the node requests; any
// other error ends the loop.
func Loop(ctx context.Context, clients int, d time.Duration, act func(ctx context.Context, client, n int) error) (Outcome, error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	took := make([][]time.Duration, clients)
	var refused atomic.Int64
	var wait sync.WaitGroup
	start := time.Now()
	for i := range clients {
		wait.Go(func() {
			for n := 0; ctx.Err() == nil; n++ {
				begun := time.Now()
				left := d - begun.Sub(start)
				if left <= 0 {
					return
				}
				err := act(ctx, i, n)
				if after := RetryAfter(err); after > 0 {
					refused.Add(1)
					_ = Pause(ctx, min(after, left)) // the loop sees that ctx has ended
					continue
				}
				if err != nil {
					cancel(err)
					return
				}
				took[i] = append(took[i], time.Since(begun))
			}
		})
	}
	wait.Wait()
	var all []time.Duration
	for _, ds := range took {
		all = append(all, ds...)
	}
	return Outcome{
		PerSecond: float64(len(all)) / time.Since(start).Seconds(),
		Latency:   Summarise(all), Refused: int(refused.Load()),
	}, context.Cause(ctx)
}
