// Package trends finds the hashtags and links that more people use now than usual, and the posts that
// they like. Each node counts the public posts of the partitions that it serves, from its change log
// (Counter). A request queries every partition once, and sums and ranks the counts (Service).
//
// Tags are counted by distinct authors, so that a single loud account does not make a tag
// trend. All posts of an author lie in one partition, so the sum over partitions is
// exact, without a sketch.
//
// The window is the current hour and the 23 before it; the baseline is the six days
// before the window. The ranking models the number of authors of a tag per day as a
// Poisson variable. Its mean λ is estimated from the baseline, with a Gamma prior that is
// worth one day with one author (Gelman et al., Bayesian Data Analysis, 2.6), so that a
// tag never seen before has λ = 1/7. The score of a tag with k authors in the window is
// half of its Poisson deviance,
//
//	k ln(k/λ) − (k − λ)   for k > λ,
//
// the logarithm of how much likelier k is under its own mean than under λ
// (McCullagh & Nelder, Generalized Linear Models, 2.3; as a measure of surprise in
// counts: Dunning, Accurate Methods for the Statistics of Surprise and Coincidence,
// 1993). It grows with the ratio to the usual number and with the evidence for it: a tag
// that is as common as usual does not trend, however common it is.
//
// The links of cards are counted and ranked like tags, under their social.TrendID.
//
// The score of a post is the square of its likes and reposts by others, and halves every three
// hours. There is no threshold, so that a small community has trends too.
package trends

import (
	"context"
	"fmt"
	"log/slog"
	"sync"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"golang.org/x/sync/semaphore"

	"grapevine/crdt"
	"grapevine/services/platform/logtail"
	"grapevine/services/platform/lookup"
	"grapevine/services/platform/schema"
	"grapevine/services/social"
	"grapevine/store"
)

// consumer is the name of the counter's cursor in the change log.
const consumer = "trends"

const (
	windowHours  = 24
	baselineDays = 6
	allHours     = windowHours * (1 + baselineDays)

	// DefaultMaxPosts is the default limit on the posts that a node counts: about 30 MB.
	DefaultMaxPosts = 100_000
)

// CounterConfig configures a Counter. All fields but MaxPosts, Logger and Metrics are
// required.
type CounterConfig struct {
	Log  store.ChangeLog
	Rows store.Rows
	// Posts returns up to limit posts of some partitions from this node's data, newest first,
	// starting before a sort key, or at the newest post if that is empty. It fails with
	// store.ErrUnavailable if the node does not serve one of the partitions.
	Posts func(wanted []store.Partition, before string, limit int) ([]store.Entry, error)
	// Views returns posts with their counts, nil for each that the viewer may not see.
	Views func(ctx context.Context, viewer social.Identity, ids []string) ([]*social.Post, error)
	// Partitions is the number of partitions.
	Partitions func() int
	// PartitionOf returns the partition of a slot.
	PartitionOf func(store.Slot) store.Partition
	// Serves reports whether this node owns a partition and has caught up with it.
	Serves func(store.Partition) bool
	Now    func() time.Time
	// MaxPosts is the maximum number of posts with hashtags or cards that are counted, in all partitions.
	// Beyond it the oldest are dropped, which shortens the baseline. 0 means DefaultMaxPosts.
	MaxPosts int
	Logger   *slog.Logger          // nil means none
	Metrics  prometheus.Registerer // nil means none
	// Outcome, if not nil, shows whether following the log works.
	Outcome *logtail.Outcome
}

// Counter counts the trends of the partitions that this node serves, in memory. It counts rows in
// their current state, so after an edit, a removal or a change that is read twice, the counts equal
// those of a full recount.
type Counter struct {
	cfg CounterConfig

	recounting *semaphore.Weighted // held by the request that counts candidates

	mu    sync.Mutex
	parts map[store.Partition]*part // those that were read completely
	size  int                       // posts in parts
	from  int64                     // the first hour that is kept
}

// NewCounter returns a Counter. It serves no partition before Run is called.
func NewCounter(cfg CounterConfig) *Counter {
	if cfg.Logger == nil {
		cfg.Logger = slog.New(slog.DiscardHandler)
	}
	if cfg.MaxPosts == 0 {
		cfg.MaxPosts = DefaultMaxPosts
	}
	c := &Counter{cfg: cfg, recounting: semaphore.NewWeighted(1), parts: map[store.Partition]*part{}}
	if cfg.Metrics != nil {
		cfg.Metrics.MustRegister(prometheus.NewGaugeFunc(prometheus.GaugeOpts{
			Name: "grapevine_trends_posts", Help: "Posts with hashtags or cards that this node is counting.",
		}, func() float64 { return float64(c.posts()) }))
	}
	return c
}

