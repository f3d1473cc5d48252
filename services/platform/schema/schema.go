// Package schema defines how the domain is stored: the families of rows, their keys, and the encodings
// of their values. It reads and writes nothing.
//
// All of a user's data is in the user's slot, a post is in its author's slot, a claim to a username
// is in the name's slot, and the posts with a hashtag are listed in the tag's slot. The files
// families_*.go declare every family with its fields; Kind explains a declaration.
//
// A source row records a user's action. A reverse index row repeats it in the slot of the target
// account, post or channel; its value, a Cause, records when the source was written. All other rows
// are derived too. services/fanout writes them, or they are written together with their source if
// both are in one slot.
package schema

import (
	"crypto/sha256"
	"encoding/base64"
	"strings"
	"time"

	"github.com/oklog/ulid/v2"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// separator separates the two halves of a sort key. Ids, hashes and names never contain it.
const separator = "/"

// slot returns the slot of an id. Anything else addresses slot 0, where nothing is stored
// under it.
func slot(id string) store.Slot {
	s, _ := social.SlotOf(id)
	return store.Slot(s)
}

func single(f store.Family, id string) store.Key {
	return store.Key{Slot: slot(id), Family: f, Sort: id}
}

func pair(f store.Family, owner, other string) store.Key {
	return store.Key{Slot: slot(owner), Family: f, Sort: owner + separator + other}
}

// User is the key of an account.
func User(user string) store.Key { return single(FamilyUser, user) }

// Credential is the key of an account's credentials. The row outlives the user row of a
// deleted account until everything derived from the account is removed.
func Credential(user string) store.Key { return single(FamilyCredential, user) }

// Name is the key of the claim to a username.
func Name(name string) store.Key {
	return store.Key{Slot: store.Slot(social.NameSlot(name)), Family: FamilyName, Sort: social.FoldName(name)}
}

// Succession is the key of a row stored with the claim to a name. If several requests try to take
// over an abandoned claim, only the one that creates this row succeeds.
func Succession(name, abandoned string) store.Key {
	k := Name(name)
	k.Sort += separator + abandoned
	return k
}

// Following is the key that records that follower follows followee.
func Following(follower, followee string) store.Key { return pair(FamilyFollowing, follower, followee) }

// Follower is the key of Following's reverse index row on the followee's side.
func Follower(followee, follower string) store.Key { return pair(FamilyFollower, followee, follower) }

// Post is the key of a post.
func Post(post string) store.Key { return single(FamilyPost, post) }

// AuthorPost is the key of a post's entry in its author's list of posts. The row outlives
// a deleted post until everything derived from the post is removed.
func AuthorPost(author, post string) store.Key { return pair(FamilyAuthorPost, author, post) }

// Idempotency is the key of the outcome of a user's request with an Idempotency-Key.
func Idempotency(user, key string) store.Key {
	sum := sha256.Sum256([]byte(key))
	return pair(FamilyIdempotency, user, base64.RawURLEncoding.EncodeToString(sum[:16]))
}

// Revoked is the key that marks a token as logged out by its user.
func Revoked(user, token string) store.Key { return pair(FamilyRevoked, user, token) }

// Notice is the key of a message from the system to a user.
func Notice(user, notice string) store.Key { return pair(FamilyNotice, user, notice) }

// FormerName is the key of a name that a user has had. It keeps the claim from counting as abandoned.
func FormerName(user, name string) store.Key { return pair(FamilyFormerName, user, name) }

// Departed is the key that marks an account and all its data as deleted. The row holds only the id, and
// stays unless the account is restored. It makes fan-out remove rows that arrive later from nodes that had not
// received the deletion.
func Departed(user string) store.Key { return single(FamilyDeparted, user) }

// Split returns the two halves of the Sort of a two-part key, and false for
// another key.
func Split(k store.Key) (owner, other string, ok bool) {
	return strings.Cut(k.Sort, separator)
}

// First returns the first half of the Sort of a two-part key, and all of any other.
func First(k store.Key) string {
	first, _, _ := Split(k)
	return first
}

// Other returns the second half of the Sort of a two-part key.
func Other(k store.Key) string {
	_, other, _ := Split(k)
	return other
}

// Of selects up to limit rows of a two-part family that belong to owner, in the
// order of the second half, or in reverse. After, when not empty, is the second
// half of the last row already seen.
func Of(f store.Family, owner, after string, reverse bool, limit int) store.Range {
	return ofIn(slot(owner), f, owner, after, reverse, limit)
}

// ofIn is like Of, for an owner that is not an id and is stored in the given slot.
func ofIn(s store.Slot, f store.Family, owner, after string, reverse bool, limit int) store.Range {
	r := store.Range{Slot: s, Family: f, Prefix: owner + separator, Reverse: reverse, Limit: limit}
	if after != "" {
		r.After = r.Prefix + after
	}
	return r
}

// Gone returns the mutation that marks a credential or author post row as deleted.
func Gone(k store.Key) store.Mutation {
	return store.Mutation{Key: k, Op: store.Update, Fields: []store.FieldValue{{ID: FieldGone, Value: []byte{1}}}}
}

// IsGone reports whether a credential or author post row is marked.
func IsGone(row crdt.Row) bool {
	_, gone := row.Field(FieldGone)
	return gone
}

// PostRemoval returns the mutations that delete a post. Fan-out removes what is derived
// from it in other slots.
func PostRemoval(author, post string) []store.Mutation {
	return []store.Mutation{
		{Key: Post(post), Op: store.Remove},
		Gone(AuthorPost(author, post)),
	}
}

// Others returns the second halves of the keys of entries of a two-part family.
func Others(entries []store.Entry) []string {
	ids := make([]string, len(entries))
	for i, e := range entries {
		ids[i] = Other(e.Key)
	}
	return ids
}

// Earliest returns the smallest id that can be made at this time or later, and "" for the
// zero time. Ids have millisecond precision.
func Earliest(at time.Time) string {
	if at.IsZero() {
		return ""
	}
	ms := at.UnixMilli()
	if at.Nanosecond()%int(time.Millisecond) != 0 {
		ms++
	}
	var id ulid.ULID
	if err := id.SetTime(uint64(max(ms, 0))); err != nil {
		return MaxID
	}
	return id.String()
}

// MaxID sorts after all ids.
const MaxID = "7ZZZZZZZZZZZZZZZZZZZZZZZZZ"
