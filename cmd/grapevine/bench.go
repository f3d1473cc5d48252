package main

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	mrand "math/rand/v2"
	"net/url"
	"slices"
	"strings"
	"sync"
	"time"

	"grapevine/node/client"
	"grapevine/node/ops/loadgen"
	"grapevine/services/social"
)

type benchVerb struct {
	operator `embed:""`

	For      time.Duration `default:"10s" help:"Duration of the load. (${default})"`
	Clients  int           `default:"8" help:"Number of concurrent requests, at most 256. (${default})"`
	Accounts int           `default:"4" help:"Number of test accounts, at most 64. (${default})"`
	Keep     bool          `help:"Keep the test accounts and their posts."`
}

// Help implements kong.HelpProvider.
func (benchVerb) Help() string {
	return `Of every ten requests, two create a post, four read a post and four read a home timeline. They are
spread over all reachable nodes. If a node does not answer or returns 503, the request is retried on
the next one. The test accounts are named bench_…, post only to their
followers, and are deleted at the end.

Each account is limited by the nodes' --posts-per-minute, so use more --accounts for long runs on
fast machines.

  ELSEWHERE   requests answered by a node other than the first one tried
  FAILED      requests answered by no node

Examples:

  grapevine bench
  grapevine bench --for 30s --clients 32 -o json`
}

// Limits of the flags.
const (
	maxClients  = 256
	maxAccounts = 64
	maxReasons  = 5
)

func (v *benchVerb) Run(c *console) error {
	if v.Clients < 1 || v.Clients > maxClients || v.Accounts < 1 || v.Accounts > maxAccounts || v.For <= 0 {
		return usage{fmt.Errorf("bench: --for must be more than 0, --clients 1 to %d, --accounts 1 to %d", maxClients, maxAccounts)}
	}
	b := newBench(c)
	defer b.cleanUp(v.Keep)
	if err := b.prepare(v.withOptionalToken(c).client, v.Accounts); err != nil {
		return c.withAdvice(err)
	}
	began := time.Now()
	ctx, cancel := context.WithTimeout(c.ctx, v.For)
	defer cancel()
	_, _ = loadgen.Loop(ctx, v.Clients, v.For, b.request) // the only error is that of ctx
	r := b.report(time.Since(began))
	if c.json {
		return c.encode(r)
	}
	r.print(c)
	return nil
}

// bench puts load on a cluster and measures it.
type bench struct {
	c        *console
	nodes    *loadgen.Nodes
	accounts []benchAccount
	tally    *loadgen.Tally

	mu         sync.Mutex
	posts      []string
	failedOver map[string]int // by kind: requests served by a node other than the first one tried
}

// benchWait is the timeout for one node's answer.
const benchWait = 5 * time.Second

func newBench(c *console) *bench {
	return &bench{c: c, nodes: &loadgen.Nodes{Wait: benchWait}, tally: loadgen.NewTally(), failedOver: map[string]int{}}
}

// benchAccount is a test account.
type benchAccount struct{ id, password, token, session string }

// prepare uses the given client, which must be able to read readiness, to find the ready nodes. It
// then creates n accounts that follow one another and have one post each.
func (b *bench) prepare(asking *client.Client, n int) error {
	nodes, err := queryAll(b.c.ctx, asking, minTimeout, func(ctx context.Context, c *client.Client) (client.Health, error) { return c.Health(ctx) },
		func(h client.Health) string { return h.Node })
	if err != nil {
		return err
	}
	for i, a := range nodes {
		switch {
		case a.member.Self:
			b.nodes.Set(i, b.c.client)
		case a.err == nil && a.value.Readiness.Ready:
			b.nodes.Set(i, b.c.client.At(client.URL(a.member.HTTP)))
		}
	}
	for range n {
		name, password := "bench_"+strings.ToLower(rand.Text()[:12]), rand.Text()
		made, err := b.c.client.SignUp(b.c.ctx, client.SignUp{Username: name, Password: password})
		if err != nil {
			return err
		}
		b.accounts = append(b.accounts, benchAccount{id: made.ID, password: password, token: made.Session.Token})
	}
	for _, a := range b.accounts {
		for _, other := range b.accounts {
			if other.id == a.id {
				continue
			}
			if _, err := b.send(b.c.ctx, a, func(ctx context.Context, c *client.Client) error { return c.Follow(ctx, a.id, other.id) }); err != nil {
				return err
			}
		}
		if _, err := b.send(b.c.ctx, a, b.post()); err != nil {
			return err
		}
	}
	for i := range b.accounts { // so that each account sees these writes on any node
		b.accounts[i].session = b.c.client.Session()
	}
	return nil
}

// post returns a request that creates a post.
func (b *bench) post() func(context.Context, *client.Client) error {
	post := client.NewPost{Text: "bench " + rand.Text(), Visibility: social.Followers}
	return func(ctx context.Context, c *client.Client) error {
		p, err := c.Post(ctx, post)
		if err == nil {
			b.mu.Lock()
			b.posts = append(b.posts, p.ID)
			b.mu.Unlock()
		}
		return err
	}
}

// send tries an account's request on one node after another until one accepts it, and returns the
// number of nodes that rejected it. This can create a post twice. An idempotency key would prevent
// that, but would add a second write to the measurement.
func (b *bench) send(ctx context.Context, a benchAccount, request func(context.Context, *client.Client) error) (away int, err error) {
	return b.nodes.Do(ctx, 0, func(ctx context.Context, c *client.Client) error {
		return request(ctx, c.With(client.WithToken(a.token), client.WithSession(a.session)))
	})
}

