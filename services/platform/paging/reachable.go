package paging

import (
	"context"
	"errors"
	"slices"

	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/fault"
)

// UnlessPartial returns err, unless it is about unreachable data and the request takes partial results. It then
// records a gap. A quorum read is all or nothing.
func UnlessPartial(ctx context.Context, err error) error {
	r := store.RequestOf(ctx)
	if !errors.Is(err, store.ErrUnavailable) || r == nil || !r.Partial || r.Consistency == store.Quorum || ctx.Err() != nil || fault.FailPartialPages.IsOn() {
		return err
	}
	r.NoteGap()
	return nil
}

// Reachable returns what load does, which is one item for each id. An item that needs data whose owners cannot be
// reached is the zero value, if UnlessPartial allows that.
func Reachable[T any](ctx context.Context, ids []string, load func(context.Context, []string) ([]T, error)) ([]T, error) {
	items, err := load(ctx, ids)
	if err == nil || UnlessPartial(ctx, err) != nil {
		return items, err
	}
	if len(ids) <= 1 {
		return make([]T, len(ids)), nil
	}
	first, err := Reachable(ctx, ids[:len(ids)/2], load)
	if err != nil {
		return nil, err
	}
	rest, err := Reachable(ctx, ids[len(ids)/2:], load)
	return append(first[:len(first):len(first)], rest...), err
}

// ReachableUsers is Reachable for a load that leaves out the accounts that do not exist.
func ReachableUsers(ctx context.Context, ids []string, load func(context.Context, []string) ([]social.User, error)) ([]social.User, error) {
	users, err := Reachable(ctx, ids, load)
	return slices.DeleteFunc(users, func(u social.User) bool { return u.ID == "" }), err
}
