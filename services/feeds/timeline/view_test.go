package timeline_test

import (
	"context"
	"maps"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"grapevine/services/feeds/timeline"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/memo"
)

// lossy is the change stream of a node that can lose its subscription to partitions.
type lossy struct {
	terms [servicetest.Partitions]uint64
	down  [servicetest.Partitions]bool
	// Any read of a partition that is uncached would ask another node.
	uncached [servicetest.Partitions]bool
}

func (l *lossy) Prefetch(context.Context, ...store.Read) {}

func (l *lossy) Missing(_ context.Context, reads ...store.Read) (missing []int) {
	for i, r := range reads {
		if l.uncached[servicetest.PartitionOf(r.Slot)] {
			missing = append(missing, i)
		}
	}
	return missing
}

func (l *lossy) Versions(_ context.Context, slots []store.Slot) (terms []uint64) {
	for _, slot := range slots {
		if p := servicetest.PartitionOf(slot); l.down[p] {
			terms = append(terms, 0)
		} else {
			terms = append(terms, 1+l.terms[p])
		}
	}
	return terms
}

// service returns a Service that hears nothing of partitions that are down, which ends their term.
func (l *lossy) service(f fixture) *timeline.Service {
	s := timeline.New(timeline.Config{
		Rows: f.rows, Posts: f.posts, Cache: f.rows.NewCache(), Versions: l, PartitionOf: servicetest.PartitionOf,
		Prefetcher: l,
	})
	f.rows.Listen(func(e store.Event) {
		if l.down[e.Partition] {
			l.terms[e.Partition]++
		} else {
			s.Listen(e)
		}
	})
	return s
}

// TestAViewEqualsTheMergeWhateverHappens posts at any time, deletes, follows and loses the change stream,
// and reads pages of any size in both directions in between.
func TestAViewEqualsTheMergeWhateverHappens(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(r *rapid.T) {
		f, stream := newFixture(t), &lossy{}
		s := stream.service(f)
		authors := []string{f.reader.User, f.following(t, 2), f.following(t, 20_000), f.following(t, 40_000)}
		author, written, unfollowed := rapid.SampledFrom(authors), map[string]string{}, map[string]bool{}
		r.Repeat(map[string]func(*rapid.T){
			"post": func(r *rapid.T) {
				by, at := author.Draw(r, "author"), rapid.IntRange(1, 1000).Draw(r, "time")
				for i := range rapid.SampledFrom([]int{1, 1, 1, 5, 200}).Draw(r, "posts") {
					written[f.post(t, by, at+i)] = by
				}
			},
			"delete": func(r *rapid.T) {
				if ids := slices.Sorted(maps.Keys(written)); len(ids) > 0 {
					id := ids[len(ids)-1-rapid.IntRange(0, len(ids)-1).Draw(r, "post")]
					f.write(t, schema.PostRemoval(written[id], id)...)
					if delete(written, id); stream.down[servicetest.PartitionOf(schema.Post(id).Slot)] {
						delete(f.posts, id) // the view cannot know, but the post is not found
					}
				}
			},
			"follow or unfollow": func(r *rapid.T) {
				other := rapid.SampledFrom(authors[1:]).Draw(r, "author")
				m := store.Mutation{Key: schema.Following(f.reader.User, other), Op: store.Put}
				if unfollowed[other] = !unfollowed[other]; unfollowed[other] {
					m.Op = store.Remove
				}
				f.write(t, m)
			},
			"lose or regain a source": func(r *rapid.T) {
				p := servicetest.PartitionOf(schema.User(author.Draw(r, "author")).Slot)
				stream.down[p] = !stream.down[p]
			},
			"cache or evict": func(r *rapid.T) {
				p := servicetest.PartitionOf(schema.User(author.Draw(r, "author")).Slot)
				stream.uncached[p] = !stream.uncached[p]
			},
			"read": func(r *rapid.T) {
				want := newestFirst(slices.DeleteFunc(slices.Collect(maps.Keys(written)), func(id string) bool { return unfollowed[written[id]] }))
				pageReq := social.PageRequest{Limit: rapid.IntRange(1, 100).Draw(r, "limit")}
				from, to := 0, pageReq.Limit
				if at := rapid.IntRange(-1, len(want)-1).Draw(r, "cursor"); at >= 0 && rapid.Bool().Draw(r, "older") {
					pageReq.Cursor, from, to = want[at], at+1, at+1+to
				} else if at >= 0 {
					pageReq.Cursor, from, to = "~"+want[at], max(at-to, 0), at
				}
				got, err := s.Home(t.Context(), f.reader, everything, pageReq)
				if want = want[from:min(to, len(want))]; err != nil || !slices.Equal(idsOf(got.Items), want) {
					r.Fatalf("%v, %v, want %v", idsOf(got.Items), err, want)
				}
			},
		})
	})
}

