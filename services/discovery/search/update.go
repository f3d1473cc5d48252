package search

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"strconv"
	"time"

	"grapevine/crdt"
	"grapevine/services/discovery/search/text"
	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// handleChanges indexes the next changes of the log.
func (x *Indexer) handleChanges(ctx context.Context, changes []store.Change) error {
	now := make([]store.Key, 0, len(changes))
	for _, c := range changes {
		if !x.isIndexed(c.Partition) {
			continue // it is indexed as a whole once this node serves it
		}
		for _, k := range c.Keys {
			switch {
			case k.Family != schema.FamilyPost && k.Family != schema.FamilyUser && k.Family != schema.FamilyReach:
			case x.cfg.Serves(c.Partition):
				now = append(now, k)
			default:
				x.hold(c, k)
			}
		}
	}
	slices.SortFunc(now, func(a, b store.Key) int { return cmp.Compare(a.Sort, b.Sort) }) // the index is fastest with ascending ids
	if err := x.index(ctx, slices.Compact(now)); err != nil {
		return err
	}
	x.taken.Store(changes[len(changes)-1].Seq)
	return nil
}

// hold postpones the indexing of a row: this node may have a newer version than the
// owners that a read would go to now.
func (x *Indexer) hold(c store.Change, k store.Key) {
	h := x.held[c.Partition]
	if h == nil {
		h = &heldKeys{first: c.Seq, keys: map[store.Key]bool{}}
		x.held[c.Partition] = h
	}
	if !h.keys[k] {
		h.keys[k] = true
		x.waits.Add(1)
	}
}

// index updates the index from the current rows.
func (x *Indexer) index(ctx context.Context, keys []store.Key) error {
	for chunk := range slices.Chunk(keys, applyChunk) {
		rows, err := x.cfg.Rows.GetMany(ctx, chunk)
		if err != nil {
			return err
		}
		entries := make([]store.Entry, 0, len(chunk))
		for i, k := range chunk {
			if k.Family != schema.FamilyReach {
				entries = append(entries, store.Entry{Key: k, Row: rows[i]})
			} else if err := lookup.VisitAffectedPosts(ctx, x.cfg.Rows, k, x.index); err != nil {
				return err
			}
		}
		if err := x.apply(ctx, entries, nil); err != nil {
			return err
		}
	}
	return nil
}

// apply updates the index from rows of accounts and posts, and stores notes with them. Direct
// posts, reposts and the data of accounts that must not be found are not indexed.
func (x *Indexer) apply(ctx context.Context, entries []store.Entry, notes map[string][]byte) error {
	x.analyzer.Reset()
	b, posts := text.Batch{Notes: notes, Put: x.documentBuf[:0]}, x.postBuf[:0]
	for _, e := range entries {
		var err error
		switch {
		case !e.Row.Exists():
		case e.Key.Family == schema.FamilyUser:
			var u social.User
			if u, err = schema.DecodeUser(e.Key.Sort, e.Row); err == nil && searchable(u) {
				b.Put = append(b.Put, text.User{ID: u.ID, Name: u.Name(), DisplayName: u.DisplayName, Partition: x.partitionOf(u.ID)}.Document())
				continue
			}
		default:
			var p social.Post
			if p, err = schema.DecodePost(e.Key.Sort, e.Row); err == nil && p.Visibility != social.Direct && p.Visibility != social.Unlisted && p.RepostOf == "" {
				posts = append(posts, p)
				continue
			}
		}
		if err != nil {
			x.cfg.Logger.Error("a row cannot be indexed", "key", e.Key, "error", err)
		}
		b.Remove = append(b.Remove, e.Key.Sort)
	}
	authors, err := lookup.Authors(ctx, x.cfg.Rows, posts)
	if err != nil {
		return err
	}
	for i := range posts {
		x.addPost(&b, &posts[i], *authors[posts[i].Author])
	}
	x.documentBuf, x.postBuf = b.Put, posts
	return x.cfg.Engine.Apply(b)
}

// searchable reports whether an account may appear in search results.
func searchable(u social.User) bool { return u.Standing == "" && !u.Unsearchable }

