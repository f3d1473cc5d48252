package paging

import (
	"cmp"
	"context"
	"fmt"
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
			var coverage store.Coverage
			entries, coverage, err = rows.ScanIndex(ctx, store.IndexRange{Family: first.Family, After: first.Sort + cmp.Or(after, schema.MaxID), Reverse: older, Limit: limit})
			if err != nil {
				return nil, fmt.Errorf("list rows of the kind %q: %w", schema.KindOf(first.Family).Name, err)
			}
			if least.Asked == 0 || coverage.Answered < least.Answered {
				least = coverage
			}
			for _, e := range entries {
				if strings.HasPrefix(e.Key.Sort, first.Sort) {
					ids = append(ids, schema.Last(e.Key))
				}
			}
			return ids, nil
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
