// Package consistency reads and writes with more owners than usual. It is for what neither a transaction nor
// the store.Defaults of a family can decide: data of other partitions, and repairs after a split.
package consistency

import (
	"context"
	"errors"

	"grapevine/crdt"
	"grapevine/services/social"
	"grapevine/store"
)

// Majority returns a context in which reads query a majority of owners and still see the writes of
// ctx's session. It is for reads and background work: a write would not be added to a client's session.
func Majority(ctx context.Context) context.Context {
	return store.WithSession(ctx, &store.Request{Consistency: store.Quorum})
}

// Everyone is like Majority, but queries all owners. It is for data that another node has reported
// and may have before a majority does, since consequences are derived as soon as one owner has a
// write.
func Everyone(ctx context.Context) context.Context {
	return store.WithSession(ctx, &store.Request{Consistency: store.Everyone})
}

// Brief returns a context in which reads may use the cached rows of other nodes, and still see the
// writes of ctx's session. It is only for reads, and for one short step of a longer task.
func Brief(ctx context.Context) context.Context {
	if store.RequestOf(ctx).AllowsSubscriptions() {
		return ctx
	}
	return store.WithSession(ctx, &store.Request{Brief: true})
}

// Confirming is like Majority, for a read that confirms an absence or a password. One of two owners is enough.
func Confirming(ctx context.Context) context.Context {
	return store.WithSession(ctx, &store.Request{Consistency: store.Quorum, OneOfTwo: true})
}

// Confirm calls read, and retries with a majority if it returns NotFound: a write that was
// acknowledged through another node may not have reached the owner that was queried first. If no
// majority is reachable, the error is store.ErrUnavailable.
func Confirm[T any](ctx context.Context, read func(context.Context) (T, error)) (T, error) {
	v, err := read(ctx)
	if social.KindOf(err) != social.NotFound || store.RequestOf(ctx).IsStrong() {
		return v, err
	}
	if v, err = read(Confirming(ctx)); errors.Is(err, store.ErrUnavailable) {
		store.NoteGap(ctx)
	}
	return v, err
}

// WriteEverywhere makes a write with store.WaitAll. It is for mutations that their family cannot
// select, because other actions make the same ones and need not wait.
func WriteEverywhere(ctx context.Context, rows store.Rows, w store.Write) error {
	w.Wait = store.WaitAll
	_, err := rows.Write(ctx, w)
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

// FromAll runs a read on all owners, and fails with store.ErrUnavailable unless all have answered and at most one
// other member is unreachable. It is for automatic deletions, and works only on an owner.
func FromAll[T any](ctx context.Context, read func(context.Context) (T, error)) (T, error) {
	ctx = Everyone(ctx)
	found, err := read(ctx)
	if err == nil && store.RequestOf(ctx).Missed() {
		err = store.ErrUnavailable
	}
	return found, err
}

// GetConfirmed reads rows from a majority or, if no majority is reachable, from one owner.
func GetConfirmed(ctx context.Context, rows store.Rows, keys ...store.Key) ([]crdt.Row, error) {
	return Latest(ctx, func(ctx context.Context) ([]crdt.Row, error) { return rows.GetMany(ctx, keys) })
}

// Reader makes every read as Latest does, for code that needs no other kind.
type Reader struct{ rows store.Rows }

// LatestOf returns a Reader of rows.
func LatestOf(rows store.Rows) Reader { return Reader{rows} }

// Get is like store.Rows.Get.
func (r Reader) Get(ctx context.Context, k store.Key) (crdt.Row, error) {
	return Latest(ctx, func(ctx context.Context) (crdt.Row, error) { return r.rows.Get(ctx, k) })
}

// GetMany is like store.Rows.GetMany.
func (r Reader) GetMany(ctx context.Context, keys ...store.Key) ([]crdt.Row, error) {
	return GetConfirmed(ctx, r.rows, keys...)
}

// Scan is like store.Rows.Scan.
func (r Reader) Scan(ctx context.Context, in store.Range) ([]store.Entry, error) {
	return Latest(ctx, func(ctx context.Context) ([]store.Entry, error) { return r.rows.Scan(ctx, in) })
}
