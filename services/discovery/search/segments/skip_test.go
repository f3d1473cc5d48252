package segments_test

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"grapevine/services/discovery/search/segments"
	"grapevine/services/discovery/search/text"
)

func everything(string) bool { return true }

func idOf(i int) string { return makePost(i, "").ID }

// anyQuery returns a query that may use any feature of the query language.
func anyQuery(random *rand.Rand, word func() string) string {
	clause := func() string {
		switch w := word(); random.IntN(10) {
		case 0:
			return string([]rune(w)[:1]) + "*"
		case 1:
			return w + "~"
		case 2:
			return `"` + w + " " + word() + `"`
		case 3:
			return "(" + w + []string{" OR ", " -"}[random.IntN(2)] + word() + ")"
		default:
			return w
		}
	}
	query := clause()
	for range []int{0, 1, 1, 2, 6}[random.IntN(5)] {
		query += []string{" ", " ", " ", " OR ", " AND ", " -"}[random.IntN(6)] + clause()
	}
	return query
}

// A search that has room for every hit and no range of ids skips nothing, so it scores every match.
func TestSkippingChangesNoPage(t *testing.T) {
	t.Parallel()
	words := append(strings.Fields("🎉 e-mail email grapes vines"), vocabulary...)
	authors := []string{"author0", "author1", "author2", "author3"}
	for seed := range uint64(4) {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			t.Parallel()
			const ids = 1500
			random := rand.New(rand.NewPCG(seed, 0))
			zipf := rand.NewZipf(random, 1.2, 2, uint64(len(words)-1))
			word := func() string { return words[zipf.Uint64()] }
			disk, memory := open(t, t.TempDir()), new(text.Memory)
			for _, puts := range []int{1200, 300, 80, 40} {
				var b text.Batch
				for range puts {
					var s string
					for range 1 + random.IntN([]int{3, 6, 40}[random.IntN(3)]) { // short texts tie, long ones repeat words
						s += word() + " "
					}
					if i := random.IntN(ids); random.IntN(10) == 0 {
						b.Put = append(b.Put, text.User{ID: idOf(i), Name: word(), DisplayName: word() + " " + word()}.Document())
					} else {
						b.Put = append(b.Put, new(text.Analyzer).Post(makePost(i, s)))
					}
				}
				for range 40 {
					b.Remove = append(b.Remove, idOf(random.IntN(ids)))
				}
				_ = memory.Apply(b) // never fails
				store(t, disk, b)
			}
			sometimes := func(s string) string { return []string{s, "", "", "", ""}[random.IntN(5)] }
			cutShort := 0
			for range 250 {
				query, filter := anyQuery(random, word), text.Filter{Author: sometimes("author1"), Tag: sometimes(sometimes("wine")), Language: sometimes("en")}
				q, err := text.ParsePosts(query, filter)
				if random.IntN(10) == 0 {
					query = string([]rune(word())[:1]) + " " + sometimes(word())
					q, err = text.ParseUsers(query)
				}
				if err != nil || q == nil {
					continue
				}
				var stats text.Statistics
				view(t, memory, func(s text.Snapshot) error { stats = q.Statistics(s); return nil })
				search := func(e text.Engine, cut text.Selection) (hits []text.Hit) {
					view(t, e, func(s text.Snapshot) error { hits, err = q.Search(t.Context(), s, stats, cut); return err })
					return hits
				}
				cut := text.Selection{
					Limit: math.MaxInt, Newest: random.IntN(4) == 0, Wanted: everything,
					Following: authors[:random.IntN(5)], Without: authors[:random.IntN(2)],
				}
				want := search(memory, cut)
				unwanted := fmt.Sprint(random.IntN(20))
				cut.Limit, cut.From, cut.Until = 1+random.IntN(12), sometimes(idOf(random.IntN(ids/2))), sometimes(idOf(ids/2+random.IntN(ids/2)))
				cut.Wanted = func(id string) bool { return !strings.HasSuffix(id, unwanted) }
				want = slices.DeleteFunc(want, func(h text.Hit) bool {
					return !cut.Wanted(h.ID) || h.ID < cut.From || cut.Until != "" && h.ID >= cut.Until
				})
				if n := random.IntN(len(want) + 1); n < len(want) && random.IntN(3) == 0 {
					cut.Before, want = &want[n], want[:n]
				}
				for range 3 {
					page := want[:min(len(want), cut.Limit)]
					for _, e := range []text.Engine{disk, memory} {
						if got := search(e, cut); !slices.Equal(got, page) {
							t.Fatalf("%q, %+v, %+v after %v in %T:\n got %v\nwant %v", query, filter, cut, cut.After, e, got, page)
						}
					}
					if len(page) == len(want) {
						break
					}
					shown := len(page) + random.IntN(2)*random.IntN(len(want)-len(page))
					cut.After, want = &want[shown-1], want[shown:]
					cutShort++
				}
			}
			if cutShort < 200 {
				t.Errorf("only %d pages had anything to skip", cutShort)
			}
		})
	}
}

