package posts_test

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/testnet/testenv"
)

func TestAThreadLacksOnlyItsHiddenPosts(t *testing.T) {
	t.Parallel()
	for seed := range testenv.Seeds(10) {
		f, random := newFixture(t), rand.New(rand.NewPCG(uint64(seed), 0))
		root := f.post(t, f.ann, social.NewPost{Text: "root"}).ID
		var shown, hidden []string // depth first
		var grow func(parent string, above []string, depth int)
		grow = func(parent string, above []string, depth int) {
			for range 1 + random.IntN(2) {
				v := []social.Visibility{social.Public, social.Followers}[random.IntN(2)]
				id := f.post(t, f.bob, social.NewPost{Text: "x", ReplyTo: parent, Visibility: v}).ID
				f.put(t, schema.Reply(parent, id))
				line := above
				if v == social.Followers {
					hidden = append(hidden, id)
				} else {
					shown, line = append(shown, id), append(slices.Clone(above), id)
					thread, err := f.Thread(t.Context(), f.eve, id, social.PageRequest{})
					if got := idsIn(thread.Ancestors); err != nil || !slices.Equal(got, above) {
						t.Fatalf("seed %d: the ancestors are %v, %v, want %v", seed, got, err, above)
					}
				}
				if depth < 6 {
					grow(id, line, depth+1)
				}
			}
		}
		grow(root, []string{root}, 1)
		for _, page := range []social.PageRequest{{Limit: 1}, {Limit: 3}, {Limit: 100}, {Limit: 3, AuthorFirst: true}} {
			var got []string
			for more := true; more; more = page.Cursor != "" {
				thread, err := f.Thread(t.Context(), f.eve, root, page)
				if err != nil || slices.ContainsFunc(hidden, func(id string) bool { return strings.Contains(thread.Next, id) }) {
					t.Fatalf("seed %d: %v, or the cursor %q names a hidden post", seed, err, thread.Next)
				}
				got, page.Cursor = append(got, idsIn(thread.Descendants)...), thread.Next
			}
			if fmt.Sprint(got) != fmt.Sprint(shown) {
				t.Errorf("seed %d, %+v: got %v, want %v", seed, page, got, shown)
			}
		}
	}
}

func idsIn(posts []*social.Post) (ids []string) {
	for _, p := range posts {
		ids = append(ids, p.ID)
	}
	return ids
}
