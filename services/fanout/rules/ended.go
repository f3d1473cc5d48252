package rules

import (
	"context"
	"slices"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/store"
)

// ended applies a row of schema.FamilyEnded, which only earlier releases write. It removes the other account's
// friendship or follow as far as that is older, and then the row.
func (d *derivation) ended(ctx context.Context, action store.Key, row crdt.Row) error {
	if !row.Exists() {
		return nil
	}
	sources, err := schema.EndedSources(store.Entry{Key: action, Row: row})
	if err != nil {
		return err
	}
	for _, k := range sources {
		source, err := d.getFromMajority(k)
		if err != nil {
			return err
		}
		// A later birth must not save an earlier one, which may have been approved.
		older := slices.DeleteFunc(slices.Clone(source.Births), func(b crdt.Birth) bool { return b.Time >= row.Time() })
		if len(older) > 0 {
			if err := d.add(ctx, store.Mutation{Key: k, Op: store.Remove, Ends: dots(older)}); err != nil {
				return err
			}
		}
	}
	if err := d.flush(ctx); err != nil {
		return err
	}
	return d.add(ctx, present(action, false))
}
