package timeline_test

import (
	"context"
	"errors"
	"math"
	"slices"
	"testing"
	"time"

	"grapevine/services/feeds/timeline"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// shown holds the posts that a viewer sees: public ones, and the viewer's.
type shown map[string]string // post id to viewer's id, "" for everybody

func (s shown) Filter(_ context.Context, f social.PostFilter) (social.PostFilter, error) {
	return f, nil
}

func (shown) FollowedTags(context.Context, social.Identity) ([]string, error) { return nil, nil }

func (shown) Tolerance(social.PostFilter) int { return math.MaxInt32 }

func (shown) Lists(context.Context, social.Identity, string, social.PostFilter, func() ([]store.Slot, error)) ([]string, error) {
	return nil, errors.ErrUnsupported
}

func (shown) Originals(_ context.Context, ids []string) ([]string, error) { return ids, nil }

func (s shown) Select(_ context.Context, viewer social.Identity, ids []string, f social.PostFilter) ([]*social.Post, error) {
	post := make([]*social.Post, len(ids))
	for i, id := range ids {
		if who, ok := s[id]; ok && (who == "" || who == viewer.User && !f.Public) {
			post[i] = &social.Post{ID: id}
		}
	}
	return post, nil
}

type fixture struct {
	*timeline.Service
	rows   *servicetest.Store
	posts  shown
	reader social.Identity
}

func newFixture(t *testing.T) fixture {
	t.Helper()
	rows, posts := servicetest.New(nil), shown{}
	s := timeline.New(timeline.Config{Rows: rows, Posts: posts, Cache: rows.NewCache(), Versions: rows, PartitionOf: servicetest.PartitionOf})
	rows.Listen(s.Listen)
	return fixture{s, rows, posts, social.Identity{User: social.NewID(1, time.UnixMilli(1))}}
}

func (f fixture) write(t *testing.T, ms ...store.Mutation) {
	t.Helper()
	if _, err := f.rows.Write(t.Context(), store.Write{Mutations: ms}); err != nil {
		t.Fatal(err)
	}
}

func (f fixture) put(t *testing.T, k store.Key) {
	t.Helper()
	f.write(t, store.Mutation{Key: k, Op: store.Put})
}

// putInHome lists a post under an account in its slot, which the reader follows.
func (f fixture) putInHome(t *testing.T, id string) {
	t.Helper()
	slot, _ := social.SlotOf(id)
	author := social.DerivedID(slot, time.UnixMilli(2), "author")
	f.put(t, schema.Following(f.reader.User, author))
	f.write(t, schema.NewAuthorPost(social.Post{ID: id, Author: author, Visibility: social.Public}, ""))
}

// fill writes n posts to the reader's home and the index. A third is public, a third is
// visible to the reader alone, and a third to nobody. It returns the posts that the
// reader sees and the public ones, newest first.
func (f fixture) fill(t *testing.T, n int) (home, public []string) {
	t.Helper()
	for i := range n {
		id := social.NewID(uint16(i*5000), time.UnixMilli(int64(1000+i)))
		f.put(t, schema.Post(id))
		f.putInHome(t, id)
		switch i % 3 {
		case 0:
			f.posts[id] = ""
			public = append([]string{id}, public...)
			home = append([]string{id}, home...)
		case 1:
			f.posts[id] = f.reader.User
			home = append([]string{id}, home...)
		}
	}
	return home, public
}

// everything is a filter that excludes nothing.
var everything social.PostFilter

type page func(social.PageRequest) (social.Page[*social.Post], error)

func all(t *testing.T, get page, limit int) []string {
	t.Helper()
	var ids []string
	pageReq := social.PageRequest{Limit: limit}
	for {
		p, err := get(pageReq)
		if err != nil {
			t.Fatal(err)
		}
		if p.Next != "" && len(p.Items) != limit {
			t.Errorf("a page of %d before the end, want %d", len(p.Items), limit)
		}
		for _, post := range p.Items {
			ids = append(ids, post.ID)
		}
		if pageReq.Cursor = p.Next; p.Next == "" {
			return ids
		}
	}
}

func TestHomeGivesEveryVisiblePostOnceNewestFirst(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	want, _ := f.fill(t, 100)
	for _, limit := range []int{1, 10, 40, 100} {
		got := all(t, func(pageReq social.PageRequest) (social.Page[*social.Post], error) {
			return f.Home(t.Context(), f.reader, everything, pageReq)
		}, limit)
		if !slices.Equal(got, want) {
			t.Errorf("by %d: %d posts, want %d", limit, len(got), len(want))
		}
	}
}

func TestPublicTimelineIsTheSameForEveryViewer(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	_, want := f.fill(t, 100)
	for _, viewer := range []social.Identity{{}, f.reader} {
		got := all(t, func(pageReq social.PageRequest) (social.Page[*social.Post], error) {
			p, coverage, err := f.Public(t.Context(), viewer, everything, pageReq)
			if coverage.Asked != servicetest.Partitions || coverage.Answered != coverage.Asked {
				t.Errorf("coverage %+v", coverage)
			}
			return p, err
		}, 10)
		if !slices.Equal(got, want) {
			t.Errorf("%d posts, want %d", len(got), len(want))
		}
	}
}

func TestHomeRequiresLoginAndValidCut(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	if _, err := f.Home(t.Context(), social.Identity{}, everything, social.PageRequest{}); social.KindOf(err) != social.Unauthenticated {
		t.Errorf("anonymous: %v", err)
	}
	if _, err := f.Home(t.Context(), f.reader, everything, social.PageRequest{Cursor: "x"}); social.KindOf(err) != social.Invalid {
		t.Errorf("garbage cursor: %v", err)
	}
	if p, err := f.Home(t.Context(), f.reader, everything, social.PageRequest{}); err != nil || p.Items == nil || p.Next != "" {
		t.Errorf("an empty home: %+v, %v", p, err)
	}
	f = newFixture(t)
	f.rows.Fail(func([]store.Key, bool) error { return store.ErrUnavailable })
	if _, err := f.Home(t.Context(), f.reader, everything, social.PageRequest{}); !errors.Is(err, store.ErrUnavailable) {
		t.Errorf("unreachable: %v", err)
	}
}

// TestPagesGoBothWays pages forward, and then back using prev. It must see the same pages, with
// posts created in between at the top.
func TestPagesGoBothWays(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	want, _ := f.fill(t, 100)
	home := func(cursor string) (ids []string, p social.Page[*social.Post]) {
		p, err := f.Home(t.Context(), f.reader, everything, social.PageRequest{Cursor: cursor, Limit: 10})
		if err != nil {
			t.Fatal(err)
		}
		for _, post := range p.Items {
			ids = append(ids, post.ID)
		}
		return ids, p
	}
	var down [][]string
	var last social.Page[*social.Post]
	for cursor, more := "", true; more; cursor, more = last.Next, last.Next != "" {
		var ids []string
		ids, last = home(cursor)
		down = append(down, ids)
	}
	if got := slices.Concat(down...); !slices.Equal(got, want) {
		t.Fatalf("%d posts on the way down, want %d", len(got), len(want))
	}
	late := social.NewID(3, time.UnixMilli(5000))
	f.posts[late] = ""
	f.putInHome(t, late)
	var up []string
	for {
		ids, p := home(last.Prev)
		if len(ids) == 0 {
			if p.Prev != last.Prev {
				t.Errorf("where nothing is newer, prev is %q after %q", p.Prev, last.Prev)
			}
			break
		}
		below := append(slices.Clone(up), down[len(down)-1]...)
		if older, _ := home(p.Next); !slices.Equal(older, below[:len(older)]) || len(older) == 0 {
			t.Errorf("below a page on the way up lies %v, want %v", older, below)
		}
		up, last = append(ids, up...), p
	}
	above := append([]string{late}, want[:len(want)-len(down[len(down)-1])]...)
	if !slices.Equal(up, above) {
		t.Errorf("on the way up %d posts, want %d", len(up), len(above))
	}
}

func TestAPageIsBoundedByTimesInEitherDirection(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	var want []string // posts with the times 1020 to 1039
	for i := range 60 {
		id := social.NewID(uint16(i*1000), time.UnixMilli(int64(1000+i)))
		f.putInHome(t, id)
		f.posts[id] = ""
		if i >= 20 && i < 40 {
			want = append([]string{id}, want...)
		}
	}
	span := social.PostFilter{Since: time.UnixMilli(1020), Until: time.UnixMilli(1040)}
	get := func(pageReq social.PageRequest) (social.Page[*social.Post], error) {
		return f.Home(t.Context(), f.reader, span, pageReq)
	}
	for _, limit := range []int{1, 7, 40} {
		if got := all(t, get, limit); !slices.Equal(got, want) {
			t.Errorf("by %d: %v, want %v", limit, got, want)
		}
	}
	newer, err := get(social.PageRequest{Cursor: "~" + social.NewID(0, time.UnixMilli(1000)), Limit: 5})
	if err != nil || len(newer.Items) != 5 || newer.Items[4].ID != want[19] {
		t.Errorf("the first of the span: %v, %v", newer.Items, err)
	}
	newer, err = get(social.PageRequest{Cursor: "~" + want[2], Limit: 5})
	if err != nil || len(newer.Items) != 2 || newer.Items[0].ID != want[0] {
		t.Errorf("the last of the span: %v, %v", newer.Items, err)
	}
}

func TestTagAndMentionTimelinesShowOnlyVisiblePosts(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	var tagged, mentions []string
	for i, viewer := range []string{"", f.reader.User, "another"} {
		id := social.NewID(uint16(i), time.UnixMilli(int64(1000+i)))
		f.posts[id] = viewer
		f.put(t, schema.Tagged("größe", id))
		f.put(t, schema.Mentioned(f.reader.User, id))
		if viewer == "" {
			tagged = append(tagged, id)
		}
		if viewer != "another" {
			mentions = append([]string{id}, mentions...)
		}
	}
	newer := social.NewID(9, time.UnixMilli(2000))
	f.posts[newer] = ""
	f.put(t, schema.Tagged("grösse", newer))
	f.put(t, schema.Tagged("größe", newer))
	tagged = append([]string{newer}, tagged...)
	for _, spelling := range []string{"#GRÖSSE", "#GRÖßE", "größe"} {
		for _, limit := range []int{1, 10} {
			if got := all(t, func(pageReq social.PageRequest) (social.Page[*social.Post], error) {
				return f.Tagged(t.Context(), f.reader, spelling, everything, pageReq)
			}, limit); !slices.Equal(got, tagged) {
				t.Errorf("%s by %d: %v, want %v", spelling, limit, got, tagged)
			}
		}
	}
	if got := all(t, func(pageReq social.PageRequest) (social.Page[*social.Post], error) {
		return f.Mentions(t.Context(), f.reader, everything, pageReq)
	}, 10); !slices.Equal(got, mentions) {
		t.Errorf("mentions %v, want %v", got, mentions)
	}
	if _, err := f.Mentions(t.Context(), social.Identity{}, everything, social.PageRequest{}); social.KindOf(err) != social.Unauthenticated {
		t.Errorf("anonymous: %v", err)
	}
	if _, err := f.Tagged(t.Context(), f.reader, "not a tag", everything, social.PageRequest{}); social.KindOf(err) != social.Invalid {
		t.Errorf("not a tag: %v", err)
	}
	for _, cursor := range []string{"~", "~x", "x", "~~"} {
		if _, err := f.Home(t.Context(), f.reader, everything, social.PageRequest{Cursor: cursor}); social.KindOf(err) != social.Invalid {
			t.Errorf("cursor %q: %v", cursor, err)
		}
	}
}
