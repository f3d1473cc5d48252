package bench

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"time"

	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/load"
)

// series is a measurement that is repeated in every round.
type series struct {
	name   string
	beside string  // what it is to the series that is compared with it: a floor or a peer
	goal   float64 // the least ratio of that series to this one; 0 is none
	run    func(ctx context.Context, d time.Duration) (loadgen.Outcome, error)
	got    []loadgen.Outcome
}

// interleave measures the series in turn, round by round, so that noise of the machine
// affects all of them.
func (b *bench) interleave(ctx context.Context, all ...*series) error {
	for round := range b.Rounds {
		for _, s := range all {
			b.Say(fmt.Sprintf("round %d of %d: %s", round+1, b.Rounds, s.name))
			o, err := s.run(ctx, b.Duration)
			if err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
			s.got = append(s.got, o)
		}
	}
	return nil
}

// median returns the medians over all rounds, and the sum of the refusals.
func (s *series) median() loadgen.Outcome {
	var all loadgen.Outcome
	pick := func(f func(loadgen.Outcome) float64) float64 {
		xs := make([]float64, len(s.got))
		for i, o := range s.got {
			xs[i] = f(o)
		}
		return loadgen.Median(xs)
	}
	for _, o := range s.got {
		all.Refused += o.Refused
	}
	all.PerSecond = pick(func(o loadgen.Outcome) float64 { return o.PerSecond })
	all.Latency.P50 = time.Duration(pick(func(o loadgen.Outcome) float64 { return float64(o.Latency.P50) }))
	all.Latency.P99 = time.Duration(pick(func(o loadgen.Outcome) float64 { return float64(o.Latency.P99) }))
	return all
}

// over returns a series of requests to nodes or floors, by all clients at once. Each
// client keeps one connection; the addrs are assigned in turn. check may be nil.
func (b *bench) over(name string, addrs []string, request func(client, n int) []byte, check func(reply)) *series {
	return overMany(name, b.Clients, addrs, request, check)
}

func overMany(name string, clients int, addrs []string, request func(client, n int) []byte, check func(reply)) *series {
	return &series{name: name, beside: "floor", run: func(ctx context.Context, d time.Duration) (loadgen.Outcome, error) {
		conns := make([]*conn, clients)
		for i := range conns {
			conns[i] = &conn{addr: addrs[i%len(addrs)]}
			defer conns[i].close()
		}
		return loadgen.Loop(ctx, clients, d, func(_ context.Context, client, n int) error {
			r, err := conns[client].call(request(client, n))
			if err == nil && check != nil {
				check(r)
			}
			return err
		})
	}}
}

// engine returns a series for a storage floor. Each round uses an empty directory.
func (b *bench) engine(name string, run func(context.Context, string, time.Duration, int) (loadgen.Outcome, error)) *series {
	return &series{name: name, beside: "floor", run: func(ctx context.Context, d time.Duration) (loadgen.Outcome, error) {
		dir, err := os.MkdirTemp(b.Dir, "floor-")
		if err != nil {
			return loadgen.Outcome{}, err
		}
		defer os.RemoveAll(dir)
		return run(ctx, filepath.Join(dir, "db"), d, b.Clients)
	}}
}

// The requests of people, encoded in advance.

func writePost(p person, n int) []byte {
	return render("POST", "/v1/posts", p.Token, []byte(`{"text":"`+text(n)+`"}`))
}

func readPost(p person, n int) []byte {
	return render("GET", "/v1/posts/"+p.posts[n%len(p.posts)], "", nil)
}

func readHome(p person, _ int) []byte {
	return render("GET", "/v1/timelines/home?limit="+strconv.Itoa(page), p.Token, nil)
}

// by lets each client send the requests of one person.
func by(people []person, request func(p person, n int) []byte) func(client, n int) []byte {
	return func(client, n int) []byte { return request(people[client%len(people)], n) }
}

// copied records the lowest number of copies of a post.
func (b *bench) copied(r reply) {
	for {
		fewest := b.fewest.Load()
		if fewest <= int64(r.copies) || b.fewest.CompareAndSwap(fewest, int64(r.copies)) {
			return
		}
	}
}

func (b *bench) addrs() (out []string) {
	for _, n := range b.Nodes {
		out = append(out, n.Addr)
	}
	return out
}

