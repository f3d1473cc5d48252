package rules

import (
	"context"
	"errors"
	"fmt"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/consistency"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Notifications are derived from the reverse index rows in the recipient's slot. A notification's
// id is computed from the action and its time, which the reverse index row stores. So deriving it
// again, here or on another node, creates no duplicate.

// reverse returns the mutation that makes a reverse index row match its source, with the source's time
// as its value.
func reverse(k store.Key, source crdt.Row) store.Mutation {
	m := present(k, source.Exists())
	if source.Exists() {
		m.Value = schema.EncodeCause(schema.CauseOf(source))
	}
	return m
}

// get returns a row, or an empty one if there is none.
func (d *derivation) get(k store.Key) (crdt.Row, error) {
	row, err := d.rows.Get(d.reads, k)
	if errors.Is(err, store.ErrNotFound) {
		return crdt.Row{}, nil
	}
	return row, err
}

// syncNotification creates the notification for a reverse index row in the user's slot, or removes
// it if that row is gone.
func (d *derivation) syncNotification(ctx context.Context, k store.Key) error {
	if !notifies(k) {
		return nil
	}
	user, err := d.recipient(k)
	if err != nil || user == "" || social.IsRemote(user) {
		return err
	}
	row, err := d.get(k)
	if err != nil {
		return err
	}
	if !row.Exists() {
		return d.removeUncaused(ctx, user, k)
	}
	cause, err := schema.DecodeCause(row)
	if err != nil || cause.At == 0 {
		return err
	}
	stored, err := d.notificationFor(user, k, cause)
	if err != nil || stored.Actor == "" || stored.Actor == user && !social.NotificationInfo(stored.Kind).NotifiesActor {
		return err
	}
	id := stored.ID(user, cause.At)
	rows, err := d.rows.GetMany(d.reads, []store.Key{schema.Notification(user, id), schema.Restored(k.Slot), schema.NotificationPolicy(user)})
	if err != nil {
		return err
	}
	earlier, _ := schema.DecodeNotification(rows[0]) // zero if there is none
	switch exists, restored := rows[0].Exists(), cause.At < rows[1].Time(); {
	case earlier.About() != "" && earlier.About() != stored.About(): // its cause has been moved from an attempt
		return d.add(ctx, schema.MoveNotification(schema.Notification(user, id), stored.About()))
	case exists && !d.again: // on a retry, webhook deliveries may still have to be queued
		return nil
	case d.isHistory(cause.At.Time()):
		return nil
	case !exists && (restored || d.now().Sub(cause.At.Time()) > lateAge):
		if before, err := d.notifiedBefore(user, stored, cause.At); err != nil || before {
			return err
		}
	}
	if social.NotificationInfo(stored.Kind).Recurs { // it replaces the previous one
		err = d.removeNotifications(ctx, user, func(t schema.StoredNotification) bool { return t == stored && !rows[0].Exists() })
	}
	if err == nil && !rows[0].Exists() {
		err = d.addNotification(ctx, user, stored, cause, schema.DecodeNotificationPolicy(rows[2]))
	}
	if err == nil {
		err = d.hook(ctx, user, string(stored.Kind), id)
	}
	if err == nil && cause.At >= rows[1].Time() { // not restored
		err = d.push(ctx, user, stored, id)
	}
	if err == nil && triggersTrim(id) {
		d.inboxes[user] = true
	}
	return err
}

// lateAge is the age from which an action may have been restored with its account, which leaves no mark in the
// recipient's slot.
const lateAge = 10 * time.Second

// historyAge is longer than network splits last.
const historyAge = 7 * 24 * time.Hour

// isHistory reports whether an action is too old to be announced. It came with a snapshot, so its
// previous owners have done that, although its notification or delivery may be gone by now.
func (d *derivation) isHistory(at time.Time) bool { return d.copied && d.now().Sub(at) > historyAge }

// notifies reports whether notifications are derived from a row.
func notifies(k store.Key) bool { return len(schema.KindOf(k.Family).Notifies) > 0 }

// trimInboxes removes the oldest notifications from inboxes that are too long. It runs
// after the derived rows are written, once per inbox.
func (d *derivation) trimInboxes(ctx context.Context) error {
	for user := range d.inboxes {
		err := d.trim(ctx, social.MaxNotifications,
			func(after string, limit int) store.Range {
				return schema.Of(schema.FamilyNotification, user, after, true, limit)
			},
			func(e store.Entry) error { return d.add(ctx, present(e.Key, false)) })
		if err != nil {
			return fmt.Errorf("trim the inbox of %s: %w", user, err)
		}
	}
	return d.flush(ctx)
}

// recipient returns the user to notify about a reverse index row, or "" if the row's post is
// deleted.
func (d *derivation) recipient(k store.Key) (string, error) {
	if user := schema.Account(k); user != "" {
		return user, nil
	}
	post, _, _ := schema.Split(k)
	return d.authorOf(post)
}

// authorOf returns the author of a post of this partition, "" if the post does not exist.
func (d *derivation) authorOf(post string) (string, error) {
	row, err := d.get(schema.Post(post))
	if err != nil || !row.Exists() {
		return "", err
	}
	p, err := schema.DecodePost(post, row)
	return p.Author, err
}

// notificationFor returns the notification for a reverse index row. Actor is empty if there is
// nothing to send: a reply that also mentions the user produces only a reply notification.
func (d *derivation) notificationFor(user string, k store.Key, cause schema.Cause) (schema.StoredNotification, error) {
	stored := schema.NotificationOf(k, cause)
	switch {
	case stored.Kind == social.NotifyFriendRequest:
		return d.friendNotification(user, stored.Actor, cause)
	case stored.Kind == social.NotifyNewPost:
		if wanted, err := d.wantsPost(user, stored.Actor, stored.Post); !wanted {
			return schema.StoredNotification{}, err
		}
	case stored.Kind == social.NotifyMention && cause.Answers == user:
		return schema.StoredNotification{}, nil
	}
	return stored, nil
}

// friendNotification returns the notification of a friend request, or of its acceptance if the user
// sent a request first.
func (d *derivation) friendNotification(user, other string, cause schema.Cause) (schema.StoredNotification, error) {
	agreed, err := d.get(schema.Agreed(user, other))
	if first, ok := agreed.First(); ok && first.Time < cause.At {
		return schema.StoredNotification{Kind: social.NotifyFriendAccept, Actor: other}, nil
	}
	return schema.StoredNotification{Kind: social.NotifyFriendRequest, Actor: other}, err
}

// notificationRemovals returns the removals of those notifications of a user for which gone returns true.
func (d *derivation) notificationRemovals(user string, gone func(schema.StoredNotification) bool) (ms []store.Mutation, err error) {
	err = d.each(schema.FamilyNotification, schema.User(user), func(e store.Entry) error {
		stored, err := schema.DecodeNotification(e.Row)
		if err == nil && gone(stored) {
			ms = append(ms, present(e.Key, false))
		}
		return err
	})
	return ms, err
}

// removeNotifications removes the notifications of a user for which gone returns true.
func (d *derivation) removeNotifications(ctx context.Context, user string, gone func(schema.StoredNotification) bool) error {
	ms, err := d.notificationRemovals(user, gone)
	if err != nil {
		return err
	}
	return d.add(ctx, ms...)
}

// removeUncaused removes the notifications of an action that was undone. It looks for their cause again
// after it has found them, since they may belong to a repetition that has just arrived.
func (d *derivation) removeUncaused(ctx context.Context, user string, cause store.Key) error {
	ms, err := d.notificationRemovals(user, func(t schema.StoredNotification) bool { return t.Cause(user) == cause })
	if err != nil || len(ms) == 0 {
		return err
	}
	if _, err := d.rows.Get(consistency.Everyone(d.reads), cause); !errors.Is(err, store.ErrNotFound) {
		return err
	}
	return d.add(ctx, ms...)
}

// triggersTrim reports whether adding a notification or channel message with this id triggers a
// check of the list's length. One id in 32 does, since an id ends in one of 32 digits.
func triggersTrim(id string) bool { return id[len(id)-1] == '0' }

// trim removes all entries of a list after the first keep.
func (d *derivation) trim(ctx context.Context, keep int, list func(after string, limit int) store.Range, remove func(store.Entry) error) error {
	kept, err := d.rows.Scan(d.reads, list("", keep))
	if err != nil || len(kept) < keep {
		return err
	}
	for after := kept[keep-1].Key; ; {
		beyond, err := d.rows.Scan(d.reads, list(schema.Other(after), pageRows))
		if err != nil {
			return err
		}
		for _, e := range beyond {
			if err := remove(e); err != nil {
				return err
			}
		}
		if len(beyond) < pageRows {
			return ctx.Err()
		}
		after = beyond[pageRows-1].Key
	}
}
