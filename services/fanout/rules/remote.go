package rules

import (
	"context"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Any node may store an account or a post of another server. These rules undo what one side of a split
// stored while the other deleted it.

// alias writes the reverse index row of an alias, and removes the posts that it has made obsolete.
func (d *derivation) alias(ctx context.Context, k store.Key, row crdt.Row) error {
	current, obsolete := schema.PostsOfAlias(row)
	for _, id := range obsolete {
		post, err := d.get(schema.Post(id))
		if err == nil && post.Exists() {
			err = d.deletePost(ctx, id, post)
		}
		if err != nil {
			return err
		}
	}
	if current != "" && len(obsolete) > 0 {
		if err := d.fetchAgain(ctx, current); err != nil {
			return err
		}
	}
	if schema.IsUnindexed(k, row) {
		return nil
	}
	if current != "" && len(row.Births) == 1 {
		// Whoever stores a delivered post also writes the reverse index row. If that has failed, the review does.
		if post, err := d.get(schema.Post(current)); err != nil || schema.IsSet(post, schema.FieldPublished) && !schema.IsSet(post, schema.FieldImported) {
			return err
		}
	}
	p, _ := pairOf(k)
	return d.add(ctx, p.matchSource(row))
}

// fetchAgain has a remote post brought up to date, since an edit may have gone to its obsolete twin.
func (d *derivation) fetchAgain(ctx context.Context, id string) error {
	row, err := d.get(schema.Post(id))
	if err != nil || !row.Exists() {
		return err
	}
	p, err := schema.DecodePost(id, row)
	if err != nil || p.Origin == nil || !p.Visibility.Open() {
		return err
	}
	return d.addJobs(ctx, []job{{Actor: p.Author, Kind: schema.FetchPost, Subject: p.Origin.URI}})
}

// fetchIfOutdated fetches a remote post again if two nodes have applied edits at once, and the older has won.
func (d *derivation) fetchIfOutdated(ctx context.Context, p social.Post) error {
	if p.Origin == nil || p.EditedAt == nil {
		return nil
	}
	return d.each(schema.FamilyEdit, schema.Post(p.ID), func(e store.Entry) error {
		if edit, err := schema.DecodeEdit(e.Row); err != nil || !edit.At.After(*p.EditedAt) {
			return err
		}
		return d.fetchAgain(ctx, p.ID)
	})
}

func (d *derivation) deletePost(ctx context.Context, id string, row crdt.Row) error {
	p, err := schema.DecodePost(id, row)
	if err != nil {
		return err
	}
	ms := append(schema.PostRemoval(p.Author, id), present(schema.Pinned(p.Author, id), false))
	if !p.IsPublic() {
		ms = append(ms, present(schema.NeverPublic(id), true))
	}
	return d.add(ctx, ms...)
}

// removeIfDeparted deletes a remote account again if it was stored after its deletion.
func (d *derivation) removeIfDeparted(ctx context.Context, user string, row crdt.Row) error {
	if !social.IsRemote(user) || !row.Exists() {
		return nil
	}
	rows, err := d.rows.GetMany(d.reads, []store.Key{schema.Departed(user), schema.Credential(user)})
	if err != nil || !rows[0].Exists() && !schema.IsGone(rows[1]) {
		return err
	}
	return d.add(ctx, present(schema.User(user), false), schema.Gone(schema.Credential(user)))
}

// departure cleans up after a deleted account, whose user row may have arrived first if it is remote.
func (d *derivation) departure(ctx context.Context, user string) error {
	if departed, err := d.stillDeparted(user); err != nil || !departed {
		return err
	}
	if social.IsRemote(user) {
		row, err := d.get(schema.User(user))
		if err == nil {
			err = d.removeIfDeparted(ctx, user, row)
		}
		if err != nil {
			return err
		}
	}
	return d.purgeAccount(ctx, user)
}

// countForServer lists a follow by or of a remote account under that account's server, given the row in its slot.
func (d *derivation) countForServer(ctx context.Context, k store.Key, row crdt.Row) error {
	user := schema.First(k)
	if !social.IsRemote(user) || k.Family != schema.FamilyFollowing && k.Family != schema.FamilyFollower {
		return nil
	}
	account, err := d.get(schema.User(user))
	if err != nil || !account.Exists() { // the row goes with a deleted account
		return err
	}
	u, _, err := schema.DecodeRemoteUser(user, account)
	if err != nil {
		return err
	}
	return d.add(ctx, present(schema.CrossFollow(k, u.Origin.Domain), row.Exists()))
}
