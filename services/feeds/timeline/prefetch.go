package timeline

import (
	"context"
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/store"
)

// readAhead is how many further rows of a list are fetched from another node, which usually saves the next round trip.
const readAhead = 2 * growth

// prefetchReader fetches what a home timeline needs of a reader whose follows are on another node.
func (s *Service) prefetchReader(ctx context.Context, reader string, ownPosts int) {
	follows := store.RangeRead(schema.Of(schema.FamilyFollowing, reader, "", false, pageRows))
	if s.prefetcher != nil && len(s.prefetcher.Missing(ctx, follows)) > 0 {
		own := store.RangeRead(schema.Of(schema.FamilyAuthorPost, reader, "", true, ownPosts))
		s.prefetcher.Prefetch(ctx, append(schema.ReaderRows(reader), follows, own)...)
	}
}

// setAsideMissing moves the scans that would ask another node to missing.
func (s *Service) setAsideMissing(ctx context.Context, scans, missing []listScan) (_, _ []listScan) {
	if s.prefetcher == nil {
		return scans, missing
	}
	reads := make([]store.Read, len(scans))
	for i := range scans {
		reads[i] = store.RangeRead(scans[i].Range)
	}
	moved, rest := s.prefetcher.Missing(ctx, reads...), scans[:0]
	for i, scan := range scans {
		if len(moved) > 0 && moved[0] == i {
			missing, moved = append(missing, scan), moved[1:]
		} else {
			rest = append(rest, scan)
		}
	}
	return rest, missing
}

// prefetchLists fetches the missing ones of all lists, with the posts that are likely to make it into the union.
func (s *Service) prefetchLists(ctx context.Context, u *union, missing []listScan, all int) {
	if len(missing) == 0 {
		return
	}
	reads := make([]store.Read, len(missing))
	floor, hasFloor := u.likelyEnd(all-len(missing), all)
	for i, scan := range missing {
		scan.Limit = max(scan.Limit+readAhead, min(growth*u.limit/len(missing), u.limit))
		switch reads[i] = store.RangeRead(scan.Range); {
		case !u.isShown || !u.older:
		case hasFloor:
			reads[i].Expand = store.Expansion{Rows: u.limit, Floor: floor}
		default:
			reads[i].Expand.Rows = u.limit / len(missing)
		}
	}
	s.prefetcher.Prefetch(ctx, slices.Concat(reads, u.takePostReads())...)
}

// likelyEnd returns an id at or beyond which the union probably ends, given that it has merged some of all lists.
// It errs towards the far side, since a post costs far less than a request.
func (u *union) likelyEnd(merged, all int) (id string, ok bool) {
	rank := u.limit
	if merged > 0 {
		rank = min(1+3*u.limit*merged/(2*all), u.limit)
	}
	if rank > len(u.ids) {
		return "", false
	}
	return u.ids[rank-1], true
}

// prefetchPosts fetches the posts that merges have added to a union.
func (s *Service) prefetchPosts(ctx context.Context, u *union) {
	if s.prefetcher != nil && u.hasMergedMany {
		s.prefetcher.Prefetch(ctx, u.takePostReads()...)
	}
}

// takePostReads returns reads of the posts that have entered the union since the last call. The rows of an author's
// list name what a post shows, so that need not wait for the post.
func (u *union) takePostReads() []store.Read {
	reads := u.ofView
	for _, e := range u.unfetched {
		if id := schema.Last(e.Key); u.has(id) {
			if reads = append(reads, store.RowRead(schema.Post(id))); e.Key.Family == schema.FamilyAuthorPost {
				links, _ := schema.DecodeLinks(e.Row) // what it misses is read later
				reads = links.AppendReads(reads)
			}
		}
	}
	u.unfetched, u.ofView = nil, nil
	return reads
}
