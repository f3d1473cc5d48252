// Package paging cuts lists of rows into pages, with cursors and without the items that a viewer may not see.
package paging

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"grapevine/crdt"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// maxScanned is the maximum number of rows that one page scans for visible items.
const maxScanned = 2000

// Verify returns a request with its limit filled in, or an Invalid error. The cursor
// must be empty or an id, which is what all lists are ordered by.
func Verify(pageReq social.PageRequest) (social.PageRequest, error) {
	if pageReq.Limit == 0 {
		pageReq.Limit = social.DefaultPage
	}
	if pageReq.Limit < 1 || pageReq.Limit > social.MaxPage {
		return pageReq, social.InvalidField("limit", "must be 1 to %d", social.MaxPage)
	}
	id := pageReq.Cursor
	if pageReq.NewestFirst {
		id = strings.TrimPrefix(id, newer)
	}
	if _, ok := social.SlotOf(id); pageReq.Cursor != "" && !ok {
		return pageReq, InvalidCursor("list")
	}
	return pageReq, nil
}

// InvalidCursor returns the error for a cursor that does not belong to a list, a thread or a search.
func InvalidCursor(of string) error {
	return social.InvalidField("cursor", "is not a valid cursor for this %s; omit it to start from the first page", of).
		WithCode(social.CodeInvalidCursor)
}

// List defines how a list is paginated.
type List[T any] struct {
	// Scan returns up to limit ids that follow after in the list's order, fewer only
	// at the end.
	Scan func(ctx context.Context, after string, limit int) ([]string, error)
	// Load returns the item of each id, in a slice as long as ids.
	Load func(ctx context.Context, ids []string) ([]T, error)
	// Hidden reports whether an item from Load is left out: it is deleted, or this reader
	// may not see it. If Load reads rows, it must be true for the zero value.
	Hidden func(T) bool
	// Skipped, which may be nil, is told of each hidden item, so that Scan can avoid others like it.
	Skipped func(id string)
}

// Page fills one page. It scans past hidden items, up to a limit. A page, or the next page that it
// points to, is empty only after a long run of hidden items.
func (l List[T]) Page(ctx context.Context, pageReq social.PageRequest) (social.Page[T], error) {
	page, _, err := l.page(ctx, pageReq)
	return page, err
}

// ends are the ids of the first and the last item of a page.
type ends struct{ first, last string }

func (l List[T]) page(ctx context.Context, pageReq social.PageRequest) (page social.Page[T], e ends, err error) {
	page.Items = []T{}
	if pageReq, err = Verify(pageReq); err != nil {
		return page, e, err
	}
	// Reading one extra item shows whether there is a next page.
	after, limit := pageReq.Cursor, pageReq.Limit+1
	for scanned := 0; scanned < maxScanned; {
		ids, err := l.Scan(ctx, after, limit)
		if err != nil {
			return page, e, err
		}
		items, err := Reachable(ctx, ids, l.Load)
		if err != nil {
			return page, e, err
		}
		page.Items = slices.Grow(page.Items, min(len(items), pageReq.Limit-len(page.Items)))
		for i, item := range items {
			if l.Hidden(item) {
				if l.Skipped != nil {
					l.Skipped(ids[i])
				}
				continue
			}
			if len(page.Items) == pageReq.Limit {
				page.Next = e.last
				return page, e, nil
			}
			page.Items, e = append(page.Items, item), ends{cmp.Or(e.first, ids[i]), ids[i]}
		}
		if len(ids) < limit {
			return page, e, nil
		}
		after, scanned = ids[len(ids)-1], scanned+len(ids)
		// Read half as many again as would fill the page at the rate so far, but no more than so far: Scan may have learned.
		limit = min(1+3*(pageReq.Limit+1-len(page.Items))*scanned/max(2*len(page.Items), 1), max(scanned, social.DefaultPage), social.MaxPage)
	}
	page.Next = after
	return page, e, nil
}

// Owned returns the list of owner's rows in a two-part family, oldest first, as decode
// reads them. It serves a single page: Load decodes the rows that Scan has read.
func Owned[T any](rows store.Rows, f store.Family, owner string, decode func(id string, row crdt.Row) (T, error)) List[T] {
	read := map[string]crdt.Row{}
	return List[T]{
		Scan: func(ctx context.Context, after string, limit int) ([]string, error) {
			entries, err := rows.Scan(ctx, schema.Of(f, owner, after, false, limit))
			if err != nil {
				return nil, fmt.Errorf("read rows of %s: %w", owner, err)
			}
			for _, e := range entries {
				read[schema.Other(e.Key)] = e.Row
			}
			return schema.Others(entries), nil
		},
		Load: func(_ context.Context, ids []string) ([]T, error) {
			all := make([]T, len(ids))
			for i, id := range ids {
				var err error
				if all[i], err = decode(id, read[id]); err != nil {
					return nil, err
				}
			}
			return all, nil
		},
		Hidden: func(T) bool { return false },
	}
}
