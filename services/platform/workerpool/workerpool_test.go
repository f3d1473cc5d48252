package workerpool

import (
	"context"
	"sync/atomic"
	"testing"
	"testing/synctest"
)

func TestNoTaskWaitsForAnotherAndFewGoroutinesStayUntilTheEnd(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const tasks = 3 * maxIdle
		ctx, cancel := context.WithCancel(t.Context())
		c, begun, end := New(), new(atomic.Int32), make(chan struct{})
		for round := range int32(2) {
			for range tasks {
				c.Run(ctx, func() { begun.Add(1); <-end })
			}
			synctest.Wait()
			if begun.Load() != (round+1)*tasks || c.idle.Load() != 0 {
				t.Errorf("round %d: %d have begun, %d goroutines are idle", round, begun.Load(), c.idle.Load())
			}
			for range tasks {
				end <- struct{}{}
				synctest.Wait()
			}
			if idle := c.idle.Load(); idle != maxIdle {
				t.Errorf("round %d: %d goroutines stay", round, idle)
			}
		}
		cancel()
		c.Wait()
	})
}
