package schema

// The previous release stores home timelines. These are the rows that it needs from this one during an
// upgrade; see services/fanout/rules.

import (
	"slices"

	"grapevine/crdt"
	"grapevine/store"
)

// Home is the key of a post's entry in a reader's stored home timeline.
func Home(reader, post string) store.Key { return pair(FamilyHome, reader, post) }

// HighFollower is the key that marks an author whose posts get no such entries.
func HighFollower(author string) store.Key { return single(FamilyHighFollower, author) }

// Merged is the key that makes a stored home timeline include the posts of such an author.
func Merged(reader, author string) store.Key { return pair(FamilyMerged, reader, author) }

// IsAway reports whether a row of FamilyHomeState says that its reader gets no entries.
func IsAway(state crdt.Row) bool {
	return state.Exists() && !slices.ContainsFunc(state.Births, func(b crdt.Birth) bool { return len(b.Value) == 0 || b.Value[0] == 0 })
}
