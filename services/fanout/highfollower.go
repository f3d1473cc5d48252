package fanout

import (
	"context"
	"errors"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// An author with more than Config.PushLimit followers becomes a high-follower author. First every
// follower gets a merged row, which makes homes include the author's posts when they are read.
// Then the author is marked, and later posts are no longer written to homes. DESIGN.md
// explains why no post is lost in between.

// errTooMany stops a delivery at the push limit.
var errTooMany = errors.New("too many followers to fan out posts")

// deliver adds a post to its readers' home timelines, or removes it if entry is false. listed is
// its author post row.
func (d *derivation) deliver(ctx context.Context, author, id string, listed crdt.Row, a schema.Audience, entry bool) error {
	if a.Visibility == social.Direct {
		return d.deliverDirect(ctx, author, id, listed, a.Mentions, entry)
	}
	r, err := d.readership(author)
	if err != nil {
		return err
	}
	if r.subscribers {
		if err := d.tellSubscribers(ctx, author, id, listed, entry); err != nil {
			return err
		}
	}
	if r.highFollower != 0 && (entry || social.TimeOf(id).After(r.highFollower.Time())) {
		return nil // merged when homes are read, and never pushed
	}
	if made, _ := listed.First(); entry && made.Time < r.restored {
		return d.redeliver(ctx, author, id, made.Time)
	}
	if r.many {
		if r.paused, err = d.pausedFollowers(author); err != nil {
			return err
		}
	}
	readers := 0
	visit := func(follower string) error {
		if readers++; entry && readers > d.pushLimit {
			return errTooMany
		}
		if r.paused[follower] {
			return nil
		}
		return d.add(ctx, present(schema.Home(follower, id), entry))
	}
	if r.many {
		err = d.eachFollower(author, visit)
	}
	d.gathered = slices.Grow(d.gathered, len(r.followers))
	for i := 0; i < len(r.followers) && err == nil; i++ {
		err = visit(r.followers[i])
	}
	if errors.Is(err, errTooMany) {
		return d.markHighFollower(ctx, author)
	}
	return err
}

// deliverDirect adds a direct post to its recipients' home timelines and conversations, or removes
// it if entry is false. The author's own entries are written with the post, but a build with rules
// version 1 writes no conversation entry.
func (d *derivation) deliverDirect(ctx context.Context, author, id string, listed crdt.Row, readers []string, entry bool) error {
	for _, reader := range readers {
		if reader == author || social.IsRemote(reader) {
			continue
		}
		ms := []store.Mutation{present(schema.Home(reader, id), entry), present(schema.Direct(reader, id), false)}
		if entry {
			var err error
			if ms[1], err = d.newDirect(reader, id, author, readers, listed); err != nil {
				return err
			}
		}
		if err := d.add(ctx, ms...); err != nil {
			return err
		}
	}
	switch {
	case len(readers) == 0 || social.IsRemote(author):
		return nil
	case entry:
		return d.addAbsent(ctx, []store.Mutation{schema.NewDirect(author, id, author, readers)})
	}
	return d.add(ctx, present(schema.Direct(author, id), false))
}

// highFollower returns the row that marks an author as high-follower, or an empty row.
func (d *derivation) highFollower(author string) (crdt.Row, error) {
	row, err := d.rows.Get(d.reads, schema.HighFollower(author))
	if errors.Is(err, store.ErrNotFound) {
		return crdt.Row{}, nil
	}
	return row, err
}

// markHighFollower makes an author a high-follower author. It writes the merged rows of all followers, and sets the
// mark once these are acknowledged.
func (d *derivation) markHighFollower(ctx context.Context, author string) error {
	err := d.eachFollower(author, func(follower string) error { return d.add(ctx, present(schema.Merged(follower, author), true)) })
	if err == nil {
		err = d.flush(ctx)
	}
	if err != nil {
		return err
	}
	return d.add(ctx, present(schema.HighFollower(author), true))
}

// markedHighFollower adds any missing merged rows for the followers of a high-follower author,
// since the node that set the mark may not have known all followers. If the author's account is
// deleted, it removes the mark.
func (d *derivation) markedHighFollower(ctx context.Context, author string, exists bool) error {
	if !exists {
		return nil
	}
	gone, err := d.gone(schema.User(author))
	if err != nil {
		return err
	}
	if gone {
		return d.add(ctx, present(schema.HighFollower(author), false))
	}
	return d.followerPages(author, func(followers []store.Entry) error {
		ms := make([]store.Mutation, len(followers))
		for i, e := range followers {
			ms[i] = present(schema.Merged(schema.Other(e.Key), author), true)
		}
		ms, err := d.needed(ms)
		if err != nil {
			return err
		}
		return d.add(ctx, ms...)
	})
}

// merged makes a merged row match the reader's own rows: it exists while the reader
// follows a high-follower author. It removes a row that arrived after the follow had ended, and
// restores one that was removed with an earlier follow.
func (d *derivation) merged(ctx context.Context, reader, author string, exists bool) error {
	following := schema.Following(reader, author)
	if exists {
		if gone, err := d.gone(following); err != nil || !gone {
			return err
		}
		return d.add(ctx, present(schema.Merged(reader, author), false))
	}
	_, err := d.rows.Get(d.reads, following)
	if errors.Is(err, store.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	highFollower, err := d.highFollower(author)
	if err != nil || !highFollower.Exists() {
		return err
	}
	return d.add(ctx, present(schema.Merged(reader, author), true))
}

// unmerge removes the merged row of a reader who no longer follows the author. If the row arrives
// later, the merged method removes it.
func (d *derivation) unmerge(ctx context.Context, reader, author string, follows bool) error {
	if follows {
		return nil
	}
	_, err := d.rows.Get(d.reads, schema.Merged(reader, author))
	if errors.Is(err, store.ErrNotFound) {
		return nil
	}
	if err != nil {
		return err
	}
	return d.add(ctx, present(schema.Merged(reader, author), false))
}

// fillHome adds an author's newest posts to a new follower's home timeline, or removes all of them
// after an unfollow. It is derived from the follower row, which is in the same slot as the posts
// and the high-follower mark, so whichever arrives last sees the others.
//
// If the work may be a retry, home entries older than the follow are written again. They belong to
// an earlier follow, whose unfollow may still remove them.
func (d *derivation) fillHome(ctx context.Context, author, follower string, follow crdt.Row) error {
	visit := func(e store.Entry) error {
		if ok, err := forFollowers(e.Row); !ok {
			return err
		}
		entry := schema.Home(follower, schema.Other(e.Key))
		if d.again || d.copied {
			d.since[entry] = follow.Time()
		}
		return d.add(ctx, present(entry, true))
	}
	if !follow.Exists() {
		return d.clearHome(ctx, author, follower)
	}
	highFollower, err := d.highFollower(author)
	if err != nil {
		return err
	}
	if highFollower.Exists() {
		return d.add(ctx, present(schema.Merged(follower, author), true))
	}
	newest, err := d.rows.Scan(d.reads, schema.Of(schema.FamilyAuthorPost, author, "", true, d.backfill))
	if err != nil {
		return err
	}
	since, err := d.restoredFollow(follower, author)
	if err != nil {
		return err
	}
	for _, e := range newest {
		if made, _ := e.Row.First(); made.Time < since {
			continue
		}
		if err := visit(e); err != nil {
			return err
		}
	}
	return nil
}

// clearHome removes the posts of an author from the home of a former follower. It reads the
// entries before a majority confirms that the follow has ended, and removes only what it
// read, so entries of a new follow made meanwhile stay.
func (d *derivation) clearHome(ctx context.Context, author, follower string) error {
	for after := ""; ; {
		posts, err := d.rows.Scan(d.reads, schema.Of(schema.FamilyAuthorPost, author, after, false, pageRows))
		if err != nil || len(posts) == 0 {
			return err
		}
		var keys []store.Key
		for _, e := range posts {
			audience, err := schema.DecodeAudience(e.Row)
			if err != nil {
				return err
			}
			if audience.Visibility != social.Direct {
				keys = append(keys, schema.Home(follower, schema.Other(e.Key)))
			}
		}
		entries, err := d.rows.GetMany(d.reads, keys)
		if err != nil {
			return err
		}
		if gone, err := d.gone(schema.Following(follower, author)); err != nil || !gone {
			return err
		}
		for i, row := range entries {
			if row.Exists() {
				m := present(keys[i], false)
				m.Ends = dots(row.Births)
				if err := d.add(ctx, m); err != nil {
					return err
				}
			}
		}
		if len(posts) < pageRows {
			return nil
		}
		after = schema.Other(posts[len(posts)-1].Key)
	}
}
