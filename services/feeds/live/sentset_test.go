package live

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"grapevine/services/social"
)

func TestEventIDRecordsSentPublicPosts(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		begun := time.UnixMilli(1_700_000_000_000)
		g := newSentSet(begun)
		var ids []string
		for range rapid.IntRange(0, 2*maxEntries).Draw(t, "posts") {
			made := begun.Add(time.Duration(rapid.Int64Range(-5_000, 100_000).Draw(t, "made")) * time.Millisecond)
			id := social.NewID(3, made)
			if g.lacks(id) {
				g.add(id)
				ids = append(ids, id)
			}
		}
		c, err := parseCursor(cursor{1: {sent: g}}.String())
		if err != nil {
			t.Fatal(err)
		}
		got := c[1].sent
		if got.at != g.at || got.from != g.from || !slices.Equal(got.posts, g.posts) {
			t.Fatalf("%+v comes back as %+v", g, got)
		}
		// None of the posts that a resumed stream examines was sent.
		slices.Sort(ids)
		for _, id := range ids[max(0, len(ids)-maxEntries):] {
			if !social.TimeOf(id).Before(got.since()) && got.lacks(id) {
				t.Errorf("%s is given again", social.TimeOf(id))
			}
		}
		if fresh := social.NewID(3, begun.Add(time.Hour)); !got.lacks(fresh) {
			t.Error("a post that was never given counts as given")
		}
	})
}
