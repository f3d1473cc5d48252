package rules

import (
	"cmp"
	"context"
	"errors"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// The later of reposting and undoing it wins in the user's row for the original. The post of the repost is made to
// match that row: it exists exactly if the first birth names it.

// reposted derives the consequences of a Reposted or PrivatelyReposted row.
func (d *derivation) reposted(ctx context.Context, k store.Key, row crdt.Row) error {
	user, original, _ := schema.Split(k)
	first, _ := row.First()
	p, _ := pairOf(k)
	if err := d.add(ctx, append(duplicateReposts(k, row, string(first.Value)), p.matchSource(row))...); err != nil {
		return err
	}
	if k.Family == schema.FamilyReposted && !row.Exists() {
		if err := d.removeWithAction(ctx, schema.Edited(user, original), k); err != nil {
			return err
		}
	}
	if row.RemovedAt == 0 && len(schema.NamedAttempts(row)) == 0 {
		return nil
	}
	if err := d.removeUndoneReposts(ctx, k, row); err != nil || !row.Exists() {
		return err
	}
	return d.restoreRepost(ctx, k, row)
}

// duplicateReposts returns the mutations that delete the reposts in a row, except one to which their IDs then lead.
func duplicateReposts(k store.Key, row crdt.Row, stays string) (ms []store.Mutation) {
	for _, id := range schema.RepostsIn(row) {
		if id != stays {
			ms = append(append(ms, schema.RepostPostRemoval(k, id)...), present(schema.FormerID(stays, id), true))
		}
	}
	return ms
}

// removeUndoneReposts deletes the reposts that a later removal of their row had not seen. Only the row named them,
// so they are looked for among the user's newest reposts.
func (d *derivation) removeUndoneReposts(ctx context.Context, k store.Key, row crdt.Row) error {
	user, original, _ := schema.Split(k)
	reaches := []schema.Reach{schema.ForAll, schema.ForMembers}
	if k.Family == schema.FamilyPrivatelyReposted {
		reaches = []schema.Reach{schema.ForFollowers}
	}
	var ranges []store.Range
	for _, reach := range reaches {
		list := schema.Reposts.For(reach)
		ranges = append(ranges, schema.Sublist(schema.FamilyAuthorLists, user, list, "", true, pageRows))
	}
	lists, err := d.rows.ScanMany(d.reads, ranges...)
	if err != nil {
		return err
	}
	var keys []store.Key
	named := schema.RepostsIn(row)
	for _, e := range slices.Concat(lists...) {
		if id := schema.Last(e.Key); !slices.Contains(named, id) && !social.TimeOf(id).After(row.RemovedAt.Time()) {
			keys = append(keys, schema.Post(id))
		}
	}
	reposts, err := d.rows.GetMany(d.reads, keys)
	for i := 0; i < len(reposts) && err == nil; i++ {
		if schema.TextOf(reposts[i], schema.FieldRepostOf) == original {
			err = d.add(ctx, schema.RepostPostRemoval(k, keys[i].Sort)...)
		}
	}
	return err
}

// restoreRepost writes the post of a repost again if a removal has deleted it, and then lost to a repeat.
func (d *derivation) restoreRepost(ctx context.Context, k store.Key, row crdt.Row) error {
	of := schema.Other(k)
	first, _ := row.First()
	id := string(first.Value)
	if post, err := d.get(schema.Post(id)); err != nil || post.Exists() {
		return err
	}
	stored, err := d.getFromAnyNode(schema.Post(of))
	if err != nil || !stored.Exists() {
		return err
	}
	original, malformed := schema.DecodePost(of, stored)
	federates, err := d.hasFederated(d.reads)
	if err = cmp.Or(malformed, err); err != nil {
		return err
	}
	isUnlisted := schema.IsSet(row, schema.FieldUnlistedRepost)
	ms := schema.NewRepost(k, id, isUnlisted, original, federates)
	for i := range ms {
		ms[i].If = store.IfAbsent
	}
	// A change to the row has this rule run again wherever the post meets yet another removal.
	ms = append(ms, schema.Set(k, schema.Flag(schema.FieldUnlistedRepost, isUnlisted)))
	switch _, err = d.rows.Write(ctx, store.Write{Mutations: ms}); {
	case errors.Is(err, store.ErrExists) && !d.overdue: // the deletion is still being processed
		return errPostponed
	case errors.Is(err, store.ErrExists), errors.Is(err, store.ErrNotFound):
		return nil
	}
	return err
}
