package paging

import (
	"context"
	"slices"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/fault"
	"grapevine/store/watermark"
)

// maxAhead is how far in the future an item is still held back. One beyond it was dated by a wrong clock, and
// could be hidden for years.
const maxAhead = 2 * time.Minute

// Spare is how many more items BelowWatermark scans than it needs, to replace those that it holds back.
const Spare = 6

// Polled describes a list that apps poll by id. Its pages end at a watermark, so that no cursor passes an item
// that is still on its way. The zero value is for any other list.
type Polled struct {
	Watermarks *watermark.Watermarks
	Depth      watermark.Depth
	// Reader is the account whose own items are waited for, rather than left out. It may be empty.
	Reader string
	// PartitionOf, if not nil, has the same effect on the items that the session may have written.
	PartitionOf func(store.Slot) store.Partition
	// MayBeTouched, if not nil, limits those to the scanned items for which it reports true.
	MayBeTouched func(id string) bool
}

// requires reports whether a request must be shown an item.
func (p Polled) requires(r *store.Request, id string) bool {
	slot, _ := social.SlotOf(id)
	own, isMember := social.SlotOf(p.Reader)
	if r.Consistency == store.Quorum || isMember && slot == own {
		return true
	}
	if isMember && r.IsSessionOwn { // what the reader has written is in its slot
		return false
	}
	inSession := p.PartitionOf != nil && len(r.Needs(p.PartitionOf(store.Slot(slot)))) > 0
	return inSession && (p.MayBeTouched == nil || p.MayBeTouched(id))
}

// mayRequire reports whether a request may have written an item.
func (p Polled) mayRequire(r *store.Request) bool {
	return p.Reader != "" || p.PartitionOf != nil && r.HasSession()
}

// AwaitCursor waits until the list is complete below an id that another node may have shown, or tells the request that
// a split may hide items there. It reports false for any other cursor.
func (p Polled) AwaitCursor(ctx context.Context, cursor string) bool {
	at := social.TimeOf(cursor)
	if p.Watermarks == nil || at.IsZero() || at.After(p.Watermarks.Now()) {
		return false
	}
	holes := WatchHoles(ctx, p.Watermarks)
	if !p.Watermarks.Current(p.Depth).After(at) {
		p.Watermarks.Await(ctx, p.Depth, at, true)
	}
	holes.noteBelow(cursor)
	return true
}

// BelowWatermark returns what scan does, which is like Timeline.Scan, without the items above the list's watermark.
// It tells the request if a split may hide items below those. It only affects the requests of clients.
func BelowWatermark[T any](ctx context.Context, p Polled, idOf func(T) string, after string, older bool, limit int,
	scan func(after string, limit int) ([]T, error)) ([]T, error) {
	r := store.RequestOf(ctx)
	if p.Watermarks == nil || r == nil || !r.Brief || r.Writes || fault.SkipWatermark.IsOn() {
		return scan(after, limit)
	}
	holes := WatchHoles(ctx, p.Watermarks)
	found, err := belowWatermark(ctx, p, idOf, after, older, limit, func(after string, limit int) ([]T, error) {
		r.BeginAgain() // the watermark may have left out a source that has failed since the request began
		return scan(after, limit)
	})
	if len(found) > 0 {
		holes.noteBelow(max(idOf(found[0]), idOf(found[len(found)-1])))
	}
	return found, err
}

func belowWatermark[T any](ctx context.Context, p Polled, idOf func(T) string, after string, older bool, limit int,
	scan func(after string, limit int) ([]T, error)) ([]T, error) {
	r := store.RequestOf(ctx)
	now, mark := p.Watermarks.Now(), schema.Earliest(p.Watermarks.Current(p.Depth)) // before the scan
	if older && p.AwaitCursor(ctx, after) {
		return scan(after, limit)
	}
	found, err := scan(after, limit+Spare)
	isAll := len(found) < limit+Spare
	misdated := schema.Earliest(now.Add(maxAhead))
	var newest, required string
	for _, item := range found[:min(len(found), limit)] {
		if id := idOf(item); id >= mark && id < misdated {
			if newest = max(newest, id); p.requires(r, id) {
				required = max(required, id)
			}
		}
	}
	if err != nil || newest == "" {
		return found[:min(len(found), limit)], err
	}
	raised := p.await(ctx, newest, required)
	if required == "" && newest >= raised && p.mayRequire(r) { // a required item may be among the rest
		isPast := func(id string) bool { return older && id < raised || !older && id >= misdated }
		isRequired := func(id string) bool { return id >= raised && id < misdated && p.requires(r, id) }
		if required, err = search(found, isAll, idOf, scan, isRequired, isPast); err != nil {
			return nil, err
		}
		if required != "" {
			raised = p.await(ctx, newest, required)
		}
	}
	isHeldBack := func(item T) bool { return idOf(item) >= raised && (!older || idOf(item) < misdated) }
	page := slices.DeleteFunc(slices.Clone(found), isHeldBack)
	switch {
	case raised == mark && (!older || isAll || len(page) >= limit):
		return page[:min(len(page), limit)], nil
	case older:
		page = slices.DeleteFunc(page, func(item T) bool { return idOf(item) < misdated })
		var rest []T
		rest, err = scan(raised, limit-len(page))
		page = append(page, rest...)
	default:
		page, err = scan(after, limit)
		page = slices.DeleteFunc(slices.Clone(page), isHeldBack)
	}
	isGone := func(item T) bool { return p.requires(r, idOf(item)) && lacks(page, idOf, idOf(item), older, limit) }
	if err == nil && slices.ContainsFunc(slices.DeleteFunc(slices.Clone(found), isHeldBack), isGone) {
		return belowWatermark(ctx, p, idOf, after, older, limit, scan) // it may have been merged into a newer one
	}
	return page, err
}

// lacks reports whether a page reaches as far as an id, but does not have it.
func lacks[T any](page []T, idOf func(T) string, id string, older bool, limit int) bool {
	reaches := len(page) < limit || len(page) > 0 && id > idOf(page[len(page)-1]) == older
	return reaches && !slices.ContainsFunc(page, func(item T) bool { return idOf(item) == id })
}

// searchChunk is how many items search scans at once.
const searchChunk = 200

// search returns the first wanted id of a list that begins with found, or "" if it meets the end or an id that is past.
func search[T any](
	found []T, isAll bool, idOf func(T) string, scan func(after string, limit int) ([]T, error),
	isWanted, isPast func(id string) bool,
) (id string, err error) {
	for {
		for _, item := range found {
			if id = idOf(item); isWanted(id) {
				return id, nil
			} else if isPast(id) {
				return "", nil
			}
		}
		if isAll {
			return "", nil
		}
		if found, err = scan(id, searchChunk); err != nil {
			return "", err
		}
		isAll = len(found) < searchChunk
	}
}

// await returns the id below which a page may show items. That includes the required one, which may be
// empty, even if the watermark does not pass it in time.
func (p Polled) await(ctx context.Context, newest, required string) (bound string) {
	if at := social.TimeOf(required); required != "" {
		p.Watermarks.Await(ctx, p.Depth, at, true)
		bound = schema.Earliest(at.Add(time.Millisecond))
	}
	if newest < bound {
		return bound
	}
	return max(bound, schema.Earliest(p.Watermarks.Await(ctx, p.Depth, social.TimeOf(newest), false)))
}
