package schema

import (
	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// Public reports whether store.IndexRange.Public selects a row: a member's public post that is not a repost.
// An undecided post may become public later, but a public post stays public.
func Public(f store.Family, row crdt.Row) bool {
	if f != FamilyPost {
		return false
	}
	if _, repost := row.Field(FieldRepostOf); repost || IsSet(row, FieldOrigin) {
		return false
	}
	if IsSet(row, FieldDecided) {
		var p social.Post
		return applyDecision(&p, row) == nil && p.Visibility == social.Public
	}
	var rec postRecord
	value, err := birthValue(row)
	return err == nil && decode(value, &rec, &rec.Version, postVersion) == nil && rec.Visibility == visibilityNumber(social.Public)
}
