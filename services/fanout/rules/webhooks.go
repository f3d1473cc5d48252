package rules

import (
	"context"
	"errors"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// hook queues a notification for the user's and the operators' webhooks that subscribe to it. The
// notification must already have been added, in the same write or an earlier one, because
// deliveries refer to it.
func (d *derivation) hook(ctx context.Context, user, event, notification string) error {
	hooks, err := lookup.Webhooks(d.reads, d.rows, user)
	if err != nil {
		return err
	}
	var ms []store.Mutation
	for _, h := range hooks {
		if h.ShouldReceive(event, notification) {
			ms = append(ms, schema.NewDelivery(user, h.ID, event, notification))
		}
	}
	for _, h := range d.operators(d.reads) {
		if h.ShouldReceive(event, notification) {
			ms = append(ms, schema.NewDeliveryOf(social.Operators, h.ID, event, notification, schema.EventDetails{User: user}))
		}
	}
	return d.addAbsent(ctx, ms)
}

// hookPost queues an event about a post for the webhooks of its author, of the users that it
// mentions or replies to and, if it is public, of the operators. subject is an id that contains the
// time of the event. Webhooks in unreachable partitions are skipped, because the change to the post
// must not wait for them.
func (d *derivation) hookPost(ctx context.Context, event, subject string, p social.Post, concerned ...string) error {
	if event == social.PostCreated || event == social.PostEdited {
		if restored, err := d.restoredAt(schema.Post(p.ID).Slot); err != nil || restored != 0 && social.TimeOf(subject).Before(restored.Time()) {
			return err
		}
	}
	about := schema.EventDetails{Post: p}
	var ms []store.Mutation
	for i, user := range concerned {
		if user == "" || slices.Contains(concerned[:i], user) {
			continue
		}
		hooks, err := lookup.Webhooks(d.reads, d.rows, user)
		if err != nil && !errors.Is(err, store.ErrUnavailable) {
			return err
		}
		for _, h := range hooks {
			if h.ShouldReceive(event, subject) {
				ms = append(ms, schema.NewDeliveryOf(user, h.ID, event, subject, about))
			}
		}
	}
	if p.Visibility == social.Public {
		for _, h := range d.operators(d.reads) {
			if h.ShouldReceive(event, subject) {
				ms = append(ms, schema.NewDeliveryOf(social.Operators, h.ID, event, subject, about))
			}
		}
	}
	return d.addAbsent(ctx, ms)
}

// hookNew queues a new public post for the operators' webhooks. Reposts are sent as notifications
// instead.
func (d *derivation) hookNew(ctx context.Context, author, id string, a schema.Audience) error {
	if a.Visibility != social.Public || d.isHistory(social.TimeOf(id)) || len(d.operators(d.reads)) == 0 {
		return nil
	}
	row, err := d.get(schema.Post(id))
	_, imported := row.Field(schema.FieldImported)
	if _, repost := row.Field(schema.FieldRepostOf); err != nil || imported || repost {
		return err
	}
	return d.hookPost(ctx, social.PostCreated, id, social.Post{ID: id, Author: author, Visibility: a.Visibility})
}

// hookGone queues the deletion of a post for webhooks. row is its author post row. Deleting an
// account does not send an event for each post.
func (d *derivation) hookGone(ctx context.Context, author, id string, a schema.Audience, row crdt.Row) error {
	mark, gone := row.Field(schema.FieldGone)
	if !gone || schema.IsQuiet(row) {
		return nil
	}
	links, err := schema.DecodeLinks(row)
	if err != nil {
		return err
	}
	slot, _ := social.SlotOf(id)
	subject := social.DerivedID(slot, mark.Time.Time(), social.PostRemoved, id)
	p := social.Post{ID: id, Author: author, Visibility: a.Visibility, Mentions: a.Mentions}
	return d.hookPost(ctx, social.PostRemoved, subject, p, append(links.Mentions, author, links.ReplyAuthor)...)
}

// addAbsent adds the mutations whose rows do not exist. Putting an existing delivery
// again would reset its progress.
func (d *derivation) addAbsent(ctx context.Context, ms []store.Mutation) error {
	if len(ms) == 0 {
		return nil
	}
	keys := make([]store.Key, len(ms))
	for i, m := range ms {
		keys[i] = m.Key
	}
	rows, err := d.rows.GetMany(d.reads, keys)
	if err != nil {
		return err
	}
	for i, m := range ms {
		if rows[i].Exists() {
			continue
		}
		if err := d.add(ctx, m); err != nil {
			return err
		}
	}
	return nil
}

// hookMessage queues a message for the webhooks that listen to its channel.
func (d *derivation) hookMessage(ctx context.Context, channel, id string) error {
	for after := (*store.Key)(nil); ; {
		listeners, err := d.rows.Scan(d.reads, schema.WebhookListeners(channel, after, pageRows))
		if err != nil {
			return err
		}
		hooks := make([]store.Key, len(listeners))
		for i, e := range listeners {
			_, user, webhook := schema.SplitListener(e.Key)
			hooks[i] = schema.Webhook(user, webhook)
			after = &e.Key
		}
		rows, err := d.rows.GetMany(d.reads, hooks)
		if err != nil {
			return err
		}
		var ms []store.Mutation
		for i, row := range rows {
			user, webhook, _ := schema.Split(hooks[i])
			if row.Exists() {
				h, err := schema.DecodeWebhook(webhook, row)
				if err != nil {
					return err
				}
				if h.SentBeforeRestore(id) {
					continue
				}
			}
			ms = append(ms, schema.NewDelivery(user, webhook, social.MessageEvent+channel, id))
		}
		if err := d.addAbsent(ctx, ms); err != nil || len(listeners) < pageRows {
			return err
		}
	}
}
