package restore

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// This file changes the rows of a backup so that they are no more open than the account's schema.LastState. What
// that does not confirm is closed, with a note for the operator.

const (
	noteUnknown = "its last privacy settings are no longer known, so it is locked, search leaves it out, its follows are private, " +
		"and new posts are for followers; its owner can change that in Settings"
	noteBlocks   = "blocks, mutes and content warnings that it added after the backup may be missing, so it is locked; ask its owner to check them"
	noteAddress  = "its email address was removed, because it may have changed after the backup"
	notePassword = "nobody can log in to it, because its password or second factor may have changed after the backup; give its owner a code " +
		"from `grapevine user reset @%s%s`. Its webhooks and scheduled posts are disabled until its owner enables them"
	noteRole       = "it is no longer %s; once its owner has secured it, use `grapevine user role`"
	noteStanding   = "it is %s, as far as the cluster knows what moderators have done; see `grapevine user history`"
	noteDisabled   = "webhooks and scheduled posts that may have changed after the backup are disabled until its owner enables them"
	notePrivate    = "buckets and objects whose permissions may have changed after the backup are private"
	noteLeftOut    = "its %s were left out, because they may have been removed after the backup"
	noteRequests   = "its followers are now follow requests, because some may have been removed after the backup"
	noteWarnings   = "posts that got a content warning after the backup have a generic one"
	genericWarning = "Content warning"
)

// closeCredential returns the fields that take from a saved credential what was no longer valid.
func (now state) closeCredential(saved crdt.Row, name string, run *progress) (fields []store.FieldValue, canLogIn bool) {
	c, _ := schema.DecodeCredential(saved) // a malformed one matches nothing
	had := func(field uint8, value string) bool { return now.last.HadCredential(now.id, field, value) }
	fields = []store.FieldValue{schema.Text(schema.FieldNewFactor, "")}
	if had(schema.FieldFactor, c.LastPasskey) {
		c.Factor, fields = "", append(fields, schema.Text(schema.FieldFactor, ""))
	}
	if !had(schema.FieldEmail, c.Email) {
		if fields = append(fields, schema.Text(schema.FieldEmail, ""), schema.Text(schema.FieldNewEmail, "")); c.Email != "" {
			run.Notes = append(run.Notes, noteAddress)
		}
	}
	hadFactor := had(schema.FieldFactor, c.Factor+c.LastPasskey)
	if hadFactor && had(schema.FieldHash, c.PHC) {
		return fields, true
	}
	fields = append(fields, schema.Text(schema.FieldHash, ""), schema.Text(schema.FieldReset, run.Run))
	flag := ""
	if hadFactor { // otherwise a mailed code would be a way around the factor that is lost
		fields = append(fields, schema.Text(schema.FieldAuthorized, run.Run))
	} else if c.Factor+c.LastPasskey != "" {
		flag = " --two-factor"
	}
	run.Notes = append(run.Notes, fmt.Sprintf(notePassword, name, flag))
	return fields, false
}

// closeUser returns a saved user row with the account's last settings, standing and role.
func (now state) closeUser(row crdt.Row, history schema.History, taken time.Time, canLogIn bool, run *progress) crdt.Row {
	if row = withChanges(row, now.last.Settings.Fields()...); now.last.Settings == nil {
		run.Notes = append(run.Notes, noteUnknown)
		row = withChanges(replay(row, history, taken),
			schema.Flag(schema.FieldLocked, true), schema.Flag(schema.FieldPrivateFollows, true),
			schema.Flag(schema.FieldUnsearchable, true), schema.Flag(schema.FieldUndiscoverable, true), schema.Flag(schema.FieldUnindexed, true),
			schema.Text(schema.FieldDefaultVisibility, string(schema.PostingDefaults(row).Visibility.Narrower(social.Followers))))
	}
	if !now.last.IsKnown() || now.last.IsPartial {
		row, run.Notes = withChanges(row, schema.Flag(schema.FieldLocked, true)), append(run.Notes, noteBlocks)
	}
	if role := schema.TextOf(row, schema.FieldRole); role != "" && !canLogIn {
		row, run.Notes = withChanges(row, schema.Text(schema.FieldRole, "")), append(run.Notes, fmt.Sprintf(noteRole, role))
	}
	row = withChanges(row, history.Corrections(row, schema.AccountSanctions()...)...)
	if standing := schema.StandingOf(row); standing != "" {
		run.Notes = append(run.Notes, fmt.Sprintf(noteStanding, standing))
	}
	return row
}

