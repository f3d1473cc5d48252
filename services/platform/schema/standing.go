package schema

import (
	"cmp"
	"context"
	"fmt"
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
	case IsSet(row, FieldPending):
		return social.Pending
	case IsSet(row, FieldSilenced):
		return cmp.Or(DomainStanding(row), social.Silenced)
	}
	return DomainStanding(row)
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

// affectedChunk is the maximum number of keys that VisitAffectedPosts passes at once.
const affectedChunk = 500

// VisitAffectedPosts visits the keys of the posts whose discoverability is affected by a
// ReachChanged row.
func VisitAffectedPosts(ctx context.Context, rows store.Rows, reach store.Key, visit func(context.Context, []store.Key) error) error {
	user, what, _ := Split(reach)
	for after, more := "", what != ReachLock && what != ReachFollows; more; {
		entries, err := rows.Scan(ctx, Of(FamilyAuthorPost, user, after, false, affectedChunk))
		if err != nil {
			return fmt.Errorf("list posts of %s: %w", user, err)
		}
		keys := make([]store.Key, len(entries))
		for i, id := range Others(entries) {
			keys[i], after = Post(id), id
		}
		if err := visit(ctx, keys); err != nil {
			return err
		}
		more = len(entries) == affectedChunk
	}
	return nil
}

// Authors returns the user rows of the authors of posts, by id.
func Authors(ctx context.Context, rows store.Rows, posts []social.Post) (map[string]*crdt.Row, error) {
	if len(posts) == 0 {
		return nil, nil
	}
	authors, keys := make(map[string]*crdt.Row, len(posts)), make([]store.Key, 0, len(posts))
	for i := range posts {
		author := posts[i].Author
		if _, wanted := authors[author]; !wanted {
			authors[author], keys = nil, append(keys, User(author))
		}
	}
	found, err := rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read %d authors: %w", len(keys), err)
	}
	for i, k := range keys {
		authors[k.Sort] = &found[i]
	}
	return authors, nil
}