func TestAWarmHomeReadsNoFollowedAuthor(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	var authors []string
	for i := range uint16(600) { // more than one scan returns
		authors = append(authors, f.following(t, i*100))
		f.post(t, authors[i], 1000+int(i))
	}
	for i := range 3 {
		newest := f.post(t, authors[7*i], 2000+i)
		before, _ := f.rows.Counts()
		p, err := f.Home(t.Context(), f.reader, everything, social.PageRequest{})
		if err != nil || p.Items[0].ID != newest {
			t.Fatalf("%v, %v, want %s first", p.Items, err, newest)
		}
		if after, _ := f.rows.Counts(); i > 0 && after-before != 1 {
			t.Errorf("%d reads, want that of the reader's own posts", after-before)
		}
	}
}

func TestAViewIsBuiltAgainAfterMorePostsThanTheNodeRemembers(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	author := f.following(t, 2)
	want := []string{f.post(t, author, 1000)}
	home := func(pageReq social.PageRequest) (social.Page[*social.Post], error) {
		return f.Home(t.Context(), f.reader, everything, pageReq)
	}
	all(t, home, 10)
	want = append(want, f.post(t, author, 2000))
	for range 100_000 {
		f.Listen(store.Event{Rows: []store.Entry{{Key: schema.AuthorPost("stranger", want[0])}}})
	}
	if got := all(t, home, 10); !slices.Equal(got, newestFirst(want)) {
		t.Errorf("%v, want %v", got, want)
	}
}

// lagging answers scans of authors as an owner that is not the source and has none of their posts.
type lagging struct {
	store.Rows
	answers bool
}

func (l *lagging) ScanMany(ctx context.Context, rs ...store.Range) ([][]store.Entry, error) {
	if l.answers && rs[0].Family == schema.FamilyAuthorPost {
		memo.Untracked(ctx)
		return make([][]store.Entry, len(rs)), nil
	}
	return l.Rows.ScanMany(ctx, rs...)
}

func TestAViewKeepsNothingThatAnotherOwnerHasAnswered(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	rows := &lagging{Rows: f.rows}
	s := timeline.New(timeline.Config{Rows: rows, Posts: f.posts, Cache: f.rows.NewCache(), Versions: f.rows, PartitionOf: servicetest.PartitionOf})
	f.post(t, f.following(t, 2), 1000)
	for want, answers := range []bool{true, false} {
		rows.answers = answers
		if p, err := s.Home(t.Context(), f.reader, everything, social.PageRequest{}); err != nil || len(p.Items) != want {
			t.Errorf("%d posts, %v, want %d", len(p.Items), err, want)
		}
	}
}

func TestDirectPostsToOthersTakeNoPlaceInAHome(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	author := f.following(t, 2)
	direct := func(ms int, to string) string {
		p := social.Post{ID: social.NewID(2, time.UnixMilli(int64(ms))), Author: author, Visibility: social.Direct, Mentions: []string{to}}
		f.write(t, schema.NewAuthorPost(p, ""))
		return p.ID
	}
	want := []string{f.post(t, author, 1000)}
	for round := range 2 { // by a merge, and then as they arrive
		want = append(want, direct(2000+1000*round, f.reader.User))
		for i := range 500 {
			direct(2001+1000*round+i, author)
		}
		if got, err := f.NewestFollowed(t.Context(), f.reader.User, 10); err != nil || !slices.Equal(got, newestFirst(want)) {
			t.Errorf("%v, %v, want %v", got, err, want)
		}
	}
}
