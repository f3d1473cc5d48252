package timeline_test

import (
	"cmp"
	"context"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"grapevine/services/feeds/timeline"
	"grapevine/services/platform/servicetest"
	"grapevine/services/social"
)

// withReposts is shown with reposts, and counts the posts that are read.
type withReposts struct {
	shown
	originals map[string]string // by the id of the repost
	read      int
}

func (w *withReposts) Originals(_ context.Context, ids []string) (originals []string, _ error) {
	w.read += len(ids)
	for _, id := range ids {
		originals = append(originals, cmp.Or(w.originals[id], id))
	}
	return originals, nil
}

func (w *withReposts) Select(ctx context.Context, viewer social.Identity, ids []string, f social.PostFilter) ([]*social.Post, error) {
	w.read += len(ids)
	posts, err := w.shown.Select(ctx, viewer, ids, f)
	for _, p := range posts {
		if p != nil {
			p.RepostOf = w.originals[p.ID]
		}
	}
	return posts, err
}

func idAt(i int) string { return social.DerivedID(7, time.UnixMilli(int64(1000+i)), "post") }

func idsOf(posts []*social.Post) (ids []string) {
	for _, p := range posts {
		ids = append(ids, p.ID)
	}
	return ids
}

func TestRepeatedRepostsAreLeftOutWhereverPagesEnd(t *testing.T) {
	t.Parallel()
	f, random := newFixture(t), rand.New(rand.NewPCG(1, 2))
	posts := &withReposts{shown: f.posts, originals: map[string]string{}}
	s := timeline.New(timeline.Config{Rows: f.rows, Posts: posts, Versions: f.rows, PartitionOf: servicetest.PartitionOf})
	var want, subjects []string // subjects has what each entry shows, "" if it is hidden
	for i := range 400 {
		id, subject := idAt(i), idAt(i)
		if of := idAt(random.IntN(i+20) - 20); random.IntN(2) == 0 && posts.originals[of] == "" {
			posts.originals[id], subject = of, of
		}
		f.putInHome(t, id)
		if random.IntN(5) == 0 {
			subject = ""
		} else if f.posts[id] = ""; !slices.Contains(subjects[max(0, i-80):], subject) {
			want = slices.Insert(want, 0, id)
		}
		subjects = append(subjects, subject)
	}
	home := func(filter social.PostFilter, cursor string, limit int) social.Page[*social.Post] {
		page, err := s.Home(t.Context(), f.reader, filter, social.PageRequest{Cursor: cursor, Limit: limit})
		if err != nil {
			t.Fatal(err)
		}
		return page
	}
	concise := social.PostFilter{Concise: true}
	for _, limit := range []int{1, 7, 100} {
		var down, up []string
		for page := home(concise, "", limit); ; page = home(concise, page.Next, limit) {
			if down = append(down, idsOf(page.Items)...); page.Next == "" {
				break
			}
		}
		for page := home(concise, "~"+idAt(-1), limit); len(page.Items) > 0; page = home(concise, page.Prev, limit) {
			up = append(idsOf(page.Items), up...)
		}
		if !slices.Equal(down, want) || !slices.Equal(up, want) {
			t.Errorf("pages of %d have %d posts downwards and %d upwards, want %d", limit, len(down), len(up), len(want))
		}
	}
	if got := idsOf(home(everything, "", 100).Items); slices.Equal(got, want[:100]) {
		t.Error("repeats are left out without being asked")
	}
}

func TestAConcisePageReadsFewMorePostsThanItShows(t *testing.T) {
	t.Parallel()
	f := newFixture(t)
	posts := &withReposts{shown: f.posts}
	for i := range 200 {
		if f.putInHome(t, idAt(i)); i%10 != 0 {
			f.posts[idAt(i)] = ""
		}
	}
	page, err := timeline.New(timeline.Config{Rows: f.rows, Posts: posts, Versions: f.rows, PartitionOf: servicetest.PartitionOf}).Home(t.Context(), f.reader, social.PostFilter{Concise: true}, social.PageRequest{Limit: 20})
	if err != nil || len(page.Items) != 20 || posts.read > 30 {
		t.Errorf("read %d posts to show %d: %v", posts.read, len(page.Items), err)
	}
}