// counting counts the postings and ids that a search looks up.
type counting struct {
	text.Snapshot
	lookups *int
}

func (c counting) ID(number uint64) string { *c.lookups++; return c.Snapshot.ID(number) }

func (c counting) Postings(field, term string) text.Postings {
	return countingPostings{c.Snapshot.Postings(field, term), c.lookups}
}

type countingPostings struct {
	text.Postings
	lookups *int
}

func (c countingPostings) Seek(number uint64) uint64 { *c.lookups++; return c.Postings.Seek(number) }

func (c countingPostings) AtLeast(n int) text.Postings {
	return countingPostings{c.Postings.AtLeast(n), c.lookups}
}

// zipfIndex returns an index of n posts of about 17 words, whose frequencies and lengths are
// distributed as in natural language. They are added in no order of time, as in an import.
func zipfIndex(t testing.TB, n int) *segments.Index {
	t.Helper()
	random := rand.New(rand.NewPCG(1, 2))
	zipf := rand.NewZipf(random, 1.1, 3, 50_000)
	x := open(t, t.TempDir())
	var a text.Analyzer
	for ids := range slices.Chunk(random.Perm(n), 1000) {
		var b text.Batch
		a.Reset()
		for _, id := range ids {
			words := make([]string, 1+int(math.Exp(2.6+0.7*random.NormFloat64())))
			for i := range words {
				words[i] = fmt.Sprintf("w%x", zipf.Uint64())
			}
			p := makePost(id, strings.Join(words, " "))
			p.Public = true
			b.Put = append(b.Put, a.Post(p))
		}
		store(t, x, b)
	}
	return x
}

// searchKind is a kind of search in a zipfIndex. Each # in its query stands for one of the most
// common words.
type searchKind struct {
	name, query string
	among       int
	newest      bool
	growth      int // of its lookups with ten times the posts, at most; 0 if unlimited
}

var searchKinds = []searchKind{
	{name: "a common word", query: "#", among: 20, growth: 2},
	{name: "a common word, newest first", query: "#", among: 20, newest: true, growth: 2},
	{name: "two common words, newest first", query: "# #", among: 20, newest: true, growth: 3},
	{name: "two common words", query: "# #", among: 20, growth: 3},
	{name: "either common word", query: "# OR #", among: 20, growth: 3},
	{name: "three common words", query: "# # #", among: 20},
	{name: "two of a thousand words", query: "# #", among: 1000},
	{name: "a phrase", query: `"# #"`, among: 20},
	{name: "a prefix", query: "#*", among: 16},
	{name: "fuzzy", query: "#1~", among: 256},
	{name: "ten words", query: "# # # # # # # # # #", among: 100},
}

// run does a search for a first page, and adds its lookups.
func (k searchKind) run(t testing.TB, x *segments.Index, random *rand.Rand, lookups *int) {
	query := k.query
	for strings.Contains(query, "#") {
		query = strings.Replace(query, "#", fmt.Sprintf("w%x", random.IntN(k.among)), 1)
	}
	q, err := text.ParsePosts(query, text.Filter{})
	if err != nil {
		t.Fatal(err)
	}
	view(t, x, func(s text.Snapshot) error {
		_, err := q.Search(t.Context(), counting{s, lookups}, q.Statistics(s), text.Selection{Limit: 21, Newest: k.newest, Wanted: everything})
		return err
	})
}

// Without skipping, the lookups of these searches grow tenfold. Those for the best matches of two words
// grow with the square root of the posts at best (Fagin, Combining Fuzzy Information from Multiple Systems, 1999).
func TestSearchForCommonWordsSkipsMostOfTenTimesThePosts(t *testing.T) {
	if testing.Short() {
		t.Skip("a long computation")
	}
	t.Parallel()
	few, many := zipfIndex(t, 3000), zipfIndex(t, 30_000)
	for _, k := range searchKinds {
		if k.growth == 0 {
			continue
		}
		lookups := func(x *segments.Index) (n int) {
			random := rand.New(rand.NewPCG(3, 4))
			for range 20 {
				k.run(t, x, random, &n)
			}
			return n
		}
		if a, b := lookups(few), lookups(many); b > k.growth*a {
			t.Errorf("%s: %d lookups, and %d in ten times the posts", k.name, a, b)
		}
	}
}

func BenchmarkSearch(b *testing.B) {
	for _, posts := range []int{30_000, 300_000} {
		b.Run(fmt.Sprint(posts, " posts"), func(b *testing.B) {
			x := zipfIndex(b, posts)
			for _, k := range searchKinds {
				b.Run(k.name, func(b *testing.B) {
					random, lookups := rand.New(rand.NewPCG(3, 4)), 0
					for b.Loop() {
						k.run(b, x, random, &lookups)
					}
					b.ReportMetric(float64(lookups)/float64(b.N), "lookups/op")
				})
			}
		})
	}
}
