package schema

import (
	"cmp"
	"fmt"
	"strings"
	"time"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// Reports and actions are stored in the slot of the account that they are about. So an action, its
// audit log entry, the notice to the account's owner and the resolution of the report are one
// write, which any side of a split with a copy of the account can make.

// Report is the key of a report in a state.
func Report(state, id string) store.Key {
	return store.Key{Slot: slot(id), Family: FamilyReport, Sort: state + separator + id}
}

// OldestReportsInSlot selects the reports of a state in the slot of an account, post or file. They include
// all reports on its account. after, if not empty, is the id of the last one already seen.
func OldestReportsInSlot(id, state, after string, limit int) store.Range {
	return ofIn(slot(id), FamilyReport, state, after, false, limit)
}

// ReportsInSlot selects the reports of a state in an account's slot, newest first.
func ReportsInSlot(user, state, after string, limit int) store.Range {
	return ofIn(slot(user), FamilyReport, state, after, true, limit)
}

// DecodeReport reads the row of a report, with the changes that moderators have made to it.
func DecodeReport(row crdt.Row) (social.Report, error) {
	r, err := DecodeDocument[social.Report](row)
	r.ExpiresAt = TimeOf(row, FieldReportExpires)
	if f, ok := row.Field(FieldAssignee); ok {
		r.Assignee = string(f.Value)
	}
	if reason := TextOf(row, FieldReportReason); reason != "" {
		if category, _ := social.CategoryOf(r.Reason); category == "" { // keep the reporter's own words
			r.Comment = strings.TrimSpace(r.Reason + "\n\n" + r.Comment)
		}
		r.Reason = reason
	}
	return r, err
}

// Evidence reads FieldEvidence.
func Evidence(report crdt.Row) (copies map[string]string, err error) {
	if f, ok := report.Field(FieldEvidence); ok {
		err = decodeDocument(f.Value, &copies)
	}
	return copies, err
}

// FileReport returns the mutations that open a report: its row, and its index row under the
// account. They fail with store.ErrExists if a report with this id has ever existed.
func FileReport(r social.Report, fields ...store.FieldValue) []store.Mutation {
	return []store.Mutation{
		{Key: Report(social.ReportOpen, r.ID), Op: store.Put, Value: Document(r), Fields: fields},
		{Key: pair(FamilyReported, r.User, duplicateKey(r)+r.ID), Op: store.Put, If: store.IfAbsent},
	}
}

// duplicateKey returns a key prefix that duplicate reports share.
func duplicateKey(r social.Report) string {
	var object string
	if r.Object != "" {
		object = social.DerivedID(0, time.UnixMilli(0), r.Object)
	}
	return cmp.Or(r.Post, r.Job, r.Against, r.Message, r.Channel, object, r.Kind) + separator + cmp.Or(r.Reporter, r.User) + separator
}

// LatestDuplicate selects the account's index row for the latest duplicate of r.
func LatestDuplicate(r social.Report) store.Range {
	rows := Of(FamilyReported, r.User, "", true, 1)
	rows.Prefix += duplicateKey(r)
	return rows
}

// ReportsOn selects an account's index rows for the reports on a post or, for reports without a
// post, for those of a kind.
func ReportsOn(user, subject string, limit int) store.Range {
	rows := Of(FamilyReported, user, "", true, limit)
	rows.Prefix += subject + separator
	return rows
}

// Last returns the last part of the Sort of a key.
func Last(k store.Key) string { return k.Sort[strings.LastIndex(k.Sort, separator)+1:] }

// Action is the key of an entry of the audit log.
func Action(id string) store.Key { return single(FamilyAction, id) }

// ActionsInSlot selects the entries of the audit log in an account's slot, newest first. They include all about it.
func ActionsInSlot(user, after string, limit int) store.Range {
	return store.Range{Slot: slot(user), Family: FamilyAction, After: after, Reverse: true, Limit: limit}
}

// ActionsSince selects the entries of the audit log in the slot of an id that are not older than it, oldest first.
func ActionsSince(id string, limit int) store.Range {
	const timeChars = 10
	return store.Range{Slot: slot(id), Family: FamilyAction, After: id[:min(len(id), timeChars)], Limit: limit}
}

// ModerationNote is the key of a note on an account. Its value is a Document of a social.ModerationNote.
func ModerationNote(user, id string) store.Key { return pair(FamilyModerationNote, user, id) }

// PutAction returns the mutation that adds an entry to the audit log.
func PutAction(a social.Action) store.Mutation {
	return store.Mutation{Key: Action(a.ID), Op: store.Put, Value: Document(a)}
}

// PutActionNotice returns the mutation that notifies an account's owner of an action, without
// naming the moderator. excerpt identifies a post that the action removed; it may be empty.
func PutActionNotice(a social.Action, excerpt string) store.Mutation {
	m := store.Mutation{
		Key: Notice(a.User, a.ID), Op: store.Put, Value: EncodeNotice(social.Notice{Kind: social.NoticeModerated, At: a.CreatedAt}),
		Fields: []store.FieldValue{Text(FieldNoticeAct, string(a.Action)), Text(FieldNoticeReason, a.Reason), Text(FieldNoticePost, a.Post)},
	}
	if !a.EndsAt.IsZero() {
		m.Fields = append(m.Fields, Time(FieldNoticeEnd, a.EndsAt))
	}
	if excerpt != "" {
		m.Fields = append(m.Fields, Text(FieldNoticeText, excerpt))
	}
	return m
}

// Setting is the key of one of social.Settings. All settings and filters are in one slot.
func Setting(name string) store.Key { return pair(FamilySetting, social.Operators, name) }

// community is the placeholder owner in the keys of the community's description. It is in the slot
// of social.Operators, with the settings and the community's image.
var community = social.DerivedID(0, time.UnixMilli(0), "community")

// CommunityPart is the key of one field of social.Community. Its value is a Document with only that
// field.
func CommunityPart(name string) store.Key { return pair(FamilySetting, community, name) }

// CommunityParts selects all rows of CommunityPart.
func CommunityParts() store.Range { return Of(FamilySetting, community, "", false, social.MaxPage) }

// communityDocuments is like community. Its rows are long, so CommunityParts does not select them.
var communityDocuments = social.DerivedID(0, time.UnixMilli(0), "community documents")

// CommunityDocument is the key of the terms or the privacy policy. Its value is a Document of a
// social.Document.
func CommunityDocument(kind social.DocumentKind) store.Key {
	return pair(FamilySetting, communityDocuments, string(kind))
}

// Filter is the key of a filter.
func Filter(id string) store.Key { return pair(FamilyFilter, social.Operators, id) }

// Invite is the key of an invitation.
func Invite(code string) store.Key { return single(FamilyInvite, code) }

// InviteUse is the key of the n-th use of an invitation.
func InviteUse(code string, n int) store.Key {
	return pair(FamilyInviteUse, code, fmt.Sprintf("%04d", n))
}

// AddressID returns the id that represents an email address in keys.
func AddressID(address string) string {
	address = strings.ToLower(address)
	return social.DerivedID(social.NameSlot(address), time.UnixMilli(0), "address", address)
}

// Address is the key that records that a user has confirmed an email address. Its reverse index row
// maps the address to the user.
func Address(user, address string) store.Key { return pair(FamilyAddress, user, AddressID(address)) }

// RecoveryCode is the key of a user's unused recovery code, by its hash.
func RecoveryCode(user, code string) store.Key {
	return pair(FamilyRecoveryCode, user, fmt.Sprintf("%x", ClaimKey(user, code)))
}

// AppealID returns the id of the appeal against an action.
func AppealID(action string) string {
	return social.DerivedID(uint16(slot(action)), social.TimeOf(action), "appeal", action)
}
