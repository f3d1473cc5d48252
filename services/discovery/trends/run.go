package trends

import (
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"grapevine/services/platform/logtail"
	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

const (
	readChunk  = 1000                   // changes, or posts, read at once
	pause      = 100 * time.Millisecond // lets changes accumulate
	idleFactor = 2                      // ratio of pause time to work time, so the counts lag under load
)

// Run counts until ctx ends. Posts changed before the cursor are read with their
// partitions.
func (c *Counter) Run(ctx context.Context) {
	logtail.New(logtail.Config{
		Log: c.cfg.Log, Consumer: consumer, Name: "trend counting", Logger: c.cfg.Logger, Outcome: c.cfg.Outcome,
		Chunk: readChunk, Take: c.handleChanges, Periodic: c.maintain, Gather: pause, Idle: idleFactor,
	}).Run(ctx)
}

// handleChanges counts the next changes of the log.
func (c *Counter) handleChanges(ctx context.Context, changes []store.Change) error {
	changed := make([]store.Key, 0, len(changes))
	for _, change := range changes {
		for _, k := range change.Keys {
			switch {
			case k.Family == schema.FamilyLike || k.Family == schema.FamilyRepost || k.Family == schema.FamilyDiscounted:
				c.touch(change.Partition, schema.First(k))
			case k.Family != schema.FamilyPost && k.Family != schema.FamilyReach:
			case k.Family == schema.FamilyReach && c.cfg.Serves(change.Partition):
				if err := lookup.VisitAffectedPosts(ctx, c.cfg.Rows, k, c.refresh); err != nil {
					return err
				}
			case c.cfg.Serves(change.Partition):
				changed = append(changed, k)
			default:
				// This node may have a newer post than the owners that a read would go to. The
				// partition is reread when it is served again.
				c.drop(change.Partition)
			}
		}
	}
	return c.refresh(ctx, changed)
}

// touch notes that the likes or reposts of a post have changed.
func (c *Counter) touch(id store.Partition, post string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if p := c.parts[id]; p != nil {
		p.touch(post)
	}
}

// refresh counts posts in their current state.
func (c *Counter) refresh(ctx context.Context, keys []store.Key) error {
	for chunk := range slices.Chunk(keys, readChunk) {
		rows, err := c.cfg.Rows.GetMany(ctx, chunk)
		if err != nil {
			return err
		}
		var entries []store.Entry
		for i, k := range chunk {
			if mayCount(rows[i]) {
				entries = append(entries, store.Entry{Key: k, Row: rows[i]})
			}
		}
		uses, err := c.read(ctx, entries)
		if err != nil {
			return err
		}
		c.mu.Lock()
		for _, k := range chunk {
			c.set(k, uses)
		}
		c.mu.Unlock()
	}
	return nil
}

func (c *Counter) drop(id store.Partition) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if p := c.parts[id]; p != nil {
		c.size -= len(p.uses)
		delete(c.parts, id)
	}
}

// maintain starts to count partitions that this node has begun to serve, drops those that it no
// longer serves, and drops old posts.
func (c *Counter) maintain(ctx context.Context) error {
	var wanted []store.Partition
	for i := range c.cfg.Partitions() {
		id := store.Partition(i)
		c.mu.Lock()
		has := c.parts[id] != nil
		c.mu.Unlock()
		switch serves := c.cfg.Serves(id); {
		case serves && !has:
			wanted = append(wanted, id)
		case has && !serves:
			c.drop(id)
		}
	}
	c.prune()
	if len(wanted) == 0 {
		return nil
	}
	err := c.build(ctx, wanted)
	c.prune()
	if errors.Is(err, store.ErrUnavailable) {
		return nil // one of them is not served here any more
	}
	return err
}

// build reads the posts of partitions, newest first, back to the beginning of the
// baseline or until there are too many. Changes made meanwhile come later in the log.
func (c *Counter) build(ctx context.Context, wanted []store.Partition) error {
	fresh := map[store.Partition]*part{}
	for _, id := range wanted {
		fresh[id] = newPart()
	}
	read, size, err := c.readBack(ctx, wanted, fresh)
	if err != nil {
		return err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	maps.Copy(c.parts, fresh)
	c.size += size
	c.from = max(c.from, read)
	return nil
}

// readBack fills parts, and returns the first hour for which they have all posts.
func (c *Counter) readBack(ctx context.Context, wanted []store.Partition, into map[store.Partition]*part) (from int64, size int, err error) {
	from = hour(c.cfg.Now()) - allHours + 1
	for before := ""; ctx.Err() == nil; {
		entries, err := c.cfg.Posts(wanted, before, readChunk)
		if err != nil {
			return 0, 0, err
		}
		uses, err := c.read(ctx, entries)
		if err != nil {
			return 0, 0, err
		}
		for _, e := range entries {
			// Their likes are unknown, so the newest posts are candidates.
			if p := into[c.cfg.PartitionOf(e.Key.Slot)]; len(p.candidates) < maxCandidates && schema.Public(e.Key.Family, e.Row) {
				p.touch(e.Key.Sort)
			}
			switch use, counts := uses[e.Key.Sort]; {
			case !counts:
			case use.hour < from:
				return from, size, nil
			default:
				size += into[c.cfg.PartitionOf(e.Key.Slot)].put(e.Key.Sort, use)
			}
		}
		if len(entries) < readChunk {
			return from, size, nil
		}
		before = entries[len(entries)-1].Key.Sort
		if oldest := hour(timeOf(before)); oldest < from || size > c.cfg.MaxPosts {
			return max(from, oldest), size, nil
		}
	}
	return 0, 0, ctx.Err()
}
