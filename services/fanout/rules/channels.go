package rules

import (
	"context"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// published copies a message into its channel, or retracts one that a moderator has removed.
func (d *derivation) published(ctx context.Context, k store.Key, row crdt.Row) error {
	if !row.Exists() {
		return nil
	}
	author, id, _ := schema.Split(k)
	m, err := schema.DecodePublished(author, id, row)
	if err != nil {
		return err
	}
	if schema.IsGone(row) {
		return d.retract(ctx, m)
	}
	there, err := d.get(schema.ChannelMessage(m.Channel, id))
	if err != nil || there.Exists() {
		return err // restored from a backup, and already sent to webhooks
	}
	return d.add(ctx, store.Mutation{Key: schema.ChannelMessage(m.Channel, id), Op: store.Put, Value: schema.EncodeMessage(m)})
}

// message processes a new message in a channel: it queues webhook deliveries, and occasionally
// trims excess and expired messages. If the author's account is deleted, it removes the message. A
// missing row in the author's slot proves nothing, since it may not have reached a majority yet.
func (d *derivation) message(ctx context.Context, k store.Key, row crdt.Row) error {
	channel, id, _ := schema.Split(k)
	if !row.Exists() {
		return nil
	}
	m, err := schema.DecodeMessage(channel, id, row)
	if err != nil {
		return err
	}
	departed, err := d.departed(m.Author)
	if err != nil {
		return err
	}
	if departed {
		return d.retract(ctx, m)
	}
	if err := d.hookMessage(ctx, channel, id); err != nil {
		return err
	}
	if !triggersTrim(id) {
		return nil
	}
	return d.trimChannel(ctx, channel)
}

func (d *derivation) trimChannel(ctx context.Context, channel string) error {
	remove := func(e store.Entry) error { return d.removeMessage(ctx, e) }
	oldest, err := d.rows.Scan(d.reads, schema.InChannel(channel, "", false, pageRows))
	if err != nil {
		return err
	}
	for _, e := range oldest {
		if d.now().Sub(social.TimeOf(schema.Other(e.Key))) <= social.ChannelHistory {
			break
		}
		if err := remove(e); err != nil {
			return err
		}
	}
	return d.trim(ctx, social.MaxChannelHistory, func(after string, limit int) store.Range {
		return schema.InChannel(channel, after, true, limit)
	}, remove)
}

// retract removes both rows of a message.
func (d *derivation) retract(ctx context.Context, m social.ChannelMessage) error {
	return d.add(ctx, present(schema.ChannelMessage(m.Channel, m.ID), false), present(schema.Published(m.Author, m.ID), false))
}

// channel removes the members and messages of a deleted private channel.
func (d *derivation) channel(ctx context.Context, k store.Key) error {
	if gone, err := d.gone(k); err != nil || !gone {
		return err
	}
	owner, id, _ := schema.Split(k)
	name := social.PrivateChannel(owner, id)
	place := store.Key{Slot: schema.ChannelMessage(name, "").Slot, Sort: name}
	if err := d.each(schema.FamilyChannelMessage, place, func(e store.Entry) error { return d.removeMessage(ctx, e) }); err != nil {
		return err
	}
	return d.removeChildren(ctx, k)
}

// removeMessage is like retract, but takes the message's row in its channel.
func (d *derivation) removeMessage(ctx context.Context, e store.Entry) error {
	channel, id, _ := schema.Split(e.Key)
	m, err := schema.DecodeMessage(channel, id, e.Row)
	if err != nil {
		return err
	}
	return d.retract(ctx, m)
}
