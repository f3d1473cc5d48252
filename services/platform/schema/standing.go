package schema

import (
	"cmp"
	"time"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// Flag returns the value of a boolean field.
func Flag(field uint8, on bool) store.FieldValue {
	if on {
		return store.FieldValue{ID: field, Value: []byte{1}}
	}
	return store.FieldValue{ID: field}
}

// Text returns the value of a text field.
func Text(field uint8, s string) store.FieldValue {
	return store.FieldValue{ID: field, Value: []byte(s)}
}

// TextOf returns the value of a field, "" if it has none.
func TextOf(row crdt.Row, field uint8) string {
	f, _ := row.Field(field)
	return string(f.Value)
}

// Time returns the value of a time field, with millisecond precision.
func Time(field uint8, t time.Time) store.FieldValue {
	return store.FieldValue{ID: field, Value: EncodeTime(t)}
}

// TimeOf returns the value of a field, the zero time if it has none.
func TimeOf(row crdt.Row, field uint8) time.Time {
	f, _ := row.Field(field)
	if t, err := decodeTime(f.Value); err == nil {
		return t
	}
	return time.Time{}
}

// IsSet reports whether a field has a value that is not empty.
func IsSet(row crdt.Row, field uint8) bool {
	f, _ := row.Field(field)
	return len(f.Value) > 0
}

// Set returns the mutation that writes fields. It fails with store.ErrNotFound if the row is gone.
func Set(k store.Key, fields ...store.FieldValue) store.Mutation {
	return store.Mutation{Key: k, Op: store.Update, If: store.IfExists, Fields: fields}
}

// StandingOf reads the standing in a user row. Each standing has its own field, so that if two
// sides of a split set different ones, the more severe wins.
func StandingOf(row crdt.Row) social.Standing {
	switch {
	case IsSet(row, FieldSuspended), IsSet(row, FieldSuspendedThere):
		return social.Suspended
	case IsSet(row, FieldPending), IsSet(row, FieldUnconfirmed):
		return social.Pending
	case IsSet(row, FieldSilenced):
		return cmp.Or(DomainStanding(row), social.Silenced)
	}
	return DomainStanding(row)
}

// IsLockedOut reports whether nothing may act for the account of a user row.
func IsLockedOut(row crdt.Row) bool { return StandingOf(row).Hidden() || IsSet(row, FieldDisabled) }

// SetStanding returns the mutations that change fields on which StandingOf depends.
func SetStanding(user string, fields ...store.FieldValue) []store.Mutation {
	return []store.Mutation{Set(User(user), fields...), ReachChanged(user, ReachStanding)}
}

// DomainStanding reads the standing that the rule for its domain gives to a remote account.
func DomainStanding(row crdt.Row) social.Standing {
	return social.Standing(TextOf(row, FieldDomainStanding))
}

// MutedWords reads a user row.
func MutedWords(row crdt.Row) ([]string, error) { return decodeTexts(row, FieldMutedWords) }

// The aspects of an account's reach that can change.
const (
	ReachStanding = "standing"
	ReachSearch   = "search"
	ReachLock     = "lock"
	ReachFollows  = "follows"
)

// ReachChanged returns the mutation to write along with a change in who can find or follow an
// account. The change log names rows, not fields, so this row signals its readers to recheck all of
// the account's posts or followers, which they need not do for a new bio.
func ReachChanged(user, what string) store.Mutation {
	return store.Mutation{Key: pair(FamilyReach, user, what), Op: store.Put}
}
