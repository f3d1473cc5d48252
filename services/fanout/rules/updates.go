package rules

import (
	"context"

	"grapevine/crdt"
	"grapevine/crdt/hlc"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// An edit of a post notifies the users who reposted it, and the end of a poll notifies its author
// and voters. Each of them gets a row in their own slot, from which the notification is derived
// like any other.

// edited takes repost rows of a post, and notifies the users who reposted it before its latest
// edit. It is called for both edits and reposts, since they may arrive in either order.
func (d *derivation) edited(ctx context.Context, id string, post crdt.Row, reposts ...store.Entry) error {
	edit, ok := post.Field(schema.FieldEdit)
	if other, has := post.Field(schema.FieldEditedAt); has && other.Time > edit.Time {
		edit, ok = other, true
	}
	if !ok || schema.IsQuietField(post, edit) {
		return nil
	}
	p, err := schema.DecodePost(id, post)
	if err != nil {
		return err
	}
	var keys []store.Key
	for _, e := range reposts {
		reposted, err := schema.DecodeCause(e.Row)
		if err != nil {
			return err
		}
		if reposted.Attempt != "" { // the merge has written the earlier edits again
			reposted.At = e.Row.Time()
		}
		if reposted.At < edit.Time {
			keys = append(keys, schema.Edited(schema.Other(e.Key), id))
		}
	}
	return d.putCause(ctx, schema.Cause{At: edit.Time, By: p.Author}, keys...)
}

// repostArrived notifies a reposter of an edit that arrived before the repost.
func (d *derivation) repostArrived(ctx context.Context, repost store.Entry) error {
	if !repost.Row.Exists() {
		return nil
	}
	id := schema.First(repost.Key)
	post, err := d.get(schema.Post(id))
	if err != nil {
		return err
	}
	return d.edited(ctx, id, post, repost)
}

// deadline records when the poll of a new post ends, or removes the poll rows of a deleted post
// from its slot. An imported poll notifies nobody, and a backup already contains the deadlines of
// open polls.
func (d *derivation) deadline(ctx context.Context, author, id string, row crdt.Row, links schema.Links, listed bool) error {
	key := schema.PollDeadline(id, links.PollEnd)
	if !listed {
		return d.add(ctx, present(key, false), present(schema.PollEnded(author, id), false))
	}
	at, err := d.notificationTime(id, row, links)
	if err != nil {
		return err
	}
	restored, err := d.restoredAt(key.Slot)
	if made, _ := row.First(); err != nil || at == 0 || made.Time < restored {
		return err
	}
	return d.add(ctx, present(key, true))
}

// pollClosed notifies the author and voters of a poll whose deadline row was removed, unless the
// post is deleted too, or an edit has changed the deadline.
func (d *derivation) pollClosed(ctx context.Context, deadline store.Key) error {
	id := schema.Other(deadline)
	row, err := d.get(schema.Post(id))
	if err != nil || !row.Exists() {
		return err
	}
	p, err := schema.DecodePost(id, row)
	if err != nil || p.Poll == nil || schema.PollDeadline(id, p.Poll.EndsAt) != deadline {
		return err
	}
	cause := schema.Cause{At: hlc.At(p.Poll.EndsAt), By: p.Author}
	if err := d.putCause(ctx, cause, schema.PollEnded(p.Author, id)); err != nil {
		return err
	}
	return d.pages(schema.FamilyVote, schema.Post(id), func(page []store.Entry) error {
		var keys []store.Key
		for _, vote := range page {
			if schema.Choices(vote.Row, p.Poll.Revision) != nil {
				keys = append(keys, schema.PollEnded(schema.Other(vote.Key), id))
			}
		}
		return d.putCause(ctx, cause, keys...)
	})
}

// putCause writes a cause to the rows that do not have it yet.
func (d *derivation) putCause(ctx context.Context, cause schema.Cause, keys ...store.Key) error {
	if len(keys) == 0 {
		return nil
	}
	ms := make([]store.Mutation, len(keys))
	for i, k := range keys {
		ms[i] = store.Mutation{Key: k, Op: store.Put, Value: schema.EncodeCause(cause)}
	}
	if lacking, err := d.needed(ms); err == nil { // if an owner is unreachable, write all of them
		ms = lacking
	}
	return d.add(ctx, ms...)
}

// removeWithAction removes an Edited or PollEnded row if the corresponding repost or vote is gone.
func (d *derivation) removeWithAction(ctx context.Context, k, action store.Key) error {
	rows, err := d.rows.GetMany(d.reads, []store.Key{k, action})
	if err != nil || !rows[0].Exists() || rows[1].Exists() {
		return err
	}
	if gone, err := d.gone(action); err != nil || !gone {
		return err
	}
	return d.add(ctx, present(k, false))
}
