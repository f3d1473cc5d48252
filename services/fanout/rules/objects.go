package rules

import (
	"context"
	"errors"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// removeOverwritten removes all births of an object or part except the last, along with their
// files. There are several if both sides of a network split put it.
func (d *derivation) removeOverwritten(ctx context.Context, k store.Key, row crdt.Row) error {
	last, _ := row.Last()
	lost := slices.DeleteFunc(slices.Clone(row.Births), func(b crdt.Birth) bool { return b.Dot == last.Dot })
	if len(lost) == 0 {
		return nil
	}
	return d.removeContent(ctx, k, lost)
}

// removeContent removes births of an object or part, along with the files that they refer to.
func (d *derivation) removeContent(ctx context.Context, k store.Key, births []crdt.Birth) error {
	ms := []store.Mutation{{Key: k, Op: store.Remove, Ends: dots(births)}}
	for _, b := range births {
		file, err := schema.FileIn(k.Family, b)
		if err != nil {
			return err
		}
		ms = append(ms, present(schema.File(file), false))
	}
	return d.add(ctx, ms...)
}

// removeBucket removes a bucket of a deleted account, and releases its name.
func (d *derivation) removeBucket(ctx context.Context, k store.Key) error {
	owner, name, _ := schema.Split(k)
	at := schema.BucketName(name)
	claims, err := d.rows.Get(d.reads, at)
	if err != nil && !errors.Is(err, store.ErrNotFound) {
		return err
	}
	if own := claimsOf(claims, owner); len(own) > 0 {
		if err := d.add(ctx, store.Mutation{Key: at, Op: store.Remove, Ends: dots(own)}); err != nil {
			return err
		}
	}
	return d.add(ctx, present(k, false))
}
