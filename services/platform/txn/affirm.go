package txn

import (
	"context"
	"errors"
	"slices"

	"grapevine/crdt/causal"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/transact"
)

// Affirm puts a row that states an account's choice, such as a follow or a like, and reports whether it is new.
// Only then does it make the further mutations.
//
// An existing row keeps its first birth, and with it its time and effects. It also gets a second one, because the
// other side of a split may have removed the first. The activities of other servers get none: there, a repeat is a
// duplicate, which must not outlast its Undo.
func Affirm(ctx context.Context, rows store.Rows, put store.Mutation, further ...store.Mutation) (isNew bool, _ error) {
	put.Op, put.If = store.Put, store.IfAbsent
	_, err := rows.Write(ctx, store.Write{Mutations: append(slices.Clip(further), put)})
	if !errors.Is(err, store.ErrExists) {
		return err == nil, err
	}
	return false, Reaffirm(ctx, rows, put)
}

// Reaffirm is Affirm for a row that must not be created.
func Reaffirm(ctx context.Context, rows store.Rows, put store.Mutation) error {
	if user, _, _ := schema.Split(put.Key); social.IsRemote(user) {
		return nil
	}
	return transact.Run(ctx, put.Key.Slot, func(tx context.Context) error {
		found, err := rows.GetMany(tx, []store.Key{put.Key})
		if err != nil || !found[0].Exists() { // a removal since then comes after this request
			return err
		}
		first, _ := found[0].First()
		put.If, put.Ends = store.Always, []causal.Dot{}
		for _, b := range found[0].Births {
			if b.Dot != first.Dot {
				put.Ends = append(put.Ends, b.Dot)
			}
		}
		_, err = rows.Write(tx, store.Write{Mutations: []store.Mutation{put}})
		return err
	})
}