func (c *Counter) posts() int {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.size
}

// hour converts a time to hours since the Unix epoch.
func hour(at time.Time) int64 { return at.Unix() / 3600 }

// set updates a post's contribution from the result of read, if its partition has been read.
func (c *Counter) set(k store.Key, uses map[string]use) {
	p := c.parts[c.cfg.PartitionOf(k.Slot)]
	if p == nil {
		return // maintain reads the whole partition once it is served here
	}
	if p.candidates[k.Sort] != nil {
		p.touch(k.Sort)
	}
	if use, counts := uses[k.Sort]; counts && use.hour >= c.from {
		c.size += p.put(k.Sort, use)
	} else {
		c.size -= p.remove(k.Sort)
	}
}

// read returns the contributions of posts, by id. Only posts that have hashtags or a card, are visible
// to everyone and were written here count; reposts and imported posts do not.
func (c *Counter) read(ctx context.Context, entries []store.Entry) (map[string]use, error) {
	var posts []social.Post
	for _, e := range entries {
		if !e.Row.Exists() || !mayCount(e.Row) {
			continue
		}
		p, err := schema.DecodePost(e.Key.Sort, e.Row)
		if err != nil {
			c.cfg.Logger.Error("a post cannot be counted", "key", e.Key, "error", err)
		} else if p.IsPublic() && p.RepostOf == "" && p.ImportedAt == nil && (len(p.Tags) > 0 || p.Card != nil) {
			posts = append(posts, p)
		}
	}
	authors, err := lookup.Authors(ctx, c.cfg.Rows, posts)
	if err != nil {
		return nil, err
	}
	uses := map[string]use{}
	for _, p := range posts {
		u, author := use{author: p.Author, tags: p.Tags, hour: hour(p.CreatedAt)}, *authors[p.Author]
		if p.Card != nil && mayTrend(&p, author) {
			u.link = linkOf(&p)
		}
		if schema.StandingOf(author) == "" && (len(u.tags) > 0 || u.link != "") {
			uses[p.ID] = u
		}
	}
	return uses, nil
}

// mayCount returns false for most rows of posts without hashtags or a card, and is faster than decoding.
// Posts of other servers never count: trends need no approval, and any server can invent accounts.
func mayCount(row crdt.Row) bool {
	return (schema.MayHaveTags(row) || schema.IsSet(row, schema.FieldPreview)) && !schema.IsSet(row, schema.FieldOrigin)
}

// prune drops posts from before the baseline, and the oldest posts beyond MaxPosts.
func (c *Counter) prune() {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.from = max(c.from, hour(c.cfg.Now())-allHours+1)
	c.forget()
	for c.size > c.cfg.MaxPosts {
		c.from++
		c.forget()
	}
}

func (c *Counter) forget() {
	for _, p := range c.parts {
		c.size -= p.removeBefore(c.from)
	}
}

// Answer handles an encoded request from a node.
func (c *Counter) Answer(ctx context.Context, encoded []byte) ([]byte, error) {
	var r request
	if err := bounded.Unmarshal(encoded, &r); err != nil {
		return nil, fmt.Errorf("trends: malformed request: %w", err)
	}
	parts, unanswered := c.served(r.Partitions)
	a := answer{Kind: r.Kind, Unanswered: unanswered}
	switch r.Kind {
	case tagCounts, linkCounts:
		a.Tags, a.More = c.count(parts, r)
	case linkPosts:
		a.Posts, a.More = c.linking(parts, r)
	case topPosts:
		var err error
		if a.Posts, err = c.topPosts(ctx, parts); err != nil {
			return nil, fmt.Errorf("trends: count likes and reposts: %w", err)
		}
	}
	return encode(a)
}

// served returns the partitions that this node can answer for, and the numbers of the others.
func (c *Counter) served(ids []store.Partition) (parts []*part, others []store.Partition) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, id := range ids {
		if p := c.parts[id]; p != nil && c.cfg.Serves(id) {
			parts = append(parts, p)
		} else {
			others = append(others, id)
		}
	}
	return parts, others
}

// count answers a request for tags or links.
func (c *Counter) count(parts []*part, r request) (chosen []tagCount, more bool) {
	sum := map[string]count{}
	c.mu.Lock()
	defer c.mu.Unlock()
	now := c.cfg.Now()
	for _, p := range parts {
		for name, n := range p.count(now)[r.Kind] {
			sum[name] = sum[name].plus(n)
		}
	}
	return choose(r.Tags, sum, c.usualDays(now))
}

// usualDays returns how many whole days of the baseline are kept.
func (c *Counter) usualDays(now time.Time) int64 {
	return min(baselineDays, max(0, (hour(now)-windowHours+1-c.from)/24))
}