// request sends a random request. It returns an error only if the error says when to retry.
func (b *bench) request(ctx context.Context, _, _ int) error {
	what, request := b.randomRequest()
	began := time.Now()
	away, err := b.send(ctx, b.accounts[mrand.IntN(len(b.accounts))], request)
	if ctx.Err() == nil {
		b.record(what, time.Since(began), away, err)
	}
	if loadgen.RetryAfter(err) > 0 {
		return err
	}
	return nil
}

// randomRequest picks a request from the mix, and returns it with its name in the report.
func (b *bench) randomRequest() (what string, request func(context.Context, *client.Client) error) {
	switch n := mrand.IntN(10); {
	case n < 2:
		return "post", b.post()
	case n < 6:
		b.mu.Lock()
		post := b.posts[mrand.IntN(len(b.posts))]
		b.mu.Unlock()
		return "read a post", func(ctx context.Context, c *client.Client) error {
			_, err := c.GetPost(ctx, post)
			if client.StatusOf(err) == 404 {
				return nil // just written through another node, in another session
			}
			return err
		}
	default:
		return "home timeline", func(ctx context.Context, c *client.Client) error {
			_, err := c.Home(ctx, social.PageRequest{})
			return err
		}
	}
}

// record counts the outcome of a request and the number of nodes that rejected it.
func (b *bench) record(what string, took time.Duration, away int, err error) {
	if err != nil {
		b.tally.Failed(what, reason(err))
		return
	}
	b.tally.Done(what, took)
	if away > 0 {
		b.mu.Lock()
		defer b.mu.Unlock()
		b.failedOver[what]++
	}
}

// reason returns the text of an error without the URL, so that failures that differ only
// in their path are counted together.
func reason(err error) string {
	var failed *url.Error
	if errors.As(err, &failed) {
		return failed.Err.Error()
	}
	return err.Error()
}

// cleanUp deletes the accounts unless keep is set, even if the benchmark has failed.
func (b *bench) cleanUp(keep bool) {
	if keep {
		return
	}
	ctx, cancel := context.WithTimeout(context.WithoutCancel(b.c.ctx), 30*time.Second)
	defer cancel()
	for _, a := range b.accounts {
		_, err := b.send(ctx, a, func(ctx context.Context, c *client.Client) error {
			return c.DeleteUser(ctx, a.id, a.password)
		})
		if err != nil && !errors.Is(err, context.Canceled) {
			fmt.Fprintf(b.c.err, "account %s could not be deleted: %v\n", a.id, err)
		}
	}
}

// benchReport is the output of bench.
type benchReport struct {
	Seconds  float64        `json:"seconds"`
	Nodes    int            `json:"nodes"`
	PerS     float64        `json:"requests_per_s"`
	Requests []benchLine    `json:"requests"`
	Failures map[string]int `json:"failures"` // by error text, for the maxReasons most frequent ones
}

type benchLine struct {
	What   string  `json:"what"`
	Done   int     `json:"done"`
	Passed int     `json:"elsewhere"` // of those, served by a node other than the first one tried
	Failed int     `json:"failed"`
	PerS   float64 `json:"per_s"`
	P50    float64 `json:"p50_ms"`
	P99    float64 `json:"p99_ms"`
	Max    float64 `json:"max_ms"`
}

func (b *bench) report(took time.Duration) benchReport {
	r := benchReport{Seconds: took.Seconds(), Nodes: len(b.nodes.All()), Requests: []benchLine{}, Failures: map[string]int{}}
	for _, what := range []string{"post", "read a post", "home timeline"} {
		times := b.tally.Latency(what)
		line := benchLine{What: what, Done: times.Count, Passed: b.failedOver[what], PerS: float64(times.Count) / took.Seconds()}
		line.P50, line.P99, line.Max = milliseconds(times.P50), milliseconds(times.P99), milliseconds(times.Max)
		for why, n := range b.tally.Failures(what) {
			line.Failed += n
			r.Failures[why] += n
		}
		r.PerS += line.PerS
		r.Requests = append(r.Requests, line)
	}
	for _, why := range sortedByCount(r.Failures)[min(maxReasons, len(r.Failures)):] {
		delete(r.Failures, why)
	}
	return r
}

func milliseconds(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }

func (r benchReport) print(c *console) {
	fmt.Fprintf(c.out, "%.0f requests/s over %.1f s, %s\n\n", r.PerS, r.Seconds, count(r.Nodes, "node"))
	t := head("request", "done", "elsewhere", "failed", "per s", "p50 ms", "p99 ms", "max ms")
	for _, l := range r.Requests {
		t.add(l.What, l.Done, l.Passed, l.Failed, rounded(l.PerS), fmt.Sprintf("%.2f", l.P50), fmt.Sprintf("%.2f", l.P99), fmt.Sprintf("%.2f", l.Max))
	}
	c.table(t)
	if len(r.Failures) > 0 {
		fmt.Fprintln(c.out)
	}
	for _, why := range sortedByCount(r.Failures) {
		fmt.Fprintf(c.out, "- %s failed: %s\n", count(r.Failures[why], "request"), why)
	}
}

func sortedByCount(m map[string]int) []string {
	var out []string
	for text := range m {
		out = append(out, text)
	}
	slices.SortFunc(out, func(a, b string) int { return cmp.Or(m[b]-m[a], cmp.Compare(a, b)) })
	return out
}
