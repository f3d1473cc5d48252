package rules

// The previous release reads stored home timelines. This file writes them while one of its nodes is in the
// cluster, and can go when no upgrade starts from it any longer. It removes nothing: that release's pages
// omit deleted posts and unfollowed authors.

import (
	"context"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// storeHomes writes the home timeline entries that follow from a row.
func (d *derivation) storeHomes(ctx context.Context, k store.Key, row crdt.Row) error {
	if !d.upgrading() {
		return nil
	}
	owner, other, _ := schema.Split(k)
	switch {
	case k.Family == schema.FamilyAuthorPost && !d.copied:
		return d.storePost(ctx, owner, other, row)
	case k.Family == schema.FamilyFollower && row.Exists() && !d.copied, k.Family == schema.FamilyPausedFollower && !row.Exists():
		return d.storeFollow(ctx, owner, other)
	case k.Family == schema.FamilyHomeState && !schema.IsAway(row): // a reader has returned, and must get posts again
		return d.each(schema.FamilyPaused, schema.User(owner), func(e store.Entry) error { return d.add(ctx, present(e.Key, false)) })
	}
	return nil
}

// storePost adds a post to its readers' home timelines, unless they merge its author's posts.
func (d *derivation) storePost(ctx context.Context, author, id string, listed crdt.Row) error {
	if !listed.Exists() || schema.IsGone(listed) {
		return nil
	}
	if !social.IsRemote(author) {
		if err := d.addAbsent(ctx, []store.Mutation{present(schema.Home(author, id), true)}); err != nil {
			return err
		}
	}
	put := func(readers []string) (err error) {
		for i := 0; i < len(readers) && err == nil; i++ {
			if readers[i] != author && !social.IsRemote(readers[i]) {
				err = d.add(ctx, present(schema.Home(readers[i], id), true))
			}
		}
		return err
	}
	audience, err := schema.DecodeAudience(listed)
	if err != nil {
		return err
	}
	if audience.Visibility == social.Direct {
		return put(audience.Mentions)
	}
	if merged, err := d.get(schema.HighFollower(author)); err != nil || merged.Exists() {
		return err
	}
	return d.pages(schema.FamilyFollower, schema.User(author), func(page []store.Entry) error { return put(schema.Others(page)) })
}

// storeFollow adds an author's newest posts to a follower's home timeline, or makes it merge them.
func (d *derivation) storeFollow(ctx context.Context, author, follower string) error {
	if social.IsRemote(follower) {
		return nil
	}
	merged, err := d.get(schema.HighFollower(author))
	if err != nil {
		return err
	}
	if merged.Exists() {
		return d.add(ctx, present(schema.Merged(follower, author), true))
	}
	newest, err := d.rows.Scan(d.reads, schema.Of(schema.FamilyAuthorPost, author, "", true, recentPosts))
	for i := 0; i < len(newest) && err == nil; i++ {
		if schema.ReadersOf(newest[i]).Include(follower) {
			err = d.add(ctx, present(schema.Home(follower, schema.Other(newest[i].Key)), true))
		}
	}
	return err
}
