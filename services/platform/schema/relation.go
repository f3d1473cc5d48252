package schema

import (
	"bytes"
	"time"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// Agreed is the key that records that a user wants to be friends with another. They are friends if
// both do.
func Agreed(user, other string) store.Key { return pair(FamilyAgreed, user, other) }

// Asked is the key of Agreed's reverse index row on the other's side.
func Asked(user, other string) store.Key { return pair(FamilyAsked, user, other) }

// Applied is the key of a user's request to follow a locked account.
func Applied(user, followee string) store.Key { return pair(FamilyApplied, user, followee) }

// Applicant is the key of Applied's reverse index row on the side of the locked account.
func Applicant(followee, user string) store.Key { return pair(FamilyApplicant, followee, user) }

// Approved is the value of a follow that the followee has approved.
var Approved = []byte{2}

// Since returns when a follow, like or other relation was created. For one that was imported
// without a time, it returns the time of the import, and known is false.
func Since(row crdt.Row) (at time.Time, known bool) {
	if at = TimeOf(row, FieldSince); !at.IsZero() {
		return at, true
	}
	birth, _ := row.First()
	return birth.Time.Time(), !bytes.Equal(birth.Value, Quiet)
}

// SwitchOff returns the removal of a Switched row by the account that it is under. The time at which the activity of
// another server is applied says nothing about its order, so such an account ends only what has been seen.
func SwitchOff(k store.Key) store.Mutation {
	return store.Mutation{Key: k, Op: store.Remove, OnlySeen: social.IsRemote(First(k))}
}

// Block is the key that records that a user blocks another.
func Block(blocker, blocked string) store.Key { return pair(FamilyBlock, blocker, blocked) }

// BlockedBy is the key of Block's reverse index row on the blocked user's side.
func BlockedBy(blocked, blocker string) store.Key { return pair(FamilyBlockedBy, blocked, blocker) }

// Mute is the key that records that a user hides another from timelines.
func Mute(muter, muted string) store.Key { return pair(FamilyMute, muter, muted) }

// MutedBy is the key of Mute's reverse index row on the muted user's side. It is never shown, and
// is used to find the rows to remove with an account.
func MutedBy(muted, muter string) store.Key { return pair(FamilyMutedBy, muted, muter) }

// PutMute returns the mutation that writes a Mute row, replacing any earlier options.
func PutMute(muter, muted string, o social.MuteOptions) store.Mutation {
	m := store.Mutation{Key: Mute(muter, muted), Op: store.Put}
	if o.ExpiresAt != nil {
		m.Fields = append(m.Fields, Time(FieldMuteExpires, *o.ExpiresAt))
	}
	if o.KeepNotifications {
		m.Fields = append(m.Fields, Flag(FieldKeepNotifications, true))
	}
	return m
}

// MuteOptions reads a Mute row.
func MuteOptions(row crdt.Row) social.MuteOptions {
	o := social.MuteOptions{KeepNotifications: IsSet(row, FieldKeepNotifications)}
	if at := TimeOf(row, FieldMuteExpires); !at.IsZero() {
		o.ExpiresAt = &at
	}
	return o
}

// IsMuting reports whether a Mute row exists and has not expired.
func IsMuting(row crdt.Row, now time.Time) bool {
	return row.Exists() && !MuteOptions(row).Expired(now)
}

// AccountNote is the key of a user's private note about another account. Its value is the text.
func AccountNote(user, other string) store.Key { return pair(FamilyAccountNote, user, other) }

// DismissedSuggestion is the key of an account that is no longer suggested to a user.
func DismissedSuggestion(user, other string) store.Key {
	return pair(FamilyDismissedSuggestion, user, other)
}
