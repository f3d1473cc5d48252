package search_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// vocabulary has words that share prefixes and stems, and differ by single letters.
var vocabulary = strings.Fields("grape grapes grappa vine vines wine wins press pressing oak zanzibar zander #harvest #hay l'école 葡萄酒")

func anyWord(r *rand.Rand) string { return vocabulary[r.IntN(len(vocabulary))] }

func someWords(r *rand.Rand, most int) string {
	words := make([]string, 1+r.IntN(most))
	for i := range words {
		words[i] = anyWord(r)
	}
	return strings.Join(words, " ")
}

// anySearch returns a random search that may use any feature of the query language.
func anySearch(r *rand.Rand) social.Search {
	part := func() string {
		word := strings.TrimPrefix(anyWord(r), "#")
		short := []rune(word)
		switch r.IntN(7) {
		case 0:
			return string(short[:1+r.IntN(len(short))]) + "*"
		case 1:
			return word + "~"
		case 2:
			return `"` + someWords(r, 3) + `"`
		case 3:
			return "#harvest"
		case 4:
			return "(" + word + " OR " + anyWord(r) + ")"
		}
		return word
	}
	in := social.Search{Query: part()}
	for range r.IntN(3) {
		in.Query += []string{" ", " OR ", " AND ", " -"}[r.IntN(4)] + part()
	}
	if r.IntN(3) == 0 {
		in.Order = social.NewestFirst
	}
	if r.IntN(4) == 0 {
		in.Author = fmt.Sprint("@user", r.IntN(6))
	}
	if r.IntN(8) == 0 {
		in.Tag = "harvest"
	}
	return in
}

// postAt writes a post as if it had been made at a time.
func (w *world) postAt(who social.Identity, text string, v social.Visibility, at time.Time) string {
	slot, _ := social.SlotOf(who.User)
	id := social.NewID(slot, at)
	w.write(store.Mutation{Key: schema.Post(id), Op: store.Put, Value: schema.EncodePost(social.Post{
		Author: who.User, Text: text, Visibility: v, Tags: social.Tags(text),
	})})
	return id
}

// transcript returns everything that a viewer can observe of a search: each page with its cursor
// and shards, and the number of requests to the cluster.
func (w *world) transcript(who social.Identity, in social.Search, limit int) string {
	w.t.Helper()
	var b strings.Builder
	for pageReq := (social.PageRequest{Limit: limit}); ; {
		before := w.asked
		page, shards, err := w.Posts(w.t.Context(), who, in, pageReq)
		if err != nil {
			w.t.Fatalf("%+v: %v", in, err)
		}
		raw, err := json.Marshal(page)
		if err != nil {
			w.t.Fatal(err)
		}
		fmt.Fprintln(&b, string(raw), shards, w.asked-before, "requests")
		if pageReq.Cursor = page.Next; page.Next == "" {
			return b.String()
		}
	}
}

// Posts that the viewer may not see do not change a search's pages, cursors, counts or amount of
// work.
func TestInvisiblePostsDoNotAffectSearch(t *testing.T) {
	for _, nodes := range []int{1, 3} {
		for seed := range uint64(4) {
			t.Run(fmt.Sprintf("nodes-%d/seed-%d", nodes, seed), func(t *testing.T) {
				simulate(t, nodes, func(t *testing.T, w *world) {
					r := rand.New(rand.NewPCG(seed, 0))
					var users []social.Identity
					for i := range 6 {
						users = append(users, w.signUp(fmt.Sprint("user", i), ""))
					}
					// reader follows user0 and user1, and cannot see the other users'
					// followers-only posts.
					reader := w.signUp("reader", "")
					for _, u := range users[:2] {
						w.write(store.Mutation{Key: schema.Following(reader.User, u.User), Op: store.Put})
					}
					begun := time.Now()
					somewhen := func() time.Time { return begun.Add(time.Duration(r.IntN(1e6)) * time.Millisecond) }
					for range 60 {
						w.postAt(users[r.IntN(6)], someWords(r, 8), social.Public, somewhen())
						w.postAt(users[r.IntN(2)], someWords(r, 8), social.Followers, somewhen())
					}
					w.waitIndexed()
					type asked struct {
						who   social.Identity
						in    social.Search
						limit int
					}
					var all []asked
					var before []string
					for range 60 {
						a := asked{reader, anySearch(r), 1 + r.IntN(7)}
						if r.IntN(2) == 0 {
							a.who = anyone
						}
						all, before = append(all, a), append(before, w.transcript(a.who, a.in, a.limit))
					}
					tags, _, err := w.Tags(t.Context(), social.Search{Query: "h"}, social.PageRequest{})
					if err != nil {
						t.Fatal(err)
					}
					for range 120 {
						w.postAt(users[2+r.IntN(4)], someWords(r, 8), social.Followers, somewhen())
						w.postAt(users[r.IntN(6)], someWords(r, 8), social.Direct, somewhen())
					}
					w.waitIndexed()
					changed := 0
					for i, a := range all {
						if now := w.transcript(a.who, a.in, a.limit); now != before[i] {
							if changed++; changed == 1 {
								t.Errorf("%+v for %q: it was\n%.2000s\nnow it is\n%.2000s", a.in, a.who.User, before[i], now)
							}
						}
					}
					if changed > 0 {
						t.Errorf("%d of %d searches changed", changed, len(all))
					}
					if now, _, err := w.Tags(t.Context(), social.Search{Query: "h"}, social.PageRequest{}); err != nil || fmt.Sprint(now) != fmt.Sprint(tags) {
						t.Errorf("tags were %+v and are %+v, %v", tags, now, err)
					}
				})
			})
		}
	}
}
