package badgerdb

import (
	"context"
	"errors"
	"slices"
	"sync"

	"golang.org/x/sync/semaphore"

	"grapevine/store"
)

// maxWaiting is the maximum total size of queued batches, in bytes.
const maxWaiting = 8 << 20

// committer groups the batches of concurrent writers. While one group is being synced the
// next one collects, so groups grow with the load and a single writer does not wait for
// others.
type committer struct {
	// apply makes a group durable, or returns an error that applies to the whole group.
	apply func(group []*store.Batch) error
	room  *semaphore.Weighted // the unused part of maxWaiting

	mu      sync.Mutex
	changed sync.Cond  // there may be something for run to do
	waiting []*request // in order of arrival
	busy    bool       // apply is running
	closed  bool

	ended chan struct{} // closed when run has returned
}

// request is a writer's queued batch.
type request struct {
	batch *store.Batch
	done  chan error // receives the result
}

// startCommitter returns a committer whose goroutine runs until close.
func startCommitter(apply func([]*store.Batch) error) *committer {
	c := &committer{
		apply: apply,
		room:  semaphore.NewWeighted(maxWaiting),
		ended: make(chan struct{}),
	}
	c.changed.L = &c.mu
	go c.run()
	return c
}

// commit waits until b is durable. An error of ctx means that b was not applied.
func (c *committer) commit(ctx context.Context, b *store.Batch) error {
	if err := ctx.Err(); err != nil {
		return err
	}
	size := int64(b.Size())
	if err := c.room.Acquire(ctx, size); err != nil {
		return err
	}
	defer c.room.Release(size)
	if c.claim() { // a hand-off to the committer and back costs a large fraction of a sync
		defer c.release()
		return c.apply([]*store.Batch{b})
	}
	r := &request{batch: b, done: make(chan error, 1)}
	if err := c.enqueue(r); err != nil {
		return err
	}
	select {
	case err := <-r.done:
		return err
	case <-ctx.Done():
		if c.withdraw(r) {
			return ctx.Err()
		}
		return <-r.done
	}
}

// claim lets the caller apply a batch itself if no other writer is active or queued.
func (c *committer) claim() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.busy || c.closed || len(c.waiting) > 0 {
		return false
	}
	c.busy = true
	return true
}

func (c *committer) release() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.busy = false; c.closed || len(c.waiting) > 0 {
		c.changed.Signal()
	}
}

func (c *committer) enqueue(r *request) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return store.ErrEngineClosed
	}
	c.waiting = append(c.waiting, r)
	c.changed.Signal()
	return nil
}

// withdraw removes r from the queue and reports whether it was still there.
func (c *committer) withdraw(r *request) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	i := slices.Index(c.waiting, r)
	if i < 0 {
		return false
	}
	c.waiting = slices.Delete(c.waiting, i, i+1)
	return true
}

func (c *committer) run() {
	defer close(c.ended)
	for group := c.take(); len(group) > 0; group = c.take() {
		batches := make([]*store.Batch, len(group))
		for i, r := range group {
			batches[i] = r.batch
		}
		err := c.apply(batches)
		for _, r := range group {
			if errors.Is(err, store.ErrNoSpace) && r.batch.Essential && len(group) > 1 {
				r.done <- c.apply([]*store.Batch{r.batch})
			} else {
				r.done <- err
			}
		}
		c.release()
	}
}

// take waits for requests and removes them from the head of the queue, up to maxGroup
// bytes in total. It returns none once the committer is closed and the queue is empty.
func (c *committer) take() []*request {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.busy || len(c.waiting) == 0 && !c.closed {
		c.changed.Wait()
	}
	c.busy = true
	n, size := 0, 0
	for n < len(c.waiting) {
		size += c.waiting[n].batch.Size()
		if n > 0 && size > maxGroup {
			break
		}
		n++
	}
	group := c.waiting[:n:n]
	c.waiting = c.waiting[n:]
	return group
}

// close refuses further batches and returns when all queued ones are done.
func (c *committer) close() {
	c.mu.Lock()
	c.closed = true
	c.changed.Signal()
	c.mu.Unlock()
	<-c.ended
}
