// Package readers uses a cluster as apps do, through both APIs, and judges what they are shown while faults happen:
// they poll by ID, page back, hold and resume streams, and retry after a failure. The simulation and the torture test share it.
package readers

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/http"
	"slices"
	"sync"
	"time"

	"grapevine/services/social"
)

// The rules that a cluster can break.
const (
	PollingMissesNothing = "polling-misses-nothing" // an app that polls by ID is shown every item
	SidesKeepServing     = "sides-keep-serving"     // a node that reaches a reader's account serves the reader's lists
	StreamsDeliver       = "streams-deliver"        // a stream sends each post, mention and deletion, or reports a gap
	LaterRequestWins     = "later-request-wins"     // a failed request does not overwrite a later one
	PostedOnce           = "posted-once"            // retries leave one post, and the acknowledged ID works
	DatedRight           = "dated-right"            // one wrong clock dates no post
)

const (
	authors = 4
	// A failed request is repeated maxTries times, retryWait apart.
	maxTries, retryWait = 20, 500 * time.Millisecond
	requestTimeout      = 20 * time.Second
)

// Config configures a Community. All fields but LosesDisks and MayMiss are required.
type Config struct {
	Seed      uint64
	Transport http.RoundTripper
	// Nodes returns the URLs to which requests may go now.
	Nodes func() []string
	// Fail is told of each broken rule. Calls may be concurrent.
	Fail func(rule, detail string)
	// LosesDisks means that an acknowledged write may be lost.
	LosesDisks bool
	// MayMiss reports whether polling may miss a post, given the times of its ID and of its confirmation, and
	// whether fan-out writes the list.
	MayMiss func(dated, confirmed time.Time, needsFanout bool) bool
}

// Community is some authors, and a reader who follows them with several apps. Chat and Judge must not run concurrently.
type Community struct {
	cfg       Config
	authors   []account
	reader    account
	posts     []*post
	pollers   []*poller
	listeners []*listener
	stop      context.CancelFunc
	listening sync.WaitGroup

	mu     sync.Mutex
	rng    *rand.Rand
	faults []period
}

type account struct {
	ID      string
	Session struct{ Token string }
}

// period is a stretch of time. It has not ended if to is zero.
type period struct{ from, to time.Time }

// Open creates the accounts in a healthy cluster, and opens the streams.
func Open(ctx context.Context, cfg Config) (*Community, error) {
	c := &Community{cfg: cfg, rng: rand.New(rand.NewPCG(cfg.Seed, 0)), authors: make([]account, authors), pollers: newPollers()}
	signUp := func(name string, as *account) bool {
		return c.insist(ctx, request{line: "POST /v1/users", key: name, body: object{"username": name, "password": "the password of an app"}, out: as})
	}
	ok := signUp("the_reader", &c.reader)
	for i := range c.authors {
		ok = ok && signUp(fmt.Sprint("the_author_", i), &c.authors[i]) &&
			c.insist(ctx, request{by: c.reader, line: "POST /api/v1/accounts/" + c.authors[i].ID + "/follow"})
	}
	if !ok {
		return nil, errors.New("readers: the accounts could not be created")
	}
	ctx, c.stop = context.WithCancel(ctx)
	c.listeners = newListeners()
	for _, l := range c.listeners {
		c.listening.Go(func() { c.listen(ctx, l) })
	}
	return c, nil
}

// Close ends the streams.
func (c *Community) Close() {
	c.stop()
	c.listening.Wait()
}

// Disturb records that a fault begins, during which polling may miss posts.
func (c *Community) Disturb() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := len(c.faults); n == 0 || !c.faults[n-1].to.IsZero() {
		c.faults = append(c.faults, period{from: time.Now()})
	}
}

// calm records that the cluster is healthy.
func (c *Community) calm() {
	c.mu.Lock()
	defer c.mu.Unlock()
	if n := len(c.faults); n > 0 && c.faults[n-1].to.IsZero() {
		c.faults[n-1].to = time.Now()
	}
}

// MayMiss reports how many posts polling may miss in home, and how many there are.
func (c *Community) MayMiss() (excused, all int) {
	for _, p := range c.posts {
		if c.mayMiss(p, false) {
			excused++
		}
	}
	return excused, len(c.posts)
}

func (c *Community) mayMiss(p *post, needsFanout bool) bool {
	return !c.wasCalm(p.made) || c.cfg.MayMiss != nil && c.cfg.MayMiss(social.TimeOf(p.id), p.made.to, needsFanout)
}

// wasCalm reports whether there was no fault during a request, or just before or after it.
func (c *Community) wasCalm(p period) bool {
	const margin = 3 * time.Second
	c.mu.Lock()
	defer c.mu.Unlock()
	return !slices.ContainsFunc(c.faults, func(f period) bool {
		return f.from.Before(p.to.Add(margin)) && (f.to.IsZero() || f.to.Add(margin).After(p.from))
	})
}

func (c *Community) draw(n int) int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.rng.IntN(n)
}

func (c *Community) fail(rule, format string, args ...any) {
	c.cfg.Fail(rule, fmt.Sprintf(format, args...))
}

// sleep waits for d, and reports false if ctx ends first.
func sleep(ctx context.Context, d time.Duration) bool {
	select {
	case <-time.After(d):
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
