package schema

import (
	"bytes"
	"cmp"
	"maps"
	"slices"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/services/social"
	"grapevine/store"
)

// A node that has not heard of a merge can still change the attempt that is gone. That update meets a row that has
// ended, so a change is also a birth of the key's row.

// ChangePost returns the mutations that set fields of a post, or of the post that it has been merged into. The first
// is that of its row.
func ChangePost(p social.Post, fields ...store.FieldValue) []store.Mutation {
	return append([]store.Mutation{Set(Post(p.ID), fields...)}, ChangedAttempt(p, fields)...)
}

// ChangedAttempt returns the other mutations of ChangePost, if any.
func ChangedAttempt(p social.Post, fields []store.FieldValue) []store.Mutation {
	if p.KeyHash == "" || len(fields) == 0 {
		return nil
	}
	values := map[uint8][]byte{}
	for _, f := range fields {
		values[f.ID] = f.Value
	}
	change := AddBirth(pair(FamilyIdempotency, p.Author, p.KeyHash), []byte(p.ID))
	change.Fields = []store.FieldValue{{ID: FieldChangedAttempt, Value: encode(values)}}
	return []store.Mutation{change}
}

// change is a birth that ChangedAttempt has added.
type change struct {
	crdt.Birth
	fields map[uint8][]byte // without those that a later change sets too
}

// changesIn returns the changes of a request's attempts, latest first.
func changesIn(key crdt.Row, ids []string) (changes []change) {
	for _, b := range key.Births {
		value, isChange := fieldOf(key, b, FieldChangedAttempt)
		if c := (change{Birth: b}); isChange && slices.Contains(ids, string(b.Value)) {
			_ = decoding.Unmarshal(value, &c.fields) // a malformed one changes nothing
			changes = append(changes, c)
		}
	}
	slices.SortFunc(changes, func(a, b change) int { return cmp.Or(cmp.Compare(b.Time, a.Time), b.Dot.Compare(a.Dot)) })
	for i, later := range changes {
		for _, c := range changes[i+1:] {
			for id := range later.fields {
				maps.DeleteFunc(c.fields, func(earlier uint8, _ []byte) bool { return replaces(id, earlier) })
			}
		}
	}
	return changes
}

// replaces reports whether setting a field of a post outdates one that was set earlier.
func replaces(later, earlier uint8) bool {
	return later == earlier || later == FieldEdit && describesText(earlier)
}

// forgetChanges returns the mutation, if any, that ends the changes that are outdated, or all if the post is deleted.
func forgetChanges(key store.Entry, ids []string) []store.Mutation {
	_, isDeleted := keptAttempt(key.Row, ids)
	var ends []causal.Dot
	for _, c := range changesIn(key.Row, ids) {
		if isDeleted || len(c.fields) == 0 {
			ends = append(ends, c.Dot)
		}
	}
	if ends == nil {
		return nil
	}
	return []store.Mutation{{Key: key.Key, Op: store.Remove, Ends: ends}}
}

// takeLateChanges returns the mutations, if any, that give a post the changes of the attempts that were merged into it
// without them, and its own that a merge has overwritten without seeing them.
func (a attempt) takeLateChanges(changes []change) []store.Mutation {
	var fields []store.FieldValue
	var from []string
	isNew := false
	for _, c := range changes {
		isOwn := string(c.Value) == a.ID
		if !isOwn && !slices.Contains(FormerIDs(a.row), string(c.Value)) {
			continue
		}
		if !isOwn {
			from = append(from, string(c.Value))
		}
		for _, id := range slices.Sorted(maps.Keys(c.fields)) {
			// What a merge has copied is as old as its original, which is not the latest change.
			if has, _ := a.row.Field(id); a.isCopied(has) || !isOwn && (has.Dot == has.Birth || has.Time < c.Time) {
				fields = append(fields, store.FieldValue{ID: id, Value: c.fields[id]})
				isNew = isNew || !bytes.Equal(has.Value, c.fields[id])
			}
		}
	}
	if !isNew {
		return nil
	}
	ms, files := a.take(fields, FormerIDs(a.row))
	slices.Sort(from)
	for _, id := range slices.Compact(from) {
		ms = append(ms, store.Mutation{Key: Pinned(a.Author, id), Op: store.Remove, OnlySeen: true})
		for _, file := range files {
			ms = append(ms, store.Mutation{Key: PostMedia(id, file), Op: store.Remove})
		}
	}
	for _, file := range files {
		ms = append(ms, UseMedia(PostMedia(a.ID, file))...)
	}
	return ms
}