// addPost adds a post to a batch, indexed for the users who may find it.
func (x *Indexer) addPost(b *text.Batch, p *social.Post, author crdt.Row) {
	standing := schema.StandingOf(author)
	if standing.Hidden() || schema.IsSet(author, schema.FieldUnsearchable) {
		b.Remove = append(b.Remove, p.ID)
		return
	}
	for i, tag := range p.Tags {
		p.Tags[i] = cmp.Or(social.FoldTag(tag), tag) // an earlier build folded fewer characters
	}
	// The author still finds an unindexed post. Posts.Select hides it from followers.
	limited := standing == social.Silenced || schema.IsSet(author, schema.FieldUnindexed)
	b.Put = append(b.Put, x.analyzer.Post(text.Post{
		ID: p.ID, Author: p.Author, Text: p.Text, More: p.OtherTexts(), Tags: p.Tags,
		Public: p.Visibility == social.Public && !limited, LocalOnly: p.LocalOnly, Partition: x.partitionOf(p.ID),
	}))
}

func (x *Indexer) partitionOf(id string) uint16 {
	slot, _ := social.SlotOf(id)
	return uint16(x.cfg.PartitionOf(store.Slot(slot)))
}

// maintain makes the set of indexed partitions match those that this node serves, and records the
// index's position.
func (x *Indexer) maintain(ctx context.Context) error {
	began := time.Now()
	for i := range x.cfg.Partitions() {
		if time.Since(began) > maxStall && x.cfg.Log.Last() > x.log.After() {
			break // the next call goes on
		}
		p := store.Partition(i)
		var err error
		switch h := x.held[p]; {
		case ctx.Err() != nil || x.broken.Load():
			return ctx.Err()
		case x.cfg.Serves(p) && !x.isIndexed(p):
			err = x.build(ctx, p)
		case x.isIndexed(p) && (!x.cfg.Owns(p) || h != nil && x.waits.Load() > maxHeld):
			err = x.drop(p)
		case h != nil && x.cfg.Serves(p):
			if err = x.index(ctx, slices.Collect(maps.Keys(h.keys))); err == nil {
				x.release(p)
			}
		}
		if err != nil {
			return err
		}
	}
	return x.checkpoint()
}

func (x *Indexer) release(p store.Partition) {
	if h := x.held[p]; h != nil {
		x.waits.Add(-int64(len(h.keys)))
		delete(x.held, p)
	}
}

func partNote(p store.Partition) string { return notePart + strconv.Itoa(int(p)) }

// build indexes a partition from its rows. Changes made meanwhile are still unread in the
// log.
func (x *Indexer) build(ctx context.Context, p store.Partition) error {
	if err := x.sweep(p); err != nil {
		return err
	}
	began := time.Now()
	step := func(entries []store.Entry, notes map[string][]byte) error {
		err := x.apply(ctx, entries, notes)
		x.cfg.Pace(ctx, p, time.Since(began))
		began = time.Now()
		return err
	}
	var entries []store.Entry
	err := x.cfg.Scan(ctx, p, func(e store.Entry) error {
		if e.Key.Family != schema.FamilyPost && e.Key.Family != schema.FamilyUser {
			return ctx.Err()
		}
		if entries = append(entries, e); len(entries) < applyChunk {
			return nil
		}
		full := entries
		entries = nil
		return step(full, nil)
	})
	if errors.Is(err, store.ErrUnavailable) {
		return nil // this node no longer serves it
	}
	if err != nil {
		return err
	}
	if err := step(entries, map[string][]byte{partNote(p): {1}}); err != nil {
		return err
	}
	x.setIndexed(p, true)
	return nil
}

// drop removes a partition that this node no longer owns, or that must be indexed again.
func (x *Indexer) drop(p store.Partition) error {
	x.setIndexed(p, false)
	x.release(p)
	if err := x.cfg.Engine.Apply(text.Batch{Notes: map[string][]byte{partNote(p): {0}}}); err != nil {
		return err
	}
	return x.sweep(p)
}

// sweep removes the documents of a partition.
func (x *Indexer) sweep(p store.Partition) error {
	for {
		var ids []string
		err := x.cfg.Engine.View(func(s text.Snapshot) error {
			ids = text.PartitionIDs(s, uint16(p), applyChunk)
			return nil
		})
		if err != nil || len(ids) == 0 {
			return err
		}
		if err := x.cfg.Engine.Apply(text.Batch{Remove: ids}); err != nil {
			return err
		}
	}
}
