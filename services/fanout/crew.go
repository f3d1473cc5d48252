package fanout

import (
	"context"
	"sync"
	"sync/atomic"
)

// maxIdle bounds the goroutines of a crew that wait for a task.
const maxIdle = 32

// crew runs each task at once, on a goroutine that has run another if one is idle. Growing the
// stack of a new one takes as long as most tasks.
type crew struct {
	sync.WaitGroup
	tasks chan func()
	idle  atomic.Int32
}

func newCrew() *crew { return &crew{tasks: make(chan func())} }

// run starts a task. A goroutine that it starts waits for others until ctx ends.
func (c *crew) run(ctx context.Context, task func()) {
	select {
	case c.tasks <- task:
	default:
		c.Go(func() {
			for next := task; next != nil; next = c.next(ctx) {
				next()
			}
		})
	}
}

func (c *crew) next(ctx context.Context) func() {
	defer c.idle.Add(-1)
	if c.idle.Add(1) > maxIdle {
		return nil
	}
	select {
	case task := <-c.tasks:
		return task
	case <-ctx.Done():
		return nil
	}
}
