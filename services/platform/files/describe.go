package files

import (
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/store"
)

const (
	// maxUsers is the number of uses of a block that Using reads.
	maxUsers = 8
	// maxSearched is the number of objects among which Describe looks for a file.
	maxSearched = 5000
)

// Using returns some of the files that contain a block. held is as in CollectorConfig.
func Using(held func(store.IndexRange) ([]store.Entry, error), block store.BlockID) (ids []string, _ error) {
	entries, err := held(store.IndexRange{Family: schema.FamilyBlockUse, After: block.String(), Limit: maxUsers})
	for _, e := range entries {
		if name, rest, _ := schema.Split(e.Key); name == block.String() {
			ids = append(ids, schema.First(store.Key{Sort: rest}))
		}
	}
	return slices.Compact(ids), err
}

// Describe tells an operator what uses a file, as far as that can be read.
func Describe(ctx context.Context, rows store.Rows, id string) string {
	account := func(user string) string {
		row, _ := rows.Get(ctx, schema.User(user))
		if u, err := schema.DecodeUser(user, row); err == nil && row.Exists() {
			return "@" + u.Username
		}
		return user
	}
	file, _ := rows.Get(ctx, schema.File(id))
	if user := schema.TextOf(file, schema.FieldUsedBy); user != "" {
		row, _ := rows.Get(ctx, schema.Post(user))
		if p, err := schema.DecodePost(user, row); err == nil && row.Exists() {
			return fmt.Sprintf("media of post %s by %s", user, account(p.Author))
		}
		return "media of " + account(user)
	}
	objects, _ := rows.Scan(ctx, store.Range{Slot: schema.File(id).Slot, Family: schema.FamilyObject, Limit: maxSearched})
	for _, e := range objects {
		last, _ := e.Row.Last()
		if in, _ := schema.FileIn(schema.FamilyObject, last); in == id {
			owner, name, _ := schema.Split(e.Key)
			return fmt.Sprintf("object %.100q of %s", name, account(owner))
		}
	}
	return "an upload or an attachment"
}
