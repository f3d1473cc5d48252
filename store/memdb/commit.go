package memdb

import (
	"context"
	"fmt"
	"slices"
	"time"

	"grapevine/store"
)

// The maximum sizes of a batch, and of a group of several, in bytes. They equal those of store/badgerdb.
const maxBatch, maxGroup = 8 << 20, 768 << 10

// request is a writer's queued batch.
type request struct {
	batch *store.Batch
	lead  chan *group // receives the group to sync, if this request is its first
	done  chan error  // receives the result
}

// group is the batches of one sync: all become durable, or none.
type group struct {
	requests []*request
	takes    time.Duration
}

// Commit implements store.Engine. It returns when the sync that includes the batch has
// ended. The first writer of a group waits for the disk on behalf of the others, while
// the next group collects.
func (db *DB) Commit(ctx context.Context, b *store.Batch) error {
	if b.Size() > maxBatch {
		return fmt.Errorf("memdb: batch of %d bytes: %w", b.Size(), store.ErrBatchTooLarge)
	}
	if err := ctx.Err(); err != nil {
		return err
	}
	r := &request{batch: b, lead: make(chan *group, 1), done: make(chan error, 1)}
	if err := db.enqueue(r); err != nil {
		return err
	}
	return db.await(ctx, r)
}

func (db *DB) enqueue(r *request) error {
	db.mu.Lock()
	defer db.mu.Unlock()
	if db.closing || db.current.Load() == nil {
		return store.ErrEngineClosed
	}
	if db.disk.low && !r.batch.Essential {
		return store.ErrNoSpace
	}
	db.waiting = append(db.waiting, r)
	if db.syncing == nil {
		db.next()
	}
	return nil
}

func (db *DB) await(ctx context.Context, r *request) error {
	select {
	case g := <-r.lead:
		db.sync(g)
		return <-r.done
	case err := <-r.done:
		return err
	case <-ctx.Done():
		if db.withdraw(r) {
			return ctx.Err()
		}
		return db.await(context.WithoutCancel(ctx), r)
	}
}

// withdraw removes r from the queue and reports whether it was still there.
func (db *DB) withdraw(r *request) bool {
	db.mu.Lock()
	defer db.mu.Unlock()
	i := slices.Index(db.waiting, r)
	if i < 0 {
		return false
	}
	db.waiting = slices.Delete(db.waiting, i, i+1)
	return true
}

// next starts the sync of the waiting requests, and completes groups whose sync takes no
// time. The caller holds db.mu.
func (db *DB) next() {
	db.syncing = nil
	for len(db.waiting) > 0 {
		g := db.gather()
		switch {
		case db.disk.full:
			g.finish(store.ErrNoSpace)
		case g.takes == 0:
			db.persist(g)
		default:
			db.syncing = g
			g.requests[0].lead <- g // does not block: the channel has capacity 1
			return
		}
	}
	if db.closing {
		db.stop()
	}
}

// gather removes requests from the head of the queue, up to maxGroup bytes in total. The
// caller holds db.mu.
func (db *DB) gather() *group {
	n, size := 0, 0
	for n < len(db.waiting) {
		size += db.waiting[n].batch.Size()
		if n > 0 && size > maxGroup {
			break
		}
		n++
	}
	g := &group{requests: db.waiting[:n:n], takes: db.disk.syncTime + db.disk.slow}
	db.waiting = db.waiting[n:]
	return g
}

// sync waits for the disk and then persists the group, unless a crash has already decided its
// result.
func (db *DB) sync(g *group) {
	timer := time.NewTimer(g.takes)
	defer timer.Stop()
	select {
	case <-timer.C:
	case <-db.down:
	}
	db.mu.Lock()
	defer db.mu.Unlock()
	if db.syncing == g {
		db.persist(g)
		db.next()
	}
}

// persist makes a group durable and visible. The caller holds db.mu.
func (db *DB) persist(g *group) {
	s := db.disk.newest().with(g)
	db.disk.push(s)
	db.current.Store(s)
	db.commits += uint64(len(g.requests))
	db.syncs++
	g.finish(nil)
}

// finish sends the result to all writers of a group.
func (g *group) finish(err error) {
	for _, r := range g.requests {
		r.done <- err // does not block: the channel has capacity 1
	}
}
