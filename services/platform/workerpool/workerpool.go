// Package workerpool runs short tasks on goroutines that have run others. Growing the stack of a new one
// takes as long as most tasks.
package workerpool

import (
	"context"
	"sync"
	"sync/atomic"
)

// maxIdle bounds the goroutines of a crew that wait for a task.
const maxIdle = 32

// Crew runs each task at once. Wait returns when all tasks, and the contexts given to Run, have ended.
type Crew struct {
	sync.WaitGroup
	tasks chan func()
	idle  atomic.Int32
}

// New returns a crew without goroutines.
func New() *Crew { return &Crew{tasks: make(chan func())} }

// Run starts a task. A goroutine that it starts waits for others until ctx ends.
func (c *Crew) Run(ctx context.Context, task func()) {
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

func (c *Crew) next(ctx context.Context) func() {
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
