package timeline_test

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/services/feeds/timeline"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
)

// following makes an author whom the reader follows.
func (f fixture) following(t *testing.T, slot uint16) (author string) {
	t.Helper()
	author = social.NewID(slot, time.UnixMilli(2))
	f.put(t, schema.Following(f.reader.User, author))
	return author
}

// post writes a public post by an author.
func (f fixture) post(t *testing.T, author string, ms int) string {
	t.Helper()
	slot, _ := social.SlotOf(author)
	id := social.NewID(slot, time.UnixMilli(int64(ms)))
	f.posts[id] = ""
	f.write(t, schema.NewAuthorPost(social.Post{ID: id, Author: author, Visibility: social.Public}, ""))
	return id
}

func newestFirst(ids []string) []string {
	slices.Sort(ids)
	slices.Reverse(ids)
	return slices.Compact(ids)
}

// TestHomeIsTheUnionOfItsAuthorsPosts compares pages of all sizes, in both directions, with the
// union of all posts. The authors have few or many posts.
func TestHomeIsTheUnionOfItsAuthorsPosts(t *testing.T) {
	t.Parallel()
	for seed := range uint64(4) {
		f, r := newFixture(t), rand.New(rand.NewPCG(seed, 3))
		want, _ := f.fill(t, 60)
		for i := range uint16(5) {
			author := f.following(t, i*10_000)
			for range []int{0, 3, 50, 127, 300}[i] {
				want = append(want, f.post(t, author, 900+r.IntN(400)))
			}
		}
		want = newestFirst(want)
		for _, limit := range []int{7, 40, 100} {
			home := func(pageReq social.PageRequest) (social.Page[*social.Post], error) {
				return f.Home(t.Context(), f.reader, everything, pageReq)
			}
			if got := all(t, home, limit); !slices.Equal(got, want) {
				t.Errorf("seed %d by %d: %d posts downwards, want %d", seed, limit, len(got), len(want))
			}
			if got := upwards(t, home, want[len(want)-1], limit); !slices.Equal(got, want[:len(want)-1]) {
				t.Errorf("seed %d by %d: %d posts upwards, want %d", seed, limit, len(got), len(want)-1)
			}
		}
	}
}

// upwards returns all posts newer than an id, newest first.
func upwards(t *testing.T, get page, id string, limit int) (ids []string) {
	t.Helper()
	for pageReq := (social.PageRequest{Cursor: "~" + id, Limit: limit}); ; {
		p, err := get(pageReq)
		if err != nil {
			t.Fatal(err)
		}
		if len(p.Items) == 0 {
			return ids
		}
		var more []string
		for _, post := range p.Items {
			more = append(more, post.ID)
		}
		ids, pageReq.Cursor = append(more, ids...), p.Prev
	}
}

// rowCounter counts the rows of authors' lists that scans return.
type rowCounter struct {
	store.Rows
	rows atomic.Int64
}

func (c *rowCounter) ScanMany(ctx context.Context, rs ...store.Range) ([][]store.Entry, error) {
	found, err := c.Rows.ScanMany(ctx, rs...)
	c.rows.Add(int64(len(slices.Concat(found...))))
	return found, err
}

func TestMergingReadsOneRowOfAuthorsWhoCannotReachThePage(t *testing.T) {
	t.Parallel()
	const authors, limit = 100, 20
	f, r := newFixture(t), rand.New(rand.NewPCG(1, 2))
	var want []string
	for i := range uint16(authors) {
		author := f.following(t, i*600)
		for range limit {
			want = append(want, f.post(t, author, 1000+r.IntN(100_000)))
		}
	}
	counter := &rowCounter{Rows: f.rows}
	p, err := timeline.New(timeline.Config{Rows: counter, Posts: f.posts, Versions: f.rows, PartitionOf: servicetest.PartitionOf}).Home(t.Context(), f.reader, everything, social.PageRequest{Limit: limit})
	if err != nil || !slices.EqualFunc(p.Items, newestFirst(want)[:limit], func(p *social.Post, id string) bool { return p.ID == id }) {
		t.Fatalf("%v, %v", p.Items, err)
	}
	if n := counter.rows.Load(); n < authors || n > authors+5*limit {
		t.Errorf("a page of %d read %d rows of %d authors", limit, n, authors)
	}
}

func TestAnAuthorIsSkippedOnlyWhileUnreachable(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	near, far := f.following(t, 1), f.following(t, 60_000)
	kept := f.post(t, near, 1000)
	f.post(t, far, 1001)
	f.rows.Fail(func(keys []store.Key, _ bool) error {
		if slices.ContainsFunc(keys, func(k store.Key) bool { return k.Slot == schema.User(far).Slot }) {
			return fmt.Errorf("cut off: %w", store.ErrUnavailable)
		}
		return nil
	})
	p, err := f.Home(t.Context(), f.reader, everything, social.PageRequest{})
	if err != nil || len(p.Items) != 1 || p.Items[0].ID != kept {
		t.Errorf("%v, %v, want %v", p.Items, err, kept)
	}
	f.rows.Fail(nil)
	if p, err := f.Home(t.Context(), f.reader, everything, social.PageRequest{}); err != nil || len(p.Items) != 2 {
		t.Errorf("once it can be reached: %v, %v", p.Items, err)
	}
}

func TestListShowsMembersPostsToItsOwner(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	list := social.NewID(1, time.UnixMilli(3))
	f.put(t, schema.UserList(f.reader.User, list))
	var want []string
	for i := range 3 {
		author := social.NewID(uint16(i*20_000), time.UnixMilli(2))
		if i < 2 {
			f.put(t, schema.ListMember(f.reader.User, list, author))
		}
		for j := range 5 {
			if id := f.post(t, author, 1000+10*j+i); i < 2 {
				want = append(want, id)
			}
		}
	}
	get := func(who social.Identity, id string) page {
		return func(pageReq social.PageRequest) (social.Page[*social.Post], error) {
			return f.List(t.Context(), who, id, everything, pageReq)
		}
	}
	want = newestFirst(want)
	if got := all(t, get(f.reader, list), 3); !slices.Equal(got, want) {
		t.Errorf("%v, want %v", got, want)
	}
	if _, err := get(social.Identity{User: social.NewID(1, time.UnixMilli(9))}, list)(social.PageRequest{}); social.KindOf(err) != social.NotFound {
		t.Errorf("another's list: %v", err)
	}
	if _, err := get(f.reader, "no list")(social.PageRequest{}); social.KindOf(err) != social.NotFound {
		t.Errorf("no list: %v", err)
	}
	if _, err := get(social.Identity{}, list)(social.PageRequest{}); social.KindOf(err) != social.Unauthenticated {
		t.Errorf("anonymous: %v", err)
	}
}
