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
	name string
	role string  // its role for the series that is compared with it: a baseline or a peer
	goal float64 // the minimum ratio of that series to this one; 0 for none
	run  func(ctx context.Context, d time.Duration) (loadgen.Outcome, error)
	got  []loadgen.Outcome
}

// interleave measures the series in alternation, so that machine noise affects all of them. Every
// other round runs in reverse order, which cancels a steady drift.
func (b *bench) interleave(ctx context.Context, all ...*series) error {
	all = slices.Clone(all)
	for round := range b.Rounds {
		for _, s := range all {
			b.Say(fmt.Sprintf("round %d of %d: %s", round+1, b.Rounds, s.name))
			o, err := s.run(ctx, b.Duration)
			if err != nil {
				return fmt.Errorf("%s: %w", s.name, err)
			}
			s.got = append(s.got, o)
		}
		slices.Reverse(all)
	}
	return nil
}

// compare measures the same requests on each cluster, along with the other series, and reports all
// of them.
func (b *bench) compare(ctx context.Context, clusters []*costSeries, others ...*series) error {
	var all []*series
	for _, c := range clusters {
		all = append(all, c.series)
	}
	if err := b.interleave(ctx, append(all, others...)...); err != nil {
		return err
	}
	b.report.clusters(clusters, others...)
	b.show()
	return nil
}

// rounds returns one value for each round.
func (s *series) rounds(figure func(loadgen.Outcome) float64) []float64 {
	xs := make([]float64, len(s.got))
	for i, o := range s.got {
		xs[i] = figure(o)
	}
	return xs
}

func perSecond(o loadgen.Outcome) float64 { return o.PerSecond }

// median returns the medians over all rounds, and the sum of the refusals.
func (s *series) median() loadgen.Outcome {
	var all loadgen.Outcome
	pick := func(figure func(loadgen.Outcome) float64) float64 { return loadgen.Median(s.rounds(figure)) }
	for _, o := range s.got {
		all.Refused += o.Refused
	}
	all.PerSecond = pick(perSecond)
	all.Latency.P50 = time.Duration(pick(func(o loadgen.Outcome) float64 { return float64(o.Latency.P50) }))
	all.Latency.P99 = time.Duration(pick(func(o loadgen.Outcome) float64 { return float64(o.Latency.P99) }))
	return all
}

// httpSeries returns a series of requests to nodes or baselines, by all clients at once. Each
// client keeps one connection; the addrs are assigned in turn. check may be nil.
func (b *bench) httpSeries(name string, addrs []string, request func(client, n int) []byte, check func(reply)) *series {
	return httpSeriesWithClients(name, b.Clients, addrs, request, check)
}

func httpSeriesWithClients(name string, clients int, addrs []string, request func(client, n int) []byte, check func(reply)) *series {
	return &series{name: name, role: "baseline", run: func(ctx context.Context, d time.Duration) (loadgen.Outcome, error) {
		conns := connect(clients, addrs)
		defer conns.close()
		return loadgen.Loop(ctx, clients, d, func(_ context.Context, client, n int) error {
			r, err := conns[client].call(request(client, n))
			if err == nil && check != nil {
				check(r)
			}
			return err
		})
	}}
}

// engine returns a series for a storage baseline. Each round uses an empty directory.
func (b *bench) engine(name string, run func(context.Context, string, time.Duration, int) (loadgen.Outcome, error)) *series {
	return &series{name: name, role: "baseline", run: func(ctx context.Context, d time.Duration) (loadgen.Outcome, error) {
		dir, err := os.MkdirTemp(b.Dir, "baseline-")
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

// perPerson has each client send the requests of one person.
func perPerson(people []person, request func(p person, n int) []byte) func(client, n int) []byte {
	return func(client, n int) []byte { return request(people[client%len(people)], n) }
}

// recordCopies records the lowest number of copies of a post.
func (b *bench) recordCopies(r reply) {
	for {
		fewest := b.fewest.Load()
		if fewest <= int64(r.copies) || b.fewest.CompareAndSwap(fewest, int64(r.copies)) {
			return
		}
	}
}

// reads measures reads of an unchanging post and home timeline, each against its baseline.
func (b *bench) reads(ctx context.Context) error {
	var baselines []string
	for _, f := range b.baselines {
		baselines = append(baselines, f.addr)
	}
	fixed := func(path string) func(int, int) []byte {
		request := render("GET", path, "", nil)
		return func(int, int) []byte { return request }
	}
	reads := b.httpSeries("reads of a post", b.addrs(), perPerson(b.people, readPost), nil)
	stored := b.httpSeries("bare handler, stored body", baselines, fixed("/stored"), nil)
	homes := b.httpSeries("reads of home, 40 posts", b.addrs(), perPerson(b.people, readHome), nil)
	encoded := b.httpSeries("bare handler, encodes the page", baselines, fixed("/page"), nil)
	if err := b.interleave(ctx, reads, stored, homes, encoded); err != nil {
		return err
	}
	b.report.rates(reads, stored)
	b.report.rates(homes, encoded)
	return nil
}

// fillBaselines copies a post and the home page of the first client from a node to the
// baselines.
func (b *bench) fillBaselines() error {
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
		for _, f := range b.baselines {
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
	if _, err := b.awaitIdle(ctx, min(3*b.Duration, reviewTime)); err != nil {
		return err
	}
	posts := b.costSeries(b.posts(fmt.Sprintf("posts, each to the homes of %d", degree), b.Clients, people))
	homes := b.httpSeries(fmt.Sprintf("reads of home, of %d authors", degree), b.addrs(), perPerson(people, readHome), nil)
	listed, shown := b.lists(len(people))
	if err := b.interleave(ctx, slices.Concat([]*series{posts.series, homes}, listed, shown)...); err != nil {
		return err
	}
	b.report.rates(posts.series, listed...)
	b.report.add(Line{What: "  delivered to homes", Value: loadgen.Median(posts.sustained) * degree, Unit: "1/s",
		Note: "until all were there"})
	b.report.rates(homes, shown...)
	return nil
}

// apps measures requests as careful apps send them, compared with plain ones.
func (b *bench) apps(ctx context.Context) error {
	keyed := b.costSeries(httpSeriesWithClients("posts with an Idempotency-Key", b.Clients, b.addrs(), perPerson(b.people, func(p person, n int) []byte {
		return withHeader(writePost(p, n), "Idempotency-Key", rand.Text())
	}), b.recordCopies))
	posts := b.costSeries(b.posts("posts without one", b.Clients, b.people))
	packed := b.httpSeries("reads of home, with gzip", b.addrs(), perPerson(b.people, func(p person, n int) []byte {
		return withHeader(readHome(p, n), "Accept-Encoding", "gzip")
	}), nil)
	homes := b.httpSeries("reads of home, not compressed", b.addrs(), perPerson(b.people, readHome), nil)
	if err := b.interleave(ctx, keyed.series, posts.series, packed, homes); err != nil {
		return err
	}
	b.report.rates(keyed.series, posts.series)
	b.report.rates(packed, homes)
	return nil
}
