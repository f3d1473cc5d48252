package federation

import (
	"cmp"
	"context"
	"fmt"
	"sync"

	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// chunk is the number of rows that are read or written at once.
const chunk = 500

func (c *scope) write(ctx context.Context, ms ...store.Mutation) error {
	return c.commit(ctx, store.Write{Mutations: ms})
}

// writeSerially is write for rows that are then read from the partition's leader alone.
func (c *scope) writeSerially(ctx context.Context, ms ...store.Mutation) error {
	return c.commit(ctx, store.Write{Mutations: ms, Serial: true})
}

func (c *scope) commit(ctx context.Context, w store.Write) error {
	if _, err := c.rows.Write(ctx, w); err != nil {
		return fmt.Errorf("write %s: %w", schema.KindOf(w.Mutations[0].Key.Family).Name, err)
	}
	return nil
}

// writeAll makes writes in any slots, and returns the first error.
func (c *scope) writeAll(ctx context.Context, writes []store.Write) (err error) {
	if len(writes) == 0 {
		return nil
	}
	var mu sync.Mutex
	c.rows.WriteMany(store.WithRequest(ctx, nil), writes, true, func(_ int, failed error) {
		mu.Lock()
		defer mu.Unlock()
		err = cmp.Or(err, failed)
	})
	if err != nil {
		return fmt.Errorf("write %s: %w", schema.KindOf(writes[0].Mutations[0].Key.Family).Name, err)
	}
	return nil
}

// pages visits all rows of a range, as many at a time as its limit.
func (c *scope) pages(ctx context.Context, r store.Range, visit func([]store.Entry) error) error {
	for {
		page, err := c.rows.Scan(ctx, r)
		if err != nil {
			return fmt.Errorf("read %s: %w", schema.KindOf(r.Family).Name, err)
		}
		if len(page) == 0 {
			return nil
		}
		r.After = page[len(page)-1].Key.Sort
		if err := visit(page); err != nil || len(page) < r.Limit {
			return err
		}
	}
}

// actorIn returns the account that has caused a row under a post, such as a like or a reply.
func actorIn(e store.Entry) string {
	if !schema.KindOf(e.Key.Family).NamesActor() {
		return schema.Other(e.Key)
	}
	cause, _ := schema.DecodeCause(e.Row)
	return cause.By
}

// cached returns a context for reads from caches while all nodes are reachable, and otherwise ctx. Whatever takes access
// away waits for the caches, but they may lack what has just been added.
func (c *scope) cached(ctx context.Context) context.Context {
	if c.cfg.Steady() {
		return consistency.Brief(ctx)
	}
	return ctx
}

// queue adds a job.
func (c *scope) queue(ctx context.Context, j job) error { return c.write(ctx, j.Put()) }
