package fanout

import (
	"context"

	"grapevine/crdt/hlc"
	"grapevine/services/platform/cache"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// readership describes which home timelines receive an author's posts.
type readership struct {
	highFollower hlc.Timestamp // when the author became high-follower; 0 if never
	restored     hlc.Timestamp // when a backup was restored into the author's slot; 0 if never
	followers    []string      // empty if many is set
	many         bool          // followers must be scanned: the author is high-follower, or they fill a page
}

// readershipBytes is the maximum size of the readership cache.
const readershipBytes = 4 << 20

// readerships caches each author's readership. The store invalidates an entry before it logs the
// change, so a lane sees everything here that it would see in the rows.
type readerships struct {
	rows    store.Rows
	current func(context.Context, store.Slot) bool
	cache   *cache.Cache[readership]
}

func newReaderships(cfg Config) *readerships {
	c, err := cache.New(readershipBytes, func(_ string, r readership) uint32 { return uint32(192 + 80*len(r.followers)) })
	if err != nil {
		panic(err) // the bound is in range
	}
	return &readerships{cfg.Rows, cfg.Current, c}
}

func (rs *readerships) of(ctx context.Context, author string) (readership, error) {
	slot := schema.User(author).Slot
	if !rs.current(ctx, slot) {
		return rs.read(ctx, author)
	}
	if r, ok := rs.cache.Get(author); ok {
		return r, nil
	}
	drops := rs.cache.Drops(author)
	r, err := rs.read(ctx, author)
	if err == nil && rs.current(ctx, slot) {
		rs.cache.Put(author, r, drops)
	}
	return r, err
}

func (rs *readerships) read(ctx context.Context, author string) (readership, error) {
	marks, err := rs.rows.GetMany(ctx, []store.Key{schema.HighFollower(author), schema.Restored(schema.User(author).Slot)})
	if err != nil {
		return readership{}, err
	}
	if first, ok := marks[0].First(); ok {
		return readership{highFollower: first.Time, many: true}, nil
	}
	page, err := rs.rows.Scan(ctx, schema.Of(schema.FamilyFollower, author, "", false, pageRows))
	if len(page) == pageRows {
		return readership{restored: marks[1].Time(), many: true}, err
	}
	return readership{restored: marks[1].Time(), followers: schema.Others(page)}, err
}

// Invalidate is a store.Invalidator.
func (w *Worker) Invalidate(keys []store.Key) {
	for _, k := range keys {
		if k.Family == schema.FamilyFollower || k.Family == schema.FamilyHighFollower {
			w.readerships.cache.Drop(schema.First(k))
		}
	}
}

// Caches returns the worker's caches by their names in the metrics.
func (w *Worker) Caches() map[string]cache.Measured {
	return map[string]cache.Measured{"followers": w.readerships.cache}
}
