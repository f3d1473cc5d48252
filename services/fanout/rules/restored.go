package rules

import (
	"grapevine/crdt"
	"grapevine/crdt/hlc"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// The rows of a backup go through fan-out again, because some of their consequences may not have
// been written when the backup was made. But they arrive in any order, much later, and must not add
// anything that the cluster did not show. schema.Restored distinguishes them from new rows.

// restoredAt returns when a backup was restored into a slot, 0 if never.
func (d *derivation) restoredAt(slot store.Slot) (hlc.Timestamp, error) {
	mark, err := d.get(schema.Restored(slot))
	return mark.Time(), err
}

// awaitRestore postpones work on a restored row for a while, since a row that it needs may still be restored.
func (d *derivation) awaitRestore(k store.Key, row crdt.Row) error {
	restored, err := d.restoredAt(k.Slot)
	if err == nil && row.Time() < restored && !d.overdue {
		return errPostponed
	}
	return err
}

// notifiedBefore reports whether a restored action already produced a notification, even though the
// inbox lacks the one derived from the rows restored so far.
func (d *derivation) notifiedBefore(user string, stored schema.StoredNotification, at hlc.Timestamp) (bool, error) {
	// Which of these two an action produces depends on a row that may be restored later.
	if stored.Kind == social.NotifyFriendRequest || stored.Kind == social.NotifyFriendAccept {
		for _, kind := range []social.NotificationKind{social.NotifyFriendRequest, social.NotifyFriendAccept} {
			there, err := d.get(schema.Notification(user, schema.StoredNotification{Kind: kind, Actor: stored.Actor}.ID(user, at)))
			if err != nil || there.Exists() {
				return true, err
			}
		}
	}
	// It was trimmed if the inbox is full and has only newer notifications.
	oldest, err := d.rows.Scan(d.reads, schema.Of(schema.FamilyNotification, user, "", false, 1))
	if err != nil || len(oldest) == 0 || schema.Other(oldest[0].Key) < stored.ID(user, at) {
		return false, err
	}
	n, err := d.rows.Count(d.reads, schema.Of(schema.FamilyNotification, user, "", false, social.MaxNotifications))
	return n == social.MaxNotifications, err
}
