package timeline

import (
	"context"
	"errors"
	"slices"

	"golang.org/x/sync/errgroup"

	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/store/memo"
)

const (
	// maxConcurrent is the maximum number of goroutines that read lists for one page.
	maxConcurrent = 16
	// readAhead is how many further rows of a list are fetched from another node, which usually saves the next round trip.
	readAhead = 2 * growth
	// growth is the factor by which each further scan of a list is longer than the last.
	growth = 4
	// pageRows is the maximum number of rows in one scan or write, and of lists that are scanned at once.
	pageRows = 500
	// After about this many rows of one author, a merge stops skipping the direct posts and the replies to others. They then
	// take up places as hidden entries, until the page narrows the author. Streams need the former, and do not narrow.
	maxSkipped, maxSkippedReplies = 2000, 100
)

// union is the first ids of several lists of posts, without duplicates.
type union struct {
	after     string // the ids follow this one; "" means from the beginning
	older     bool   // newest first; otherwise oldest first
	limit     int
	home      *view // if not nil, it takes only the posts of authors that belong there
	narrowing *narrowing
	ids       []string
}

// full reports whether the union has as many ids as it can hold.
func (u *union) full() bool { return len(u.ids) == u.limit }

// precedes reports whether a comes before b.
func (u *union) precedes(a, b string) bool { return a != b && (a > b) == u.older }

// wantsAfter reports whether an id that follows this one could still be among the first.
func (u *union) wantsAfter(id string) bool { return !u.full() || u.precedes(id, u.ids[u.limit-1]) }

// add adds the ids of a scan, up to the first that comes too late. read is how many rows of the list came before.
func (u *union) add(entries []store.Entry, read int) {
	u.ids = slices.Grow(u.ids, min(len(entries), u.limit-len(u.ids)))
	for _, e := range entries {
		id := schema.Last(e.Key)
		if !u.wantsAfter(id) {
			return
		}
		if u.home == nil || e.Key.Family != schema.FamilyAuthorPost || u.home.takes(e, read) {
			u.insert(id)
		}
	}
}

// addIDs adds ids that are in the union's order.
func (u *union) addIDs(ids []string) {
	for i := 0; i < len(ids) && u.wantsAfter(ids[i]); i++ {
		u.insert(ids[i])
	}
}

func (u *union) insert(id string) {
	at := len(u.ids)
	for at > 0 && u.precedes(id, u.ids[at-1]) {
		at--
	}
	if at == 0 || u.ids[at-1] != id {
		u.ids = slices.Insert(u.ids[:min(len(u.ids), u.limit-1)], at, id)
	}
}

// of selects as many rows of an account as the union could use.
func (u *union) of(f store.Family, owner string) store.Range {
	return schema.Of(f, owner, u.after, u.older, u.limit)
}

// taggedWith selects the posts with each hashtag.
func (u *union) taggedWith(tags []string) []store.Range {
	lists := make([]store.Range, len(tags))
	for i, tag := range tags {
		lists[i] = schema.TaggedWith(tag, u.after, u.older, u.limit)
	}
	return lists
}

// merge adds lists to a union, pageRows of them at a time.
func (s *Service) merge(ctx context.Context, u *union, lists []store.Range) error {
	first := 2 * u.limit / max(len(lists), 1)
	for some := range slices.Chunk(lists, pageRows) {
		if err := s.mergeSome(ctx, u, some, min(max(first, 1), u.limit)); err != nil {
			return err
		}
	}
	return nil
}

// mergeSome reads the first rows of each list, and reads on only in those whose last row could make it into
// the union. So it reads about one row per list and a few per id, in a few rounds.
func (s *Service) mergeSome(ctx context.Context, u *union, lists []store.Range, rows int) error {
	for read := 0; len(lists) > 0; rows = min(rows*growth, max(u.limit, min(read, pageRows))) {
		for i := range lists {
			lists[i].Limit = rows
		}
		found, err := s.scanReachable(ctx, lists)
		if err != nil {
			return err
		}
		for _, entries := range found {
			u.add(entries, read)
		}
		unfinished := lists[:0]
		for i, list := range lists {
			if len(found[i]) == rows && u.wantsAfter(schema.Last(found[i][rows-1].Key)) {
				list.After = found[i][rows-1].Key.Sort
				unfinished = append(unfinished, list)
			}
		}
		lists, read = unfinished, read+rows
	}
	return nil
}

// scanReachable scans lists with one request per owner. It leaves out those whose owners cannot be
// reached, since their posts could not be shown either. The store notes that as a gap.
func (s *Service) scanReachable(ctx context.Context, lists []store.Range) ([][]store.Entry, error) {
	if s.prefetcher != nil && len(lists) > 1 {
		reads := make([][]store.Read, len(lists))
		for i, list := range lists {
			ahead := list
			ahead.Limit += readAhead
			reads[i] = []store.Read{store.RangeRead(list), store.RangeRead(ahead)}
		}
		s.prefetcher.Prefetch(ctx, reads...)
	}
	found, err := s.rows.ScanMany(ctx, lists...)
	if !errors.Is(err, store.ErrUnavailable) {
		return found, err
	}
	found = make([][]store.Entry, len(lists))
	var group errgroup.Group
	group.SetLimit(maxConcurrent)
	for i, list := range lists {
		group.Go(func() (err error) {
			if found[i], err = s.scan(ctx, list); !errors.Is(err, store.ErrUnavailable) {
				return err
			}
			memo.Untracked(ctx)
			return nil
		})
	}
	return found, group.Wait()
}
