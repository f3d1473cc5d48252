package paging

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// Documents returns a page of the documents of an indexed family whose keys end in an id, newest
// first, and how many partitions answered. first is their key prefix, without the id. hidden, which
// may be nil, selects documents to leave out.
func Documents[T any](ctx context.Context, rows store.Rows, first store.Key, pageReq social.PageRequest, hidden func(T) bool) (social.Page[T], store.Coverage, error) {
	page, coverage, err := Index(ctx, rows, first, pageReq, func(e store.Entry) (T, error) { return schema.DecodeDocument[T](e.Row) }, hidden)
	page.Prev = ""
	return page, coverage, err
}

// Index is Documents for rows that decode reads, with the cursors of a Timeline.
func Index[T any](ctx context.Context, rows store.Rows, first store.Key, pageReq social.PageRequest, decode func(store.Entry) (T, error), hidden func(T) bool) (social.Page[T], store.Coverage, error) {
	var least store.Coverage
	var entries []store.Entry
	page, err := Timeline[T]{
		Scan: func(ctx context.Context, after string, older bool, limit int) (ids []string, err error) {
			entries, err = ScanPrefix(ctx, rows, first, after, older, limit, &least)
			return schema.Lasts(entries), err
		},
		Load: func(_ context.Context, ids []string) (items []T, err error) {
			items = make([]T, len(ids))
			for i := range ids {
				if items[i], err = decode(entries[i]); err != nil {
					return nil, err
				}
			}
			return items, nil
		},
		Hidden: func(item T) bool { return hidden != nil && hidden(item) },
	}.Page(ctx, pageReq)
	return page, least, err
}

// Listed is Index for an index of the rows that rowOf names by their ids.
func Listed[T any](ctx context.Context, rows store.Rows, first store.Key, pageReq social.PageRequest, rowOf func(id string) store.Key, decode func(store.Entry) (T, error), hidden func(T) bool) (social.Page[T], store.Coverage, error) {
	var least store.Coverage
	found, err := Timeline[*T]{
		Scan: func(ctx context.Context, after string, older bool, limit int) ([]string, error) {
			entries, err := ScanPrefix(ctx, rows, first, after, older, limit, &least)
			return schema.Lasts(entries), err
		},
		Load: func(ctx context.Context, ids []string) ([]*T, error) {
			keys, items := make([]store.Key, len(ids)), make([]*T, len(ids))
			for i, id := range ids {
				keys[i] = rowOf(id)
			}
			listed, err := rows.GetMany(ctx, keys)
			for i := 0; i < len(listed) && err == nil; i++ {
				if listed[i].Exists() {
					items[i] = new(T)
					*items[i], err = decode(store.Entry{Key: keys[i], Row: listed[i]})
				}
			}
			return items, err
		},
		Hidden: func(item *T) bool { return item == nil || hidden(*item) },
	}.Page(ctx, pageReq)
	page := social.Page[T]{Items: make([]T, len(found.Items)), Next: found.Next, Prev: found.Prev}
	for i, item := range found.Items {
		page.Items[i] = *item
	}
	return page, least, err
}

// ScanPrefix is like Timeline.Scan, for the rows of an indexed family whose keys are a prefix and an id. It keeps the lowest coverage in least.
func ScanPrefix(ctx context.Context, rows store.Rows, prefix store.Key, after string, older bool, limit int, least *store.Coverage) ([]store.Entry, error) {
	entries, coverage, err := rows.ScanIndex(ctx, store.IndexRange{Family: prefix.Family, After: prefix.Sort + cmp.Or(after, schema.MaxID), Reverse: older, Limit: limit})
	if err != nil {
		return nil, fmt.Errorf("list rows of the kind %q: %w", schema.KindOf(prefix.Family).Name, err)
	}
	least.Lower(coverage)
	return slices.DeleteFunc(entries, func(e store.Entry) bool { return !strings.HasPrefix(e.Key.Sort, prefix.Sort) }), nil
}
