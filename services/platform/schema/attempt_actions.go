package schema

import (
	"cmp"
	"slices"

	"grapevine/crdt"
	"grapevine/crdt/hlc"
	"grapevine/store"
)

// Undoing an action on an attempt leaves its time under that attempt's ID, where nothing lists it. So a like, bookmark
// or repost of a merged post names the other attempts, and ends if one of them has a later removal.

// attemptsRecord is the value of FieldAttempts.
type attemptsRecord struct {
	_   struct{} `cbor:",toarray"`
	IDs []string
	At  hlc.Timestamp // of the original, if the birth is a copy of an action on an attempt
}

func attemptsOf(action crdt.Row, b crdt.Birth) (r attemptsRecord) {
	if value, found := fieldOf(action, b, FieldAttempts); found {
		_ = decoding.Unmarshal(value, &r) // a malformed one names no attempt
	}
	return r
}

// NamedAttempts returns the attempts that a like, bookmark or repost names, ascending.
func NamedAttempts(action crdt.Row, further ...string) []string {
	ids := slices.Clone(further)
	for _, b := range action.Births {
		ids = append(ids, attemptsOf(action, b).IDs...)
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// NameAttempts returns the mutation, if any, that makes a like, bookmark or repost name some attempts.
func NameAttempts(action store.Entry, ids []string) []store.Mutation {
	last, exists := action.Row.Last()
	r := attemptsRecord{IDs: NamedAttempts(action.Row, ids...), At: attemptsOf(action.Row, last).At}
	if !exists || len(r.IDs) == len(NamedAttempts(action.Row)) {
		return nil
	}
	return []store.Mutation{Set(action.Key, store.FieldValue{ID: FieldAttempts, Value: encode(r)})}
}

// MovedFrom returns the field for the copy of a like, bookmark or repost of an attempt.
func MovedFrom(action store.Entry) store.FieldValue {
	r := attemptsRecord{IDs: NamedAttempts(action.Row, Other(action.Key)), At: ActedAt(action.Row)}
	return store.FieldValue{ID: FieldAttempts, Value: encode(r)}
}

// ActedAt returns when a like, bookmark or repost was last made, on whichever attempt.
func ActedAt(action crdt.Row) (at hlc.Timestamp) {
	for _, b := range action.Births {
		at = max(at, cmp.Or(attemptsOf(action, b).At, b.Time))
	}
	return at
}

// settleAction returns the mutations, if any, that end a like, bookmark or repost that was undone later on any attempt,
// or the original of one that stands. So no node has both, and removes only the original.
func settleAction(action store.Entry, get func(store.Key) crdt.Row) []store.Mutation {
	k := action.Key
	isRepost := k.Family == FamilyReposted || k.Family == FamilyPrivatelyReposted
	if !isRepost && k.Family != FamilyLiked && k.Family != FamilyBookmarked || !IsSet(action.Row, FieldAttempts) {
		return nil
	}
	at, removedAt := ActedAt(action.Row), action.Row.RemovedAt
	var originals []store.Mutation
	for _, attempt := range NamedAttempts(action.Row) {
		key := pair(k.Family, First(k), attempt)
		other := get(key)
		removedAt = max(removedAt, other.RemovedAt)
		if other.Exists() && ActedAt(other) == at && slices.Equal(RepostsIn(other), RepostsIn(action.Row)) {
			originals = append(originals, RemoveAsRead(key, other))
		}
	}
	if removedAt < at {
		return originals
	}
	ms := []store.Mutation{RemoveAsRead(k, action.Row)}
	for _, id := range RepostsIn(action.Row) {
		if isRepost && get(Post(id)).Exists() {
			ms = append(ms, RepostPostRemoval(k, id)...)
		}
	}
	return ms
}

// IsOnForAny reports whether a switch, such as a mute, is on for a post, given its rows under all IDs of the post.
func IsOnForAny(rows []crdt.Row) bool {
	var on, off hlc.Timestamp
	for _, row := range rows {
		on, off = max(on, row.Time()), max(off, row.RemovedAt)
	}
	return on > off
}
