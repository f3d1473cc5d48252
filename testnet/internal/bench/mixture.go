package bench

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net/url"
	"strconv"
	"strings"
	"time"

	"grapevine/node/ops/loadgen"
)

// kind is a kind of request in the ordinary mixture.
type kind struct {
	name    string
	share   int // of 100 requests
	request func(*requestSource) []byte
	creates bool // the reply is a new post
	least   int  // minimum items in a reply once the population is loaded; 0 if it is not a list
}

// pageSize is the length of the lists that the mixture asks for.
const pageSize = 20

// ordinary returns the ordinary mixture, in the API under /v1. Reads come before writes, so that
// each kind alone can be measured on the same data.
func ordinary() []kind {
	limit := "limit=" + strconv.Itoa(pageSize)
	return []kind{
		{name: "home", share: 60, least: pageSize, request: func(v *requestSource) []byte {
			return v.request("GET", "/v1/timelines/home?"+limit, nil)
		}},
		{name: "a post", share: 10, request: func(v *requestSource) []byte {
			return v.request("GET", "/v1/posts/"+v.post(), nil)
		}},
		{name: "notifications", share: 8, least: 1, request: func(v *requestSource) []byte {
			return v.request("GET", "/v1/notifications?"+limit, nil)
		}},
		{name: "a profile's posts", share: 8, least: 1, request: func(v *requestSource) []byte {
			return v.request("GET", "/v1/users/"+v.friend().ID+"/posts?"+limit, nil)
		}},
		{name: "search", share: 2, least: 1, request: func(v *requestSource) []byte {
			return v.request("GET", "/v1/search?q="+url.QueryEscape(v.query())+"&"+limit, nil)
		}},
		{name: "liking", share: 6, request: like},
		{name: "posting", share: 6, creates: true, request: publish},
	}
}

func like(v *requestSource) []byte { return v.request("PUT", "/v1/posts/"+v.post()+"/like", nil) }

func publish(v *requestSource) []byte {
	return v.request("POST", "/v1/posts", []byte(`{"text":"`+v.text()+`"}`))
}

// draw picks one of kinds, by their shares.
func draw(kinds []kind, random *rand.Rand) kind {
	total := 0
	for _, k := range kinds {
		total += k.share
	}
	i := 0
	for n := random.IntN(total); n >= kinds[i].share; i++ {
		n -= kinds[i].share
	}
	return kinds[i]
}

// mixture measures the ordinary mixture on every cluster.
func (b *bench) mixture(ctx context.Context) error {
	return b.mix(ctx, "ordinary mixture", ordinary()...)
}

// kinds measures each kind of request of the mixture alone.
func (b *bench) kinds(ctx context.Context) error {
	for _, k := range ordinary() {
		if err := b.mix(ctx, k.name+" alone", k); err != nil {
			return err
		}
	}
	return nil
}

// mix measures a mixture of requests on every cluster, in alternation.
func (b *bench) mix(ctx context.Context, name string, kinds ...kind) error {
	if b.population == nil {
		b.report.add(Line{What: "accounts of the mixture", Value: float64(b.Accounts), Unit: "accounts",
			Note: fmt.Sprintf("%d follows each, from %s", b.follows(), cmp.Or(b.Graph.Source, "a generated graph"))})
	}
	var all []*costSeries
	for _, t := range b.targets {
		c, err := b.warmed(ctx, t, b.label(name, t), kinds)
		if err != nil {
			return err
		}
		all = append(all, c)
	}
	return b.compare(ctx, all)
}

// warmed returns the series of a mixture on a target, after a turn that warms the caches.
func (b *bench) warmed(ctx context.Context, t *target, name string, kinds []kind) (*costSeries, error) {
	if err := b.populate(ctx, t); err != nil {
		return nil, fmt.Errorf("load %s: %w", t.Name, err)
	}
	s := &series{name: name, run: func(ctx context.Context, d time.Duration) (loadgen.Outcome, error) {
		return t.population.send(ctx, t.addrs(), b.Clients, d, 0, kinds)
	}}
	// A cluster with more nodes has more caches, so the mixture warms them by request count, not by
	// time.
	d, count := b.Duration/2, 0
	if len(kinds) > 1 {
		d, count = time.Hour, 2*len(t.population.members)*len(t.addrs())
	}
	if _, err := t.population.send(ctx, t.addrs(), b.Clients, d, count, kinds); err != nil {
		return nil, fmt.Errorf("%s: %w", s.name, err)
	}
	_, err := t.awaitIdle(ctx, 0)
	return t.costSeries(s), err
}

// requestSource makes the random choices for the requests of one client.
type requestSource struct {
	*population
	random *rand.Rand
	words  *rand.Zipf
	user   int // the sender of the next request
}

const (
	vocabulary, commonWords, hashtags = 10_000, 20, 50
	wordsPerPost                      = 18
)

func (p *population) requestSource(random *rand.Rand) *requestSource {
	return &requestSource{population: p, random: random, words: rand.NewZipf(random, 1.1, 10, vocabulary-1)}
}

func (v *requestSource) request(method, path string, body []byte) []byte {
	return withHeader(render(method, path, v.members[v.user].Token, body), "Accept-Encoding", "gzip")
}

// friend returns somebody whom the user follows.
func (v *requestSource) friend() *member {
	follows := v.members[v.user].follows
	return &v.members[follows[v.random.IntN(len(follows))]]
}

// post returns the id of a recent post of a friend.
func (v *requestSource) post() string {
	posts := v.friend().posts
	return posts[v.random.IntN(len(posts))]
}

// text returns the text of a new post. It has a hashtag, and one in three mentions a friend.
func (v *requestSource) text() string {
	var b strings.Builder
	if v.random.IntN(3) == 0 {
		b.WriteString("@" + v.friend().name + " ")
	}
	for range wordsPerPost {
		b.WriteString(word(int(v.words.Uint64())) + " ")
	}
	return b.String() + "#" + word(vocabulary+v.random.IntN(hashtags))
}

// query returns two different common words.
func (v *requestSource) query() string {
	first := v.random.IntN(commonWords)
	return word(first) + " " + word((first+1+v.random.IntN(commonWords-1))%commonWords)
}

// word returns the n-th word of an invented language.
func word(n int) string {
	const consonants, vowels = "bdfgklmnprtvz", "aou"
	var b []byte
	for n += len(consonants) * len(vowels); n > 0; n /= len(consonants) * len(vowels) {
		b = append(b, consonants[n%len(consonants)], vowels[n/len(consonants)%len(vowels)])
	}
	return string(b)
}
