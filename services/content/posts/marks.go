package posts

import (
	"context"
	"fmt"
	"slices"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// markKinds are the families of a viewer's likes, reposts and bookmarks.
var markKinds = [...]store.Family{schema.FamilyLiked, schema.FamilyReposted, schema.FamilyBookmarked}

// scannedMarks is the maximum number of marks of each kind that are scanned for a page.
const scannedMarks = 64

// marks reports for each post whether the viewer liked, reposted and bookmarked it. It returns nil
// for an anonymous viewer.
func (s *Service) marks(ctx context.Context, viewer social.Identity, posts []string) ([]social.PostViewer, error) {
	if viewer.Anonymous() || len(posts) == 0 {
		return nil, nil
	}
	scanned, err := s.scanMarks(ctx, viewer.User, slices.Min(posts))
	if err != nil {
		return nil, fmt.Errorf("read likes of %s: %w", viewer.User, err)
	}
	all := make([]social.PostViewer, len(posts))
	var keys []store.Key
	var unknown []*bool
	for kind, key := range [...]func(user, post string) store.Key{schema.Liked, schema.Reposted, schema.Bookmarked} {
		for i, id := range posts {
			mark := [...]*bool{&all[i].Liked, &all[i].Reposted, &all[i].Bookmarked}[kind]
			at := scannedMarks
			if scanned != nil {
				at, *mark = slices.BinarySearch(scanned[kind], id)
			}
			if at == scannedMarks {
				keys, unknown = append(keys, key(viewer.User, id)), append(unknown, mark)
			}
		}
	}
	if len(keys) == 0 {
		return all, nil
	}
	rows, err := s.rows.GetMany(ctx, keys)
	if err != nil {
		return nil, fmt.Errorf("read likes of %s: %w", viewer.User, err)
	}
	for i, row := range rows {
		*unknown[i] = row.Exists()
	}
	return all, nil
}

// scanMarks returns, for each of markKinds, the first posts from oldest on that a user has marked. They
// are usually few, and the row cache then covers newer pages too. Without the row cache it returns nil.
func (s *Service) scanMarks(ctx context.Context, user, oldest string) ([][]string, error) {
	if !s.cache.Tracks(ctx, user) {
		return nil, nil
	}
	found, err := s.rows.ScanMany(ctx, marksFrom(user, oldest)...)
	marked := make([][]string, len(found))
	for i, entries := range found {
		marked[i] = schema.Others(entries)
	}
	return marked, err
}

func marksFrom(user, oldest string) []store.Range {
	ranges := make([]store.Range, len(markKinds))
	for i, family := range markKinds {
		ranges[i] = schema.Of(family, user, oldest[:len(oldest)-1], false, scannedMarks) // a prefix sorts first
	}
	return ranges
}
