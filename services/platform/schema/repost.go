package schema

import (
	"slices"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// A repost is a post without text. The user's Reposted or PrivatelyReposted row for the original names it.

// NewRepost returns the mutations that create the post of a repost, whose row has the key k. federates says whether
// other servers may hear of it.
func NewRepost(k store.Key, id string, isUnlisted bool, original social.Post, federates bool) []store.Mutation {
	p := social.Post{ID: id, Author: First(k), Visibility: social.Public}
	p.RepostOf, p.LocalOnly = original.ID, original.LocalOnly
	if k.Family == FamilyPrivatelyReposted {
		p.Visibility = social.Followers
	} else if isUnlisted {
		p.Visibility = social.Unlisted
	}
	post, listed := NewPost(p, "")
	if social.IsRemote(original.Author) {
		listed.Fields = append(listed.Fields, Flag(FieldFederates, true))
	}
	if federates { // its end is then an Undo, and not a Delete
		listed.Fields = append(listed.Fields, Flag(FieldIsRepost, true))
	}
	return []store.Mutation{post, listed}
}

// PutRepost returns the mutation that adds a birth to the row of a repost.
func PutRepost(k store.Key, id string, isUnlisted bool) store.Mutation {
	put := AddBirth(k, []byte(id))
	if isUnlisted {
		put.Fields = []store.FieldValue{Flag(FieldUnlistedRepost, true)}
	}
	return put
}

// RepeatRepost is PutRepost for a row that exists. As in txn.Affirm, the first birth stays, and the new one replaces
// earlier repeats.
func RepeatRepost(k store.Key, row crdt.Row, isUnlisted bool) store.Mutation {
	first, _ := row.First()
	put := PutRepost(k, string(first.Value), isUnlisted)
	for _, b := range row.Births {
		if b.Dot != first.Dot && string(b.Value) == string(first.Value) {
			put.Ends = append(put.Ends, b.Dot)
		}
	}
	return put
}

// RepostRemoval returns the mutations that delete a user's reposts of a post, given their row and its key. A repost
// that is not in row yet keeps its birth, since that is the only way to find it.
func RepostRemoval(k store.Key, row crdt.Row) []store.Mutation {
	return append(repostPostsRemoval(k, row), RemoveAsRead(k, row))
}

// Unrepost is RepostRemoval for a user's decision, which also ends the earlier reposts that row lacks. row must be
// read in the same transaction.
func Unrepost(k store.Key, row crdt.Row) []store.Mutation {
	return append(repostPostsRemoval(k, row), SwitchOff(k))
}

func repostPostsRemoval(k store.Key, row crdt.Row) (ms []store.Mutation) {
	for _, id := range RepostsIn(row) {
		ms = append(ms, RepostPostRemoval(k, id)...)
	}
	return ms
}

// RepostsIn returns the IDs that the row of a repost names, each once.
func RepostsIn(row crdt.Row) (ids []string) {
	for _, b := range row.Births {
		ids = append(ids, string(b.Value))
	}
	slices.Sort(ids)
	return slices.Compact(ids)
}

// RepostPostRemoval is PostRemoval for the post of a repost, whose row has the key k. A member's may be local-only,
// which the key does not tell. The change feed has no repost as a post, so the public one can omit all these deletions.
func RepostPostRemoval(k store.Key, id string) (ms []store.Mutation) {
	if k.Family == FamilyPrivatelyReposted || !social.IsRemote(First(k)) {
		ms = append(ms, store.Mutation{Key: NeverPublic(id), Op: store.Put})
	}
	return append(ms, PostRemoval(First(k), id)...)
}