// withChanges is schema.WithFields for the fields that differ, so that the others keep their times.
func withChanges(row crdt.Row, fields ...store.FieldValue) crdt.Row {
	return schema.WithFields(row, slices.DeleteFunc(fields, func(f store.FieldValue) bool { return schema.TextOf(row, f.ID) == string(f.Value) })...)
}

// replay applies to a saved user row what moderators have done since, apart from what History.Corrections lifts.
func replay(row crdt.Row, history schema.History, taken time.Time) crdt.Row {
	for _, a := range history {
		hasBoth := schema.IsSet(row, schema.FieldSuspended) && schema.IsSet(row, schema.FieldSilenced)
		switch act := a.Action.Action; {
		case a.CreatedAt.Before(taken.Add(-time.Minute)): // clocks differ
		case act == social.ActSuspend:
			row = withChanges(row, schema.Text(schema.FieldSuspended, a.ID))
		case act == social.ActSilence:
			row = withChanges(row, schema.Text(schema.FieldSilenced, a.ID))
		case act == social.ActRestore && a.IsLegacy && a.Post == "" && !hasBoth: // of two, it may have lifted either
			row = withChanges(row, schema.Flag(schema.FieldSuspended, false), schema.Flag(schema.FieldSilenced, false))
		case act == social.ActApprove && a.Post == "":
			row = withChanges(row, schema.Flag(schema.FieldPending, false))
		case act == social.ActRole && a.Reason == string(social.RoleMember):
			row = withChanges(row, schema.Text(schema.FieldRole, ""))
		case act == social.ActRole:
			row = withChanges(row, schema.Text(schema.FieldRole, a.Reason))
		}
	}
	return row
}

// close returns what to restore for a row that may come back, and a note if that is less than its owner may expect.
func (a account) close(ctx context.Context, e store.Entry) (_ []store.Entry, note string, _ error) {
	with := func(fields ...store.FieldValue) []store.Entry {
		return []store.Entry{{Key: e.Key, Row: withChanges(e.Row, fields...)}}
	}
	switch f := e.Key.Family; {
	case f == schema.FamilyPost:
		rows, note := a.closePost(e)
		return rows, note, nil
	case f == schema.FamilyObject && a.wasRemoved(e, social.Item{Object: strings.TrimPrefix(e.Key.Sort, a.id+"/")}),
		f == schema.FamilyProfilePicture && a.wasRemoved(e, social.Item{Profile: true}):
		return nil, "", nil
	case f == schema.FamilyChannel &&
		a.wasRemoved(e, social.Item{Channel: social.PrivateChannel(a.id, schema.Other(e.Key))}):
		for i := range e.Row.Births {
			e.Row.Births[i].Value = []byte(social.RemovedTitle)
		}
	case f == schema.FamilyFollowing && schema.Other(e.Key) == a.id && a.Locked:
		if !a.ties.Accounts.Has(e.Key) {
			return []store.Entry{schema.Beside(e.Row, store.Mutation{Key: schema.Applied(schema.First(e.Key), a.id)})}, noteRequests, nil
		}
		e.Row.Births[0].Value = schema.Approved // the lock may seem older than the follow
	case f == schema.FamilyChannelMember && schema.Account(e.Key) != a.id && !a.ties.Accounts.Has(e.Key):
		return nil, fmt.Sprintf(noteLeftOut, "memberships of private channels"), nil
	case f == schema.FamilyAcceptedSender && schema.Account(e.Key) != a.id && !a.ties.Accounts.Has(e.Key):
		return nil, "", nil // its next mention asks again
	case schema.Account(e.Key) != a.id, !schema.KindOf(f).InLastState(schema.Grants), f == schema.FamilyJob && !schema.IsScheduledPost(e):
	case f == schema.FamilyBucket:
		if (schema.IsSet(e.Row, schema.FieldBucketPolicy) || schema.IsSet(e.Row, schema.FieldBucketPublic)) && !a.last.HadUnchanged(e) {
			return with(schema.Text(schema.FieldBucketPolicy, ""), schema.Flag(schema.FieldBucketPublic, false)), notePrivate, nil
		}
	case f == schema.FamilyObject:
		if stays, err := a.mayStayPublic(ctx, e); !stays {
			return with(schema.Flag(schema.FieldObjectPublic, false)), notePrivate, err
		}
	case f == schema.FamilyPasskey && !a.last.Had(e.Key) && !a.last.Lacked(e.Key): // without it, the password would be enough
		return with(schema.Text(schema.FieldAuthorized, "never")), "", nil
	case a.last.Lacked(e.Key):
		return nil, "", nil
	case f == schema.FamilyWebhook, f == schema.FamilyJob:
		if !a.last.HadUnchanged(e) {
			return with(schema.Text(schema.FieldAuthorized, "never")), noteDisabled, nil
		}
	case !a.last.Had(e.Key):
		return nil, fmt.Sprintf(noteLeftOut, schema.KindOf(f).Name), nil
	}
	return with(), "", nil
}

