package fanout_test

import (
	"context"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/services/accounts/graph"
	"grapevine/services/accounts/users"
	"grapevine/services/content/posts"
	"grapevine/services/fanout"
	"grapevine/services/fanout/rules"
	"grapevine/services/feeds/timeline"
	"grapevine/services/platform/schema"
	"grapevine/services/platform/secrets"
	"grapevine/services/platform/servicetest"
	"grapevine/services/platform/tasks"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/memo"
)

// fixture holds the services over one store, for use in a synctest bubble.
type fixture struct {
	t         *testing.T
	rows      *servicetest.Store
	users     *users.Service
	graph     *graph.Service
	posts     *posts.Service
	timelines *timeline.Service
}

func newFixture(t *testing.T) *fixture {
	t.Helper()
	rows := servicetest.New(nil)
	accounts, err := users.New(users.Config{Secrets: secrets.NewKeyring(secrets.Secret{1}), Rows: rows, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1}})
	if err != nil {
		t.Fatal(err)
	}
	relations := graph.New(graph.Config{Rows: rows, Users: accounts})
	postService := posts.New(posts.Config{Rows: rows, Users: accounts, Relations: relations, Cache: rows.NewCache()})
	timelines := timeline.New(timeline.Config{Rows: rows, Posts: postService, Cache: rows.NewCache(), Versions: rows, PartitionOf: servicetest.PartitionOf})
	rows.Listen(timelines.Listen)
	return &fixture{t: t, rows: rows, users: accounts, graph: relations, posts: postService, timelines: timelines}
}

// must fails the test on an error.
func (w *fixture) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

func (w *fixture) signUp(name string) social.Identity {
	w.t.Helper()
	session, err := w.users.Create(w.t.Context(), social.NewUser{Username: name, Password: "correct horse"})
	w.must(err)
	return social.Identity{User: session.User.ID, TokenID: "token"}
}

func (w *fixture) follow(who, whom social.Identity) {
	w.t.Helper()
	w.must(w.graph.Follow(w.t.Context(), who, who.User, whom.User))
}

func (w *fixture) unfollow(who, whom social.Identity) {
	w.t.Helper()
	w.must(w.graph.Unfollow(w.t.Context(), who, who.User, whom.User))
}

// post publishes a post, a millisecond after the last one so that ids are in order.
func (w *fixture) post(who social.Identity, n social.NewPost) string {
	w.t.Helper()
	time.Sleep(time.Millisecond)
	p, err := w.posts.Create(w.t.Context(), who, n)
	w.must(err)
	return p.ID
}

func (w *fixture) rowsOf(f store.Family, who social.Identity) []string {
	var ids []string
	for _, k := range w.rows.Keys(f) {
		if owner, other, _ := schema.Split(k); owner == who.User {
			ids = append(ids, other)
		}
	}
	return ids
}

// shown returns the ids on the first page of a home timeline, newest first.
func (w *fixture) shown(who social.Identity) []string {
	w.t.Helper()
	page, err := w.timelines.Home(w.t.Context(), who, social.PostFilter{}, social.PageRequest{})
	w.must(err)
	var ids []string
	for _, p := range page.Items {
		ids = append(ids, p.ID)
	}
	return ids
}

// log is a node's own cursors over the shared change log.
type log struct {
	*servicetest.Store
	mu      sync.Mutex
	cursors map[string]uint64 // by consumer
	reads   int
	held    bool // returns no changes
}

func (l *log) hold(held bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.held = held
}

func (l *log) Changes(ctx context.Context, after uint64, limit int) ([]store.Change, error) {
	l.mu.Lock()
	l.reads++
	held := l.held
	l.mu.Unlock()
	if held {
		return nil, nil
	}
	return l.Store.Changes(ctx, after, limit)
}

func (l *log) Cursor(_ context.Context, consumer string) (uint64, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.cursors[consumer], nil
}

func (l *log) SaveCursor(_ context.Context, consumer string, seq uint64) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.cursors[consumer] = seq
	return nil
}

func (l *log) keptFor(consumer string) bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	_, has := l.cursors[consumer]
	return has
}

func (l *log) saved() uint64 { seq, _ := l.Cursor(context.Background(), "fanout"); return seq }

// node is a running worker.
type node struct {
	*fanout.Worker
	cache     *memo.Cache
	log       *log
	leads     atomic.Bool
	announced chan []store.Seen // what it announced
	stop      func()
}

// taskHost runs a node's task. Its look at an empty index does not count as a read.
type taskHost struct {
	servicetest.Host
	node *node
}

func (h taskHost) Leads(store.Partition) bool { return h.node.leads.Load() }

func (h taskHost) ScanIndexHeld(r store.IndexRange) ([]store.Entry, error) {
	if len(h.Keys(r.Family)) == 0 {
		return nil, nil
	}
	return h.Host.ScanIndexHeld(r)
}

func newLog(w *fixture) *log { return &log{Store: w.rows, cursors: map[string]uint64{}} }

// start runs a worker that leads every partition, or none, until the test ends or
// stop is called.
func (w *fixture) start(l *log, leads bool, change func(*fanout.Config)) *node {
	n := &node{log: l, cache: w.rows.NewCache(), announced: make(chan []store.Seen, 1000)}
	n.leads.Store(leads)
	host := taskHost{servicetest.Host{Store: w.rows}, n}
	cfg := fanout.Config{
		Log: l, Rows: w.rows, PartitionOf: servicetest.PartitionOf, Current: w.rows.Current,
		Held:     host.ScanIndexHeld,
		Leads:    func(store.Partition) bool { return n.leads.Load() },
		Announce: func(done []store.Seen) { n.announced <- done },
	}
	if change != nil {
		change(&cfg)
	}
	if cfg.Rules == nil {
		cfg.Rules = rules.New(rules.Config{Rows: cfg.Rows, PartitionOf: cfg.PartitionOf, Cache: n.cache})
	}
	n.Worker = fanout.New(cfg)
	ctx, cancel := context.WithCancel(context.Background())
	ended := make(chan error, 1)
	go func() { ended <- n.Run(ctx) }()
	runner := tasks.NewRunner(tasks.Config{Host: host, Now: time.Now, Log: slog.New(slog.DiscardHandler)})
	runner.Start(n.Task())
	n.stop = sync.OnceFunc(func() {
		_ = runner.Close() // never fails
		cancel()
		if err := <-ended; err != nil {
			w.t.Errorf("Run: %v", err)
		}
	})
	w.t.Cleanup(n.stop)
	return n
}

// waitForTombstones waits until the rows that record the deletion of posts are removed too.
func (w *fixture) waitForTombstones() {
	time.Sleep(3 * time.Second)
	synctest.Wait()
}

// inBubble runs a test on virtual time. The bubble ends only when all goroutines
// have.
func inBubble(t *testing.T, test func(w *fixture)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { test(newFixture(t)) })
}
