package paging

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
)

// newer is the prefix of a cursor that requests items newer than the id that follows it.
const newer = "~"

// Timeline defines how a list of posts is paginated: newest first, with cursors in both directions,
// within a time range.
type Timeline[T any] struct {
	// Scan returns up to limit ids that come after the given one, or from the beginning
	// when it is empty, and fewer only at the end. Older ids come newest first, newer
	// ones oldest first.
	Scan func(ctx context.Context, after string, older bool, limit int) ([]string, error)
	// Load returns the item of each id, in a slice as long as ids.
	Load func(ctx context.Context, ids []string) ([]T, error)
	// Hidden reports whether an item from Load is left out.
	Hidden func(T) bool
	// Skipped is as in List.
	Skipped func(id string)
	// Since (inclusive) and Until (exclusive) bound the times of the ids. Zero means no
	// bound.
	Since, Until time.Time
	Polled       Polled
	// Holes is required if Scan has only ids that were read before, and must have begun before that.
	Holes *Holes
}

// oldest is below all ids.
const oldest = "00000000000000000000000000"

// Page returns one page. The cursor is an id, to get older items, or newer followed by an
// id, to get newer ones.
//
// After a page with a hole, the cursor for newer items also has the id above which some may be missing. It goes on
// from its first id while they are, and then goes back to the second. So it repeats items rather than skip any.
func (l Timeline[T]) Page(ctx context.Context, pageReq social.PageRequest) (social.Page[T], error) {
	holes := l.Holes
	if holes == nil {
		holes = WatchHoles(ctx, l.Polled.Watermarks)
	}
	after, wantsNewer := strings.CutPrefix(pageReq.Cursor, newer)
	if !wantsNewer {
		page, err := l.page(ctx, after, false, pageReq.Limit)
		if owed := cmp.Or(page.Next, oldest); holes.exist() && page.Prev != "" {
			page.Prev += newer + min(owed, cmp.Or(holes.splitFrom(), owed)) // a split can hide items below the page too
		}
		return page, err
	}
	after, owed, isOwed := strings.Cut(after, newer)
	if !isOwed {
		owed = after
	}
	if after == "" || owed == "" {
		return social.Page[T]{Items: []T{}}, InvalidCursor("list")
	}
	page, err := l.page(ctx, owed, true, pageReq.Limit)
	if err != nil || !holes.exist() {
		return page, err
	}
	if isOwed {
		page, err = l.page(ctx, after, true, pageReq.Limit)
	}
	page.Prev += newer + owed
	return page, err
}

// page returns the page after an id.
func (l Timeline[T]) page(ctx context.Context, after string, wantsNewer bool, limit int) (social.Page[T], error) {
	pages := List[T]{
		Scan: func(ctx context.Context, after string, limit int) ([]string, error) {
			return l.scan(ctx, after, !wantsNewer, limit)
		},
		Load: l.Load, Hidden: l.Hidden, Skipped: l.Skipped,
	}
	page, e, err := pages.page(ctx, social.PageRequest{Cursor: after, Limit: limit})
	switch {
	case err != nil:
		return social.Page[T]{Items: []T{}}, err
	case wantsNewer:
		page = reversePage(page, e, after)
	case len(page.Items) > 0:
		page.Prev = newer + e.first
	}
	return page, nil
}

// Accounts is like Page, for a list of accounts, which is oldest first unless the request asks for
// otherwise.
func (l Timeline[T]) Accounts(ctx context.Context, pageReq social.PageRequest) (social.Page[T], error) {
	if pageReq.NewestFirst {
		return l.Page(ctx, pageReq)
	}
	return List[T]{
		Scan: func(ctx context.Context, after string, limit int) ([]string, error) {
			return l.Scan(ctx, after, false, limit)
		},
		Load: l.Load, Hidden: l.Hidden,
	}.Page(ctx, pageReq)
}

// reversePage puts a page of newer items, which were found oldest first, into the usual order. It
// always has a next page, because the cursor came from there.
func reversePage[T any](found social.Page[T], e ends, after string) social.Page[T] {
	slices.Reverse(found.Items)
	return social.Page[T]{Items: found.Items, Next: e.first, Prev: newer + cmp.Or(found.Next, e.last, after)}
}

// scan is Scan limited to the time range.
func (l Timeline[T]) scan(ctx context.Context, after string, older bool, limit int) ([]string, error) {
	from, to := schema.Earliest(l.Since), schema.Earliest(l.Until) // ids in the range are >= from and < to
	switch {
	case older && to != "" && (after == "" || after > to):
		after = to
	case !older && after < from:
		after = before(from)
	}
	ids, err := BelowWatermark(ctx, l.Polled, func(id string) string { return id }, after, older, limit,
		func(after string, limit int) ([]string, error) { return l.Scan(ctx, after, older, limit) })
	if err != nil || from == "" && to == "" {
		return ids, err
	}
	end := slices.IndexFunc(ids, func(id string) bool {
		return older && id < from || !older && to != "" && id >= to
	})
	if end >= 0 {
		ids = ids[:end]
	}
	return ids, nil
}

// before returns a string that sorts before an id from Earliest, and after all smaller ids.
func before(id string) string { return id[:len(id)-1] }
