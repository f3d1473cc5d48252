package schema

import (
	"cmp"

	"grapevine/services/social"
	"grapevine/store"
)

// maxStaff is the maximum number of moderators and admins who are notified of sign-ups and reports.
const maxStaff = 200

// Role is the key that records that an account is a moderator or an admin. Its reverse index rows
// list them all. Only FieldRole grants anything.
func Role(user string) store.Key { return pair(FamilyRole, user, social.Operators) }

// Staff selects the reverse index rows of Role.
func Staff() store.Range { return Of(FamilyStaff, social.Operators, "", false, maxStaff) }

// SignUpSent is the key that notifies a moderator of a sign-up. It is written with the account.
func SignUpSent(user, moderator string) store.Key { return pair(FamilySignUpSent, user, moderator) }

// ReportSent is the key that notifies a moderator of a report. It is written with the report.
func ReportSent(r social.Report, moderator string) store.Key {
	return pair(FamilyReportSent, r.User, r.ID+separator+cmp.Or(r.Reporter, r.User)+separator+moderator)
}

// Warned is the key that notifies an account of an action. The account is also the notification's
// actor, since the moderator is not named.
func Warned(a social.Action) store.Key { return pair(FamilyWarned, a.User, a.ID+separator+a.User) }

// RecordID returns the id of the report or action that a notification is about, or "".
func (t StoredNotification) RecordID() string { return Last(store.Key{Sort: t.Record}) }

// Reported returns the id of the account that a notification of a report is about.
func (t StoredNotification) Reported() string { return First(store.Key{Sort: t.Record}) }

// NewCaseDelivery returns the mutation that queues an event about a report or an action, unless it is queued. The details
// have its ID in place of a post's. dated is an ID with the time of the event.
func NewCaseDelivery(user, webhook, event, dated, id string) store.Mutation {
	m := NewDeliveryOf(user, webhook, event, dated, EventDetails{Post: social.Post{ID: id, Visibility: social.Direct}})
	m.If = store.IfAbsent
	return m
}
