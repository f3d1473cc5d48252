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
	if err := d.addAbsent(ctx, ms); err != nil {
		return err
	}
	return d.hookOf(ctx, social.Operators, event, notification, schema.EventDetails{User: user})
}

// hookPost queues an event about a post for the webhooks of its author, of the users that it
// mentions or replies to and, if it is public, of the operators. subject is an id that contains the
// time of the event.
func (d *derivation) hookPost(ctx context.Context, event, subject string, p social.Post, concerned ...string) error {
	if event == social.PostCreated || event == social.PostEdited {
		if restored, err := d.restoredAt(schema.Post(p.ID).Slot); err != nil || restored != 0 && social.TimeOf(subject).Before(restored.Time()) {
			return err
		}
	}
	if p.IsPublic() {
		concerned = append(slices.Clip(concerned), social.Operators)
	}
	for i, user := range concerned {
		if user == "" || slices.Contains(concerned[:i], user) {
			continue
		}
		if err := d.hookOf(ctx, user, event, subject, schema.EventDetails{Post: p}); err != nil {
			return err
		}
	}
	return nil
}

// hookOf queues an event for the webhooks of one account. The change must not wait for those that are unreachable. So
// the event is then written to their slot as a hint, and hookLate takes over once that is delivered.
func (d *derivation) hookOf(ctx context.Context, user, event, subject string, about schema.EventDetails) error {
	var hooks []schema.Hook
	var err error
	if user == social.Operators {
		hooks, err = d.operators(d.reads)
	} else {
		hooks, err = lookup.Webhooks(d.reads, d.rows, user)
	}
	if errors.Is(err, store.ErrUnavailable) {
		return d.add(ctx, schema.NewEvent(user, event, subject, about))
	}
	if err != nil {
		return err
	}
	return d.addAbsent(ctx, deliveries(user, hooks, event, subject, about))
}

// hookLate replaces the row of schema.NewEvent by deliveries to the webhooks that existed at the time of its event.
func (d *derivation) hookLate(ctx context.Context, k store.Key, row crdt.Row) error {
	if !row.Exists() {
		return nil
	}
	e, err := schema.DecodeDelivery(row)
	if err != nil {
		return err
	}
	user := schema.Account(k)
	hooks, err := lookup.Webhooks(d.reads, d.rows, user)
	if err != nil {
		return err
	}
	isNewer := func(h schema.Hook) bool { return social.TimeOf(h.ID).After(social.TimeOf(e.Subject)) }
	ms := deliveries(user, slices.DeleteFunc(hooks, isNewer), e.Event, e.Subject, e.Details)
	if err := d.addAbsent(ctx, ms); err != nil {
		return err
	}
	return d.add(ctx, present(k, false)) // in the same partition, and so not before the deliveries
}

// deliveries returns those of an event to the webhooks that subscribe to it.
func deliveries(
	user string, hooks []schema.Hook, event, subject string, about schema.EventDetails,
) (ms []store.Mutation) {
	for _, h := range hooks {
		if h.ShouldReceive(event, subject) {
			ms = append(ms, schema.NewDeliveryOf(user, h.ID, event, subject, about))
		}
	}
	return ms
}

// hookNew queues a new public post for the operators' webhooks. Reposts are sent as notifications
// instead.
func (d *derivation) hookNew(ctx context.Context, author, id string, a schema.Audience) error {
	if !a.IsPublic() || d.isHistory(social.TimeOf(id)) {
		return nil
	}
	if hooks, err := d.operators(d.reads); err == nil && len(hooks) == 0 {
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
	p := social.Post{ID: id, Author: author, Visibility: a.Visibility, LocalOnly: a.LocalOnly, Mentions: a.Mentions}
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
