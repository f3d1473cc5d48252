package timeline

import (
	"context"
	"errors"
	"slices"
	"sync/atomic"

	"golang.org/x/sync/errgroup"

	"grapevine/services/platform/schema"
	"grapevine/store"
	"grapevine/store/memo"
)

const (
	// maxConcurrent is the maximum number of goroutines that read lists for one page.
	maxConcurrent = 16
	// scansPerGoroutine is how many lists justify another goroutine. Most scans are answered from
	// memory, faster than a goroutine starts.
	scansPerGoroutine = 4
	// growth is the factor by which each further scan of a list is longer than the last.
	growth = 4
	// pageRows is the maximum number of rows in one scan or write, and of lists that are scanned at once.
	pageRows = 500
	// maxSkipped is about the number of rows of one author after which a merge stops skipping the direct posts
	// to others. They then take up places as hidden entries, which ends the page.
	maxSkipped = 2000
)

// union is the first ids of several lists of posts, without duplicates.
type union struct {
	after  string // the ids follow this one; "" means from the beginning
	older  bool   // newest first; otherwise oldest first
	limit  int
	reader string // if not empty, it takes only the posts of authors that belong in this home timeline
	ids    []string
}

// full reports whether the union has as many ids as it can hold.
func (u *union) full() bool { return len(u.ids) == u.limit }

// precedes reports whether a comes before b.
func (u *union) precedes(a, b string) bool { return a != b && (a > b) == u.older }

// wantsAfter reports whether an id that follows this one could still be among the first.
func (u *union) wantsAfter(id string) bool { return !u.full() || u.precedes(id, u.ids[u.limit-1]) }

// add adds the ids of a scan, up to the first that comes too late.
func (u *union) add(entries []store.Entry) { u.addIf(entries, false) }

// addIf is add. With check, it skips the author post rows that are not for the reader.
func (u *union) addIf(entries []store.Entry, check bool) {
	u.ids = slices.Grow(u.ids, min(len(entries), u.limit-len(u.ids)))
	for _, e := range entries {
		id := schema.Other(e.Key)
		if !u.wantsAfter(id) {
			return
		}
		if !check || e.Key.Family != schema.FamilyAuthorPost || schema.ReadersOf(e).Include(u.reader) {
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

// postsBy selects the posts of each author.
func (u *union) postsBy(authors []string) []store.Range {
	lists := make([]store.Range, len(authors))
	for i, author := range authors {
		lists[i] = u.of(schema.FamilyAuthorPost, author)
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
			u.addIf(entries, u.reader != "" && read < maxSkipped)
		}
		unfinished := lists[:0]
		for i, list := range lists {
			if len(found[i]) == rows && u.wantsAfter(schema.Other(found[i][rows-1].Key)) {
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
			reads[i] = []store.Read{store.RangeRead(list)}
		}
		s.prefetcher.Prefetch(ctx, reads...)
	}
	found := make([][]store.Entry, len(lists))
	var taken atomic.Int64
	work := func() (err error) {
		for i := int(taken.Add(1)) - 1; i < len(lists); i = int(taken.Add(1)) - 1 {
			if found[i], err = s.scan(ctx, lists[i]); errors.Is(err, store.ErrUnavailable) {
				memo.Untracked(ctx)
			} else if err != nil {
				return err
			}
		}
		return nil
	}
	var others errgroup.Group
	for range min((len(lists)-1)/scansPerGoroutine, maxConcurrent-1) {
		others.Go(work)
	}
	return found, errors.Join(work(), others.Wait())
}
