package timeline

import (
	"context"
	"errors"
	"slices"
	"sort"

	"golang.org/x/sync/errgroup"

	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/store/memo"
)

const (
	// maxConcurrent is the maximum number of goroutines that read lists for one page.
	maxConcurrent = 16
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
	isShown   bool // its posts will be loaded
	ids       []string

	hasMergedMany bool          // several lists at once, so the ids do not all come from a view
	unfetched     []store.Entry // the rows that ids came from, until their posts are prefetched
	ofView        []store.Read  // to prefetch too, for the posts by which the page has extended a view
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
			if u.insert(id); u.isShown && u.hasMergedMany {
				u.unfetched = append(u.unfetched, e)
			}
		}
	}
}

// has reports whether an id is in the union.
func (u *union) has(id string) bool {
	at := sort.Search(len(u.ids), func(i int) bool { return !u.precedes(u.ids[i], id) })
	return at < len(u.ids) && u.ids[at] == id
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

// listScan is the next scan of a list.
type listScan struct {
	store.Range
	read int // rows so far
}

// isDoneWith reports whether the rest of a list comes too late.
func (u *union) isDoneWith(scan listScan) bool {
	return scan.read > 0 && !u.wantsAfter(schema.Last(store.Key{Sort: scan.After}))
}

// merge adds lists to a union, pageRows of them at a time.
func (s *Service) merge(ctx context.Context, u *union, lists []store.Range) error {
	u.hasMergedMany = u.hasMergedMany || len(lists) > 1
	first := min(max(2*u.limit/max(len(lists), 1), 1), u.limit)
	for some := range slices.Chunk(lists, pageRows) {
		scans := make([]listScan, len(some))
		for i, list := range some {
			scans[i].Range, scans[i].Limit = list, first
		}
		if err := s.mergeSome(ctx, u, scans); err != nil {
			return err
		}
	}
	return nil
}

// mergeSome reads the first rows of each list, and reads on only in those whose last row could make it into
// the union. So it reads about one row per list and a few per id, in a few rounds.
//
// Scans that need another node wait until no others are left. They then share a request, and the union so far tells
// which of their posts to fetch with them.
func (s *Service) mergeSome(ctx context.Context, u *union, scans []listScan) (err error) {
	var missing []listScan
	for all := len(scans); err == nil && len(scans)+len(missing) > 0; {
		if scans, missing = s.setAsideMissing(ctx, scans, missing); len(scans) == 0 {
			scans, missing = slices.DeleteFunc(missing, u.isDoneWith), nil
			s.prefetchLists(ctx, u, scans, all)
		}
		scans, err = s.mergeRound(ctx, u, scans)
	}
	return err
}

// mergeRound makes scans, and replaces them with the next ones.
func (s *Service) mergeRound(ctx context.Context, u *union, scans []listScan) ([]listScan, error) {
	lists := make([]store.Range, len(scans))
	for i := range scans {
		lists[i] = scans[i].Range
	}
	found, err := s.scanReachable(ctx, lists)
	if err != nil {
		return nil, err
	}
	unfinished := scans[:0]
	for i, scan := range scans {
		if u.add(found[i], scan.read); len(found[i]) == scan.Limit {
			scan.After, scan.read = found[i][scan.Limit-1].Key.Sort, scan.read+scan.Limit
			scan.Limit = min(scan.Limit*growth, max(u.limit, min(scan.read, pageRows)))
			unfinished = append(unfinished, scan)
		}
	}
	return slices.DeleteFunc(unfinished, u.isDoneWith), nil
}

// scanReachable scans lists with one request per owner. It leaves out those whose owners cannot be
// reached, since their posts could not be shown either. The store notes that as a gap.
func (s *Service) scanReachable(ctx context.Context, lists []store.Range) ([][]store.Entry, error) {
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
