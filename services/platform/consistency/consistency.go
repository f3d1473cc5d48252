// Package consistency reads and writes with more owners than usual. It is for data of other partitions,
// which a transaction cannot cover, and for repairs after a split.
package consistency

import (
	"context"
	"errors"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// Majority returns a context in which reads query a majority of owners and still see the writes of
// ctx's session. It is only for reads: a write would not be added to the client's session.
func Majority(ctx context.Context) context.Context {
	return withSession(ctx, &store.Request{Consistency: store.Quorum})
}

// Everyone is like Majority, but queries all owners. It is for data that another node has reported
// and may have before a majority does, since consequences are derived as soon as one owner has a
// write.
func Everyone(ctx context.Context) context.Context {
	return withSession(ctx, &store.Request{Consistency: store.Everyone})
}

// Brief returns a context in which reads may use the cached rows of other nodes, and still see the
// writes of ctx's session. It is only for reads, and for one short step of a longer task.
func Brief(ctx context.Context) context.Context {
	if store.RequestOf(ctx).AllowsSubscriptions() {
		return ctx
	}
	return withSession(ctx, &store.Request{Brief: true})
}

func withSession(ctx context.Context, next *store.Request) context.Context {
	if r := store.RequestOf(ctx); r != nil {
		if err := next.Resume(r.Token()); err != nil {
			return ctx // a Request's own token is well formed
		}
	}
	return store.WithRequest(ctx, next)
}

// Confirm calls read, and retries with a majority if it returns NotFound: a write that was just
// acknowledged through another node may not have reached the owner that was queried first. If no
// majority is reachable, it returns the first result.
func Confirm[T any](ctx context.Context, read func(context.Context) (T, error)) (T, error) {
	v, err := read(ctx)
	if social.KindOf(err) != social.NotFound {
		return v, err
	}
	confirmed, again := read(Majority(ctx))
	if errors.Is(again, store.ErrUnavailable) {
		return v, err
	}
	return confirmed, again
}

// WriteEverywhere returns once all reachable owners have the write. From then on, none of
// them serves data that it deletes or accepts a token that it revokes. The error is
// store.ErrDurability only if there are fewer copies than the client asked for.
func WriteEverywhere(ctx context.Context, rows store.Rows, w store.Write) error {
	asked := store.RequestOf(ctx)
	all := &store.Request{Durability: store.All, ID: asked.Name()}
	wanted := store.Default
	if asked != nil {
		wanted, all.OnCommit = asked.Durability, asked.OnCommit
		if err := all.Resume(asked.Token()); err != nil {
			return err
		}
	}
	receipt, err := rows.Write(store.WithRequest(ctx, all), w)
	if errors.Is(err, store.ErrDurability) && wanted != store.All && receipt.Copies >= wanted {
		err = nil
	}
	if err == nil || errors.Is(err, store.ErrDurability) || errors.Is(err, store.ErrExists) {
		asked.Record(receipt)
	}
	return err
}

// Latest calls read with a majority of owners or, if none can be reached, with one. Use it for
// rows that any owner may have written a moment ago, such as derived ones.
func Latest[T any](ctx context.Context, read func(context.Context) (T, error)) (T, error) {
	v, err := read(Majority(ctx))
	if errors.Is(err, store.ErrUnavailable) {
		return read(ctx)
	}
	return v, err
}

// GetConfirmed reads rows from a majority or, if no majority is reachable, from one owner.
func GetConfirmed(ctx context.Context, rows store.Rows, keys ...store.Key) ([]crdt.Row, error) {
	return Latest(ctx, func(ctx context.Context) ([]crdt.Row, error) { return rows.GetMany(ctx, keys) })
}
