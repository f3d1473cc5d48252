package live

import (
	"time"

	"grapevine/crdt/causal"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// list identifies a followed list: the rows of an owner in a slot and family. A home timeline,
// public and changed have no rows.
type list struct {
	Slot   store.Slot
	Family store.Family
	Owner  string
}

// everyone is the owner of public. No id, tag or channel has this name.
const everyone = "*"

var public = list{Family: schema.FamilyPost, Owner: everyone}

// listOf returns the list to which a two-part key belongs.
func listOf(k store.Key) list {
	owner, _, _ := schema.Split(k)
	return list{Slot: k.Slot, Family: k.Family, Owner: owner}
}

// followed reports whether rows of a family form lists that can be followed.
func followed(f store.Family) bool {
	switch f {
	case schema.FamilyDirect, schema.FamilyAuthorPost, schema.FamilyTagged, schema.FamilyNotification, schema.FamilyChannelMessage:
		return true
	}
	return false
}

// newest selects the last rows of the list. Rows are ordered by the times of their ids.
func (l list) newest(limit int) store.Range {
	switch l.Family {
	case schema.FamilyTagged:
		return schema.TaggedWith(l.Owner, "", true, limit)
	case schema.FamilyChannelMessage:
		return schema.InChannel(l.Owner, "", true, limit)
	default:
		return schema.Of(l.Family, l.Owner, "", true, limit)
	}
}

// entry is a row that was added to a list: the second part of its key, and the write that
// created it, zero if unknown.
type entry struct {
	ID  string
	Dot causal.Dot
	// change is set if the entry is a change to a post instead of a new post.
	change *change
	// tried is when a stream first failed to send it, if it has.
	tried *time.Time
}

// entriesOf converts rows, newest first, to entries, oldest first.
func entriesOf(rows []store.Entry) []entry {
	all := make([]entry, len(rows))
	for i, e := range rows {
		last, _ := e.Row.Last()
		all[len(rows)-1-i] = entry{ID: schema.Other(e.Key), Dot: last.Dot}
	}
	return all
}
