package bench

import (
	"context"
	"fmt"
	"math/rand/v2"
	"net/url"
	"slices"
	"strconv"
	"time"

	"grapevine/node/ops/loadgen"
)

// kind is a kind of request in the ordinary mixture.
type kind struct {
	name    string
	api     string // empty for /v1
	share   int    // of 100 requests
	request func(*requestSource) []byte
	creates bool // the reply is a new post
	cached  bool // repeating it is answered from caches
	least   int  // minimum items in a reply once the population is loaded; 0 if it is not a list
}

// pageSize is the length of the lists that the mixture asks for.
const pageSize = 20

// ordinary returns the ordinary mixture, in the API under /v1. Reads come before writes, so that
// each kind alone can be measured on the same data.
func ordinary() []kind {
	limit := "limit=" + strconv.Itoa(pageSize)
	return []kind{
		{name: "home", share: 60, cached: true, least: pageSize, request: func(v *requestSource) []byte {
			return v.request("GET", "/v1/timelines/home?"+limit, nil)
		}},
		{name: "a post", share: 10, cached: true, request: func(v *requestSource) []byte {
			return v.request("GET", "/v1/posts/"+v.post(), nil)
		}},
		{name: "notifications", share: 8, cached: true, least: 1, request: func(v *requestSource) []byte {
			return v.request("GET", "/v1/notifications?"+limit, nil)
		}},
		{name: "a profile's posts", share: 8, cached: true, least: 1, request: func(v *requestSource) []byte {
			return v.request("GET", "/v1/users/"+v.author()+"/posts?"+limit, nil)
		}},
		{name: "search", share: 2, least: 1, request: func(v *requestSource) []byte {
			return v.request("GET", "/v1/search?q="+url.QueryEscape(v.words.Query(v.random))+"&"+limit, nil)
		}},
		{name: "liking", share: 6, request: like},
		{name: "posting", share: 6, creates: true, request: publish},
	}
}

func like(v *requestSource) []byte { return v.request("PUT", "/v1/posts/"+v.post()+"/like", nil) }

func publish(v *requestSource) []byte {
	return v.request("POST", "/v1/posts", []byte(`{"text":"`+v.text()+`"}`))
}

func kindNamed(kinds []kind, name string) kind {
	return kinds[slices.IndexFunc(kinds, func(k kind) bool { return k.name == name })]
}

// shares returns the sum of the shares of kinds.
func shares(kinds []kind) (total int) {
	for _, k := range kinds {
		total += k.share
	}
	return total
}

// draw picks one of kinds, by their shares.
func draw(kinds []kind, random *rand.Rand) kind {
	i := 0
	for n := random.IntN(shares(kinds)); n >= kinds[i].share; i++ {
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

// warmed returns the series of a mixture on a target, whose caches it has warmed.
func (b *bench) warmed(ctx context.Context, t *target, name string, kinds []kind) (*costSeries, error) {
	s := &series{name: name, run: func(ctx context.Context, d time.Duration) (loadgen.Outcome, error) {
		return t.population.send(ctx, t.addrs(), b.Clients, d, 0, kinds)
	}}
	err := b.warm(ctx, t, kinds)
	if err == nil && b.Profiles != "" && !t.foreign {
		err = b.profile(ctx, t, s)
	}
	if err == nil {
		_, err = t.awaitIdle(ctx, 0)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", name, err)
	}
	c := t.costSeries(s)
	measure := c.run
	c.run = func(ctx context.Context, d time.Duration) (loadgen.Outcome, error) {
		// Cached values expire while the other clusters have their turns.
		if err := b.sendToEveryNode(ctx, t, kinds[0]); err != nil {
			return loadgen.Outcome{}, err
		}
		return measure(ctx, d)
	}
	return c, nil
}

// sendToEveryNode has every reader send a kind of request to every node, if it is a cached kind.
func (b *bench) sendToEveryNode(ctx context.Context, t *target, k kind) error {
	if !k.cached {
		return nil
	}
	for _, addr := range t.addrs() {
		if _, err := t.population.send(ctx, []string{addr}, b.Clients, forever, t.population.readers, []kind{k}); err != nil {
			return err
		}
	}
	return nil
}

// warm warms the caches with a number of requests that does not depend on the build's speed. Every
// reader sends each cached kind to every node, unless it has before. Then they send their share of
// two requests of the mixture each.
func (b *bench) warm(ctx context.Context, t *target, kinds []kind) error {
	p := t.population
	for _, k := range kinds {
		if !k.cached || t.warm[k.api+k.name] {
			continue
		}
		b.Say(fmt.Sprintf("%s: warm the caches: %s", t.Name, k.name))
		if err := b.sendToEveryNode(ctx, t, k); err != nil {
			return err
		}
		t.warm[k.api+k.name] = true
	}
	_, err := p.send(ctx, t.addrs(), b.Clients, forever, max(1, 2*p.readers*shares(kinds)/100), kinds)
	return err
}

// requestSource makes the random choices for the requests of one client.
type requestSource struct {
	*population
	random *rand.Rand
	user   int         // the sender of the next request
	feed   []knownPost // what it chooses from
}

// as sets the sender of the next request.
func (v *requestSource) as(reader int) *requestSource {
	v.user, v.feed = reader, v.members[reader].feed
	return v
}

func (v *requestSource) request(method, path string, body []byte) []byte {
	return withHeader(render(method, path, v.members[v.user].Token, body), "Accept-Encoding", "gzip")
}

// meanDepth is how many newer posts there are, on average, than the one that a reader chooses.
const meanDepth = 30

// recent returns a post of the feed, most likely a recent one.
func (v *requestSource) recent() knownPost {
	return v.feed[len(v.feed)-1-int(v.random.ExpFloat64()*meanDepth)%len(v.feed)]
}

// post returns the id of a recent post.
func (v *requestSource) post() string { return v.recent().id }

// author returns the id of the author of a recent post.
func (v *requestSource) author() string { return v.members[v.recent().author].ID }

// text returns the text of a new post, which may mention somebody whom the user follows.
func (v *requestSource) text() string {
	follows := v.members[v.user].follows
	return v.words.Text(v.random, v.members[follows[v.random.IntN(len(follows))]].name)
}
