package files

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

const (
	// maxUsers is the number of uses of a block that Using reads.
	maxUsers = 8
	// maxSearched is the number of objects among which UseOf looks for a file.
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

// Use says what a file is used for.
type Use struct {
	File   string
	Kind   social.UseKind
	Owner  string // "" if unknown
	Post   string
	Object string // BUCKET/KEY
}

// UseOf returns the use of a file, and false if that is gone.
func UseOf(ctx context.Context, rows store.Rows, id string) (_ Use, exists bool, _ error) {
	use := Use{File: id, Kind: social.UseOther}
	found, err := rows.GetMany(ctx, []store.Key{schema.File(id)})
	if err != nil || !found[0].Exists() {
		return use, false, err
	}
	m, _, _ := schema.DecodeMedium(id, found[0]) // any other file has no such owner
	switch use.Owner = cmp.Or(m.Owner, schema.TextOf(found[0], schema.FieldOwner)); {
	case use.Owner == social.Operators:
		use.Kind = social.UseCommunity
	case schema.IsSet(found[0], schema.FieldReport):
		use.Kind = social.UseEvidence
	case m.UsedBy != "" && m.UsedBy == m.Owner:
		use.Kind = social.UseProfile
	case m.UsedBy != "":
		found, err = rows.GetMany(ctx, []store.Key{schema.Post(m.UsedBy), schema.HiddenPost(m.UsedBy)})
		if slices.ContainsFunc(found, crdt.Row.Exists) {
			use.Kind, use.Post = social.UsePost, m.UsedBy
		}
	case m.Owner == "":
		err = findObject(ctx, rows, &use)
	}
	return use, true, err
}

func findObject(ctx context.Context, rows store.Rows, use *Use) error {
	slot := schema.File(use.File).Slot
	objects, err := rows.Scan(ctx, store.Range{Slot: slot, Family: schema.FamilyObject, Limit: maxSearched})
	for _, e := range objects {
		last, _ := e.Row.Last()
		if in, _ := schema.FileIn(schema.FamilyObject, last); in == use.File {
			use.Kind = social.UseObject
			use.Owner, use.Object, _ = schema.Split(e.Key)
		}
	}
	return err
}

// Describe tells an operator what uses a file, as far as that can be read.
func Describe(ctx context.Context, rows store.Rows, id string) string {
	use, _, _ := UseOf(ctx, rows, id)
	if use.Owner == "" || use.Kind == social.UseOther {
		return "an upload or an attachment"
	}
	account := use.Owner
	row, _ := rows.Get(ctx, schema.User(use.Owner))
	if u, err := schema.DecodeUser(use.Owner, row); err == nil && row.Exists() {
		account = "@" + u.Username
	}
	switch use.Kind {
	case social.UsePost:
		return fmt.Sprintf("media of post %s by %s", use.Post, account)
	case social.UseObject:
		return fmt.Sprintf("object %.100q of %s", use.Object, account)
	}
	return "media of " + account
}