// rates measures posts, reads of a post, and reads of home, each beside its floors.
func (b *bench) rates(ctx context.Context) error {
	var floors []string
	for _, f := range b.floors {
		floors = append(floors, f.addr)
	}
	fixed := func(path string) func(int, int) []byte {
		request := render("GET", path, "", nil)
		return func(int, int) []byte { return request }
	}
	posts := b.posting(b.posts("posts", b.Clients, b.people))
	group := b.engine("Badger, one group-committed post a commit", grouped)
	group.goal = goalPosts
	single := b.engine("Badger, one synced transaction a post", bare)
	reads := b.over("reads of a post", b.addrs(), by(b.people, readPost), nil)
	stored := b.over("bare handler, stored body", floors, fixed("/stored"), nil)
	stored.goal = goalReads
	homes := b.over("reads of home, 40 posts", b.addrs(), by(b.people, readHome), nil)
	encoded := b.over("bare handler, encodes the page", floors, fixed("/page"), nil)
	encoded.goal = goalHomes
	puts := b.puts()
	if err := b.interleave(ctx, slices.Concat([]*series{posts.series, group, single, reads, stored, homes, encoded}, puts)...); err != nil {
		return err
	}
	b.report.rates(posts.series, append([]*series{group, single}, puts...)...)
	b.report.add(posts.cost(goalCPU))
	fewest := float64(b.fewest.Load())
	b.report.add(Line{What: "durable copies, fewest", Value: fewest, Unit: "copies",
		Goal: fmt.Sprintf(">= %d", goalCopies), Met: fewest >= goalCopies})
	b.report.rates(reads, stored)
	b.report.rates(homes, encoded)
	return nil
}

// fillFloors copies a post and the home page of the first client from a node to the
// floors.
func (b *bench) fillFloors() error {
	c := &conn{addr: b.Nodes[0].Addr}
	defer c.close()
	for path, request := range map[string][]byte{"/stored": readPost(b.people[0], 0), "/page": readHome(b.people[0], 0)} {
		r, err := c.call(request)
		if err != nil {
			return err
		}
		var p struct{ Items []json.RawMessage }
		if err := json.Unmarshal(r.body, &p); err != nil {
			return err
		}
		if path == "/page" && len(p.Items) != page {
			return fmt.Errorf("a page of %d posts instead of %d", len(p.Items), page)
		}
		for _, f := range b.floors {
			if err := f.put(path, r.body); err != nil {
				return err
			}
		}
	}
	return nil
}

// crowd measures posts and home pages again when everybody follows, and is followed by, a
// hundred others, so that each post is delivered to that many home timelines.
func (b *bench) crowd(ctx context.Context) error {
	b.Say(fmt.Sprintf("each client follows %d others", degree))
	people, err := b.signUp(ctx, "crowd", max(b.Clients, degree+1), 0)
	if err != nil {
		return err
	}
	err = each(ctx, people, func(ctx context.Context, i int, p *person) error {
		for n := range degree {
			if err := load.Follow(ctx, b.nodes, p.Account, people[(i+n+1)%len(people)].ID); err != nil {
				return err
			}
		}
		return nil
	})
	if err != nil {
		return err
	}
	if _, err := b.calm(ctx, min(3*b.Duration, reviewTime)); err != nil {
		return err
	}
	posts := b.posting(b.posts(fmt.Sprintf("posts, each to the homes of %d", degree), b.Clients, people))
	homes := b.over(fmt.Sprintf("reads of home, of %d authors", degree), b.addrs(), by(people, readHome), nil)
	mixed := b.posting(b.over(fmt.Sprintf("the same, while 1 request of %d is a post", mixture), b.addrs(), func(client, n int) []byte {
		if writes(client, n) {
			return writePost(people[client], n)
		}
		return readHome(people[client], n)
	}, nil))
	listed, shown, both := b.lists(len(people))
	if err := b.interleave(ctx, slices.Concat([]*series{posts.series, homes, mixed.series}, listed, shown, both)...); err != nil {
		return err
	}
	b.report.rates(posts.series, listed...)
	b.report.add(Line{What: "  delivered to homes", Value: loadgen.Median(posts.sustained) * degree, Unit: "1/s",
		Note: "until all were there"})
	b.report.rates(homes, shown...)
	b.report.rates(mixed.series, both...)
	return nil
}

// mixture is among how many requests one is a post. In a crowd, nearly every read then finds news.
const mixture = 20

// writes reports whether the n-th request of a client is that post.
func writes(client, n int) bool { return (client+n)%mixture == 0 }

// apps measures requests as careful apps send them, beside the plain ones.
func (b *bench) apps(ctx context.Context) error {
	keyed := b.posting(overMany("posts with an Idempotency-Key", b.Clients, b.addrs(), by(b.people, func(p person, n int) []byte {
		return withHeader(writePost(p, n), "Idempotency-Key", rand.Text())
	}), b.copied))
	posts := b.posting(b.posts("posts without one", b.Clients, b.people))
	packed := b.over("reads of home, with gzip", b.addrs(), by(b.people, func(p person, n int) []byte {
		return withHeader(readHome(p, n), "Accept-Encoding", "gzip")
	}), nil)
	homes := b.over("reads of home, not compressed", b.addrs(), by(b.people, readHome), nil)
	if err := b.interleave(ctx, keyed.series, posts.series, packed, homes); err != nil {
		return err
	}
	b.report.rates(keyed.series, posts.series)
	b.report.rates(packed, homes)
	return nil
}
