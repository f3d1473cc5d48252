package rules

import (
	"context"
	"slices"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// push adds a job for each of a user's push subscriptions that wants a notification. Subscriptions
// and jobs are in the notification's slot, so this costs one local read and no extra write.
func (d *derivation) push(ctx context.Context, user string, stored schema.StoredNotification, id string) error {
	subscriptions, err := d.rows.Scan(d.reads, schema.Pushes(user))
	if err != nil || len(subscriptions) == 0 || d.returnsWithPost(stored, social.TimeOf(id)) {
		return err
	}
	queue := schema.Queue(user, social.PushQueue)
	for _, e := range subscriptions {
		s, err := schema.DecodeDocument[schema.PushRecord](e.Row)
		if err != nil {
			return err
		}
		if !s.Wants(stored.Kind) || s.Policy == social.PushNone || social.TimeOf(id).Before(social.TimeOf(s.ID)) {
			continue
		}
		job := schema.NewPushJob(user, schema.PushPayload{Token: schema.Other(e.Key), Notification: id})
		rows, err := d.rows.GetMany(d.reads, []store.Key{queue, job[0].Key})
		if err != nil {
			return err
		}
		if schema.IsSet(rows[0], schema.FieldPaused) || rows[1].Exists() {
			continue
		}
		if !rows[0].Exists() {
			job = slices.Insert(job, 0, present(queue, true))
		}
		if err := d.add(ctx, job...); err != nil {
			return err
		}
	}
	return nil
}

// returnsWithPost reports whether a notification is from before its post was hidden, and so was pushed then. It reports
// false if the post is unreachable.
func (d *derivation) returnsWithPost(stored schema.StoredNotification, at time.Time) bool {
	if stored.Post == "" || d.now().Sub(at) <= lateAge {
		return false
	}
	post, _ := d.get(schema.Post(stored.Post))
	shown, wasHidden := post.Field(schema.FieldFirstWritten)
	return wasHidden && at.Before(shown.Time.Time())
}

// revoked removes the push subscription of a token that was revoked.
func (d *derivation) revoked(ctx context.Context, user, token string) error {
	rows, err := d.rows.GetMany(d.reads, []store.Key{schema.Revoked(user, token), schema.Push(user, token)})
	if err != nil || !rows[0].Exists() || !rows[1].Exists() {
		return err
	}
	return d.add(ctx, present(schema.Push(user, token), false))
}
