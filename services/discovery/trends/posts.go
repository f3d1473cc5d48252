package trends

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"grapevine/services/platform/paging"
	"grapevine/services/social"
	"grapevine/store"
)

// Posts shows posts to viewers.
type Posts interface {
	// Select returns the posts with these ids, nil for each that the viewer may not see or that does
	// not match f.
	Select(ctx context.Context, viewer social.Identity, ids []string, f social.PostFilter) ([]*social.Post, error)
}

// postCount is a post with its likes and reposts.
type postCount struct {
	ID    string `cbor:"1,keyasint"`
	Count int    `cbor:"2,keyasint,omitempty"`
}

// comparePosts orders posts by score, highest first.
func comparePosts(a, b postCount) int {
	return cmp.Or(cmp.Compare(rank(timeOf(b.ID), b.Count), rank(timeOf(a.ID), a.Count)), strings.Compare(b.ID, a.ID))
}

// visibleTo returns a function that loads posts as public timelines show them to a viewer.
func (s *Service) visibleTo(viewer social.Identity) func(context.Context, []string) ([]*social.Post, error) {
	return func(ctx context.Context, ids []string) ([]*social.Post, error) {
		return paging.Reachable(ctx, ids, func(ctx context.Context, ids []string) ([]*social.Post, error) {
			return s.posts.Select(ctx, viewer, ids, social.PostFilter{Public: true, Unmuted: true})
		})
	}
}

// Posts lists the trending posts that a viewer may see and does not mute, strongest first, and returns
// how many partitions were counted.
func (s *Service) Posts(ctx context.Context, viewer social.Identity, pageReq social.PageRequest) (social.Page[*social.Post], store.Coverage, error) {
	var top []postCount
	coverage, err := s.query(ctx, request{Kind: topPosts}, func(a answer) { top = append(top, a.Posts...) })
	if err != nil {
		return social.Page[*social.Post]{}, coverage, fmt.Errorf("trending posts: %w", err)
	}
	slices.SortFunc(top, comparePosts)
	removed := s.removed(ctx)
	var ids []string
	for _, p := range top[:min(len(top), maxTrending)] {
		if !removed[social.TrendID(social.TrendPost, p.ID)] {
			ids = append(ids, p.ID)
		}
	}
	page, err := pageByRank(ids, pageReq, func(ids []string) ([]*social.Post, error) {
		posts, err := s.visibleTo(viewer)(ctx, ids)
		return slices.DeleteFunc(slices.Clone(posts), func(p *social.Post) bool { return p == nil }), err
	})
	return page, coverage, err
}

// pageByRank returns a page of a ranked list. load returns the items that are shown, and the cursor
// counts only those.
func pageByRank[R, T any](ranked []R, pageReq social.PageRequest, load func([]R) ([]T, error)) (page social.Page[T], _ error) {
	checked, err := paging.Verify(social.PageRequest{Limit: pageReq.Limit})
	if err != nil {
		return page, err
	}
	skip, err := strconv.ParseUint(cmp.Or(pageReq.Cursor, "0"), 10, 16)
	if err != nil {
		return page, paging.InvalidCursor("list")
	}
	shown, end := []T{}, int(skip)+checked.Limit
	for some := range slices.Chunk(ranked, end+1) {
		items, err := load(some)
		if err != nil {
			return page, err
		}
		if shown = append(shown, items...); len(shown) > end {
			shown, page.Next = shown[:end], strconv.Itoa(end)
			break
		}
	}
	page.Items = shown[min(int(skip), len(shown)):]
	return page, nil
}