// wasRemoved reports whether a moderator has removed an item since its row was created.
func (a account) wasRemoved(e store.Entry, item social.Item) bool {
	created, _ := e.Row.Last()
	return a.history.HasRemoved("", item, created.Time.Time())
}

// withoutRemovedProfile clears the profile in a saved user row, if a moderator has done that since the backup.
func withoutRemovedProfile(row crdt.Row, history schema.History, taken time.Time) crdt.Row {
	if !history.HasRemoved("", social.Item{Profile: true}, taken) {
		return row
	}
	return withChanges(row, schema.Text(schema.FieldDisplayName, ""), schema.Text(schema.FieldBio, ""),
		schema.Text(schema.FieldData, ""),
		schema.Text(schema.FieldAvatar, ""), schema.Text(schema.FieldHeader, ""), schema.Text(schema.FieldProfile, ""))
}

// mayStayPublic reports whether an object can keep its ACL. A later policy of its bucket may have overridden that.
func (a account) mayStayPublic(ctx context.Context, object store.Entry) (bool, error) {
	if !schema.IsSet(object.Row, schema.FieldObjectPublic) {
		return true, nil
	}
	bucket, _ := schema.Parent(object.Key)
	found, err := a.read(ctx, bucket)
	return a.last.HadUnchanged(object) && a.last.HadUnchanged(store.Entry{Key: bucket, Row: found[0]}), err
}

// closePost gives a post the limits that its author, moderators and the author whom it quotes have set since.
func (a account) closePost(e store.Entry) (rows []store.Entry, note string) {
	id, limits := e.Key.Sort, a.last.LimitsOf(e.Key)
	if a.history.HasRemoved(id, social.Item{}, time.Time{}) {
		return nil, ""
	}
	for _, act := range a.history {
		switch {
		case act.Post != id:
		case act.Action.Action == social.ActMarkSensitive:
			e.Row = withChanges(e.Row, schema.Text(schema.FieldMarked, act.ID))
		case act.Action.Action == social.ActRestore && act.IsLegacy:
			e.Row = withChanges(e.Row, schema.Flag(schema.FieldMarked, false))
		}
	}
	fields := a.history.Corrections(e.Row, schema.SensitiveMark(id))
	if limits.IsSensitive {
		fields = append(fields, schema.Flag(schema.FieldSensitive, true))
	}
	if limits.HasWarning && !schema.IsSet(e.Row, schema.FieldWarning) {
		fields, note = append(fields, schema.Text(schema.FieldWarning, genericWarning)), noteWarnings
	}
	if limits.ReplyPolicy != "" {
		fields = append(fields, schema.Text(schema.FieldReplyPolicy, string(limits.ReplyPolicy)))
	}
	if limits.QuotePolicy != "" {
		fields = append(fields, schema.Text(schema.FieldQuotePolicy, string(limits.QuotePolicy)))
	}
	if quoted := schema.TextOf(e.Row, schema.FieldQuote); limits.IsQuoteRevoked && quoted != "" {
		fields = append(fields, schema.Text(schema.FieldQuote, ""), schema.Flag(schema.FieldQuoteRevoked, true))
		rows = append(rows, schema.Beside(e.Row, store.Mutation{Key: schema.RevokedQuote(id, quoted)}))
	}
	return append(rows, store.Entry{Key: e.Key, Row: withChanges(e.Row, fields...)}), note
}
