package rules

import (
	"context"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// A follower can subscribe to an author's posts. Subscribers have their own index next to the posts,
// so notifying them does not depend on how many followers the author has.
// Each new post writes a row to each subscriber's slot. There it meets the follow and its options,
// which decide whether it causes a notification.

// recentPosts is how many of an author's posts a subscription that arrives late can still find.
const recentPosts = 200

// tellSubscribers records a post for its author's subscribers, or removes those rows if listed is false.
func (d *derivation) tellSubscribers(ctx context.Context, author, id string, row crdt.Row, listed bool) error {
	return d.pages(schema.FamilySubscriber, schema.User(author), func(page []store.Entry) error {
		if listed {
			return d.posted(ctx, author, id, row, page...)
		}
		var ms []store.Mutation
		for _, user := range schema.Others(page) {
			ms = append(ms, present(schema.Posted(user, id), false))
		}
		return d.add(ctx, ms...)
	})
}

// subscriberArrived records the posts that were made after a subscription, but were processed before
// it reached their slot.
func (d *derivation) subscriberArrived(ctx context.Context, subscriber store.Entry) error {
	if !subscriber.Row.Exists() {
		return nil
	}
	author := schema.First(subscriber.Key)
	newest, err := d.rows.Scan(d.reads, schema.Of(schema.FamilyAuthorPost, author, "", true, recentPosts))
	for i := 0; i < len(newest) && err == nil; i++ {
		err = d.posted(ctx, author, schema.Other(newest[i].Key), newest[i].Row, subscriber)
	}
	return err
}

// posted records a post for those who subscribed before it was made, unless it is direct, imported, a
// repost, or a reply to someone else. listed is its author post row.
func (d *derivation) posted(ctx context.Context, author, id string, listed crdt.Row, subscribers ...store.Entry) error {
	made, _ := listed.First()
	isReplyToOther := (schema.IsSet(listed, schema.FieldReplyTo) || schema.IsSet(listed, schema.FieldMissingParent)) && schema.TextOf(listed, schema.FieldReplyAuthor) != author
	if audience, err := schema.DecodeAudience(listed); err != nil || audience.Visibility == social.Direct || schema.IsGone(listed) ||
		isReplyToOther || d.isHistory(made.Time.Time()) {
		return err
	}
	post, err := d.get(schema.Post(id))
	if err != nil || schema.IsSet(post, schema.FieldImported) || schema.IsSet(post, schema.FieldRepostOf) {
		return err
	}
	at := schema.WrittenAt(listed, post)
	var keys []store.Key
	for _, e := range subscribers {
		since, err := schema.DecodeCause(e.Row)
		if err != nil {
			return err
		}
		if since.At <= at {
			keys = append(keys, schema.Posted(schema.Other(e.Key), id))
		}
	}
	return d.putCause(ctx, schema.Cause{At: at, By: author}, keys...)
}

// postedArrived removes a Posted row that arrived after its subscription had ended, and sometimes the
// rows that no longer fit in an inbox.
func (d *derivation) postedArrived(ctx context.Context, k store.Key, row crdt.Row) error {
	if !row.Exists() {
		return nil
	}
	user, id, _ := schema.Split(k)
	cause, err := schema.DecodeCause(row)
	if err != nil {
		return err
	}
	subscription, err := d.get(schema.Subscribed(user, cause.By))
	if err == nil && !subscription.Exists() {
		err = d.awaitRestore(k, row)
	}
	if err != nil {
		return err
	}
	if err := d.removeWithAction(ctx, k, schema.Subscribed(user, cause.By)); err != nil || !triggersTrim(id) {
		return err
	}
	return d.trim(ctx, social.MaxNotifications,
		func(after string, limit int) store.Range {
			return schema.Of(schema.FamilyPosted, user, after, true, limit)
		},
		func(e store.Entry) error { return d.add(ctx, present(e.Key, false)) })
}

// wantsPost reports whether a Posted row causes a notification: the user is still subscribed, follows
// the author and has not only requested to, and does not hide the post from home.
func (d *derivation) wantsPost(user, author, id string) (bool, error) {
	for _, k := range []store.Key{schema.Subscribed(user, author), schema.Following(user, author)} {
		if gone, err := d.gone(k); err != nil || gone {
			return false, err
		}
	}
	rows, err := d.rows.GetMany(d.reads, []store.Key{schema.Mute(user, author), schema.FollowedLanguages(user, author)})
	if err != nil || schema.IsMuting(rows[0], d.now()) {
		return false, err
	}
	if !rows[1].Exists() {
		return true, nil
	}
	post, err := d.getFromAnyOwner(schema.Post(id))
	return err == nil && schema.DecodeLanguages(rows[1]).Admit(schema.TextOf(post, schema.FieldLanguage)), err
}

// subscribed makes the reverse index row of a subscription match it. When the subscription ends, the
// rows of its posts are removed, since a later deletion of these posts would not find them.
func (d *derivation) subscribed(ctx context.Context, user, author string, row crdt.Row) error {
	if err := d.add(ctx, reverse(schema.Subscriber(author, user), row)); err != nil || row.Exists() {
		return err
	}
	var ms []store.Mutation
	err := d.each(schema.FamilyPosted, schema.User(user), func(e store.Entry) error {
		cause, err := schema.DecodeCause(e.Row)
		if cause.By == author {
			ms = append(ms, present(e.Key, false))
		}
		return err
	})
	if err != nil || len(ms) == 0 {
		return err
	}
	if gone, err := d.gone(schema.Subscribed(user, author)); err != nil || !gone {
		return err
	}
	return d.add(ctx, ms...)
}
