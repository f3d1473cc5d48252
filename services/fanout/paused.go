package fanout

import (
	"context"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Posts are not written to the home timeline of a reader who is away. Each follow of such a reader is
// paused, and the reverse index row of the pause is next to the author's posts, so a delivery finds
// it without asking another node. DESIGN.md explains why a return loses no post.

// isAway reports whether a reader is marked as away.
func (d *derivation) isAway(reader string) (bool, error) {
	row, err := d.get(schema.HomeState(reader))
	if err != nil {
		return false, err
	}
	home, err := schema.DecodeStoredHome(row)
	return home.Away, err
}

// homeState pauses the follows of a reader who is away, and resumes those of any other.
func (d *derivation) homeState(ctx context.Context, reader string) error {
	away, err := d.isAway(reader)
	if err != nil {
		return err
	}
	if !away {
		return d.each(schema.FamilyPaused, schema.User(reader), func(e store.Entry) error { return d.add(ctx, present(e.Key, false)) })
	}
	return d.pages(schema.FamilyFollowing, schema.User(reader), func(page []store.Entry) error {
		pauses := make([]store.Mutation, len(page))
		for i, e := range page {
			pauses[i] = present(schema.Paused(reader, schema.Other(e.Key)), true)
		}
		return d.addAbsent(ctx, pauses)
	})
}

// paused makes the reverse index row of a pause match it, or removes a pause that arrived after the
// reader's return.
func (d *derivation) paused(ctx context.Context, reader, author string, exists bool) error {
	away, err := d.isAway(reader)
	if err != nil {
		return err
	}
	if exists && !away {
		return d.add(ctx, present(schema.Paused(reader, author), false))
	}
	return d.add(ctx, present(schema.PausedFollower(author, reader), exists))
}

// pausedFollowers returns the followers to whom an author's posts are not delivered.
func (d *derivation) pausedFollowers(author string) (map[string]bool, error) {
	paused := map[string]bool{}
	return paused, d.each(schema.FamilyPausedFollower, schema.User(author), func(e store.Entry) error {
		paused[schema.Other(e.Key)] = true
		return nil
	})
}

// resumed delivers the posts above a reader's floor that were skipped while the follow was paused.
func (d *derivation) resumed(ctx context.Context, author, reader string) error {
	here, err := d.rows.GetMany(d.reads, []store.Key{schema.Follower(author, reader), schema.HighFollower(author)})
	if err != nil || !here[0].Exists() || here[1].Exists() || faulty(skipPausedPosts) {
		return err
	}
	there, err := schema.GetConfirmed(d.reads, d.rows, schema.HomeState(reader), schema.User(reader))
	if err != nil || !there[1].Exists() { // the pause ended with the account
		return err
	}
	home, err := schema.DecodeStoredHome(there[0])
	if err != nil {
		return err
	}
	for after := home.Floor; ; {
		posts, err := d.rows.Scan(d.reads, schema.Of(schema.FamilyAuthorPost, author, after, false, pageRows))
		if err != nil {
			return err
		}
		var entries []store.Mutation
		for _, e := range posts {
			after = schema.Other(e.Key)
			if ok, err := forFollowers(e.Row); err != nil {
				return err
			} else if ok {
				entries = append(entries, present(schema.Home(reader, after), true))
			}
		}
		if err := d.addAbsent(ctx, entries); err != nil || len(posts) < pageRows {
			return err
		}
	}
}

// withoutTrimmed drops the puts of entries that their home timelines no longer store. Posts of any age
// are derived again after a snapshot or a restore, which would otherwise undo the trimming.
func (d *derivation) withoutTrimmed(ms []store.Mutation) ([]store.Mutation, error) {
	isEntry := func(m store.Mutation) bool { return m.Key.Family == schema.FamilyHome && m.Op == store.Put }
	var keys []store.Key
	homes := map[string]schema.StoredHome{}
	for _, m := range ms {
		if !isEntry(m) {
			continue
		}
		reader := schema.First(m.Key)
		if _, listed := homes[reader]; !listed {
			homes[reader], keys = schema.StoredHome{}, append(keys, schema.HomeState(reader))
		}
	}
	rows, err := d.rows.GetMany(d.reads, keys)
	for i := 0; i < len(rows) && err == nil; i++ {
		homes[schema.First(keys[i])], err = schema.DecodeStoredHome(rows[i])
	}
	return slices.DeleteFunc(ms, func(m store.Mutation) bool {
		if !isEntry(m) {
			return false
		}
		home := homes[schema.First(m.Key)]
		return home.Away || schema.Other(m.Key) <= home.Floor
	}), err
}

// forFollowers reports whether the post of an author post row belongs in followers' home timelines.
func forFollowers(listed crdt.Row) (bool, error) {
	audience, err := schema.DecodeAudience(listed)
	return err == nil && audience.Visibility != social.Direct && !schema.IsGone(listed), err
}
