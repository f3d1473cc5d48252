// Package bench measures clusters. Its main workload is visits: the requests that an app sends when a member of
// an old community opens it. It compares builds and cluster sizes with each other, and with
// baselines in which the same clients use only the unavoidable components. Everything compared is
// measured in alternation within one run, since the speed of a machine drifts and only ratios are
// reproducible.
package bench

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"golang.org/x/sync/errgroup"

	"grapevine/node/client"
	"grapevine/testnet/internal/dataset"
	"grapevine/testnet/internal/load"
	"grapevine/testnet/internal/peers"
)

// Node is a node to measure. Addr is the HOST:PORT of its API, and S3 that of its object store.
type Node struct {
	Index    int
	ID       string
	Addr, S3 string
	PID      int
	Dir      string // its data directory
}

// URL is the base of the node's API.
func (n Node) URL() string { return "http://" + n.Addr }

// Cluster is a cluster to measure. Operator is its operator token.
type Cluster struct {
	Name, Operator string
	Dir            string // keeps the record of what was imported
	Nodes          []Node
	// Kill crashes a node, and End stops it in order. Start starts it again, or adds a node, and
	// returns when that is ready.
	Kill, End func(index int) error
	Start     func(ctx context.Context, index int) (Node, error)
	// Borrowed is set if the cluster was running before. It is then not given a node.
	Borrowed bool
	// Independent is set only for a Control.
	Independent []Cluster
}

// Config configures a benchmark.
type Config struct {
	Clusters   []Cluster           // at least one; the others are compared with the first
	Shape      dataset.Shape       // of the community
	Words      *dataset.Vocabulary // of its posts and queries
	Clients    int
	Rounds     int
	Duration   time.Duration // of each measurement in each round
	Dir        string        // for temporary data of the storage baselines
	Baseline   []string      // arguments that make this program call Serve
	Gateway    []string      // arguments that make it serve for peers.StartGateway
	Only       []string      // names from Parts; empty means all that can be measured
	Peers      bool          // also measure etcd, PostgreSQL, Redis and GoToSocial, or nginx and versitygw
	Files      bool          // measure files instead of posts
	Network    *Network      // the other servers; without it, visits have no inbox
	Federation bool          // measure federation with Network instead
	Large      int           // size of the large file in MiB
	Keys       int           // in the bucket that is listed
	Profiles   string        // directory for CPU profiles; empty for none
	Say        func(string)  // called with what is being measured
	Show       func(Report)  // called with the new lines whenever results are known; may be nil
}

// DefaultAccounts is the size of the community for which figures are stated.
const DefaultAccounts = 10_000

// Goals of the product, for a three-node cluster on one machine of two cores.
const (
	goalPuts   = 1.0 // posts, relative to etcd's puts
	goalCopies = 2
	goalNotice = 1500 * time.Millisecond

	page       = 40
	textLength = 140
	followers  = 44  // the mean degree of the ego-Facebook graph
	degree     = 100 // in a crowd
	// tooMany is a number of clients that exceeds a node's concurrency limit.
	tooMany = 3000
)

// bench is one benchmark run.
type bench struct {
	Config
	*target   // the first cluster, used by parts that do not compare clusters
	targets   []*target
	baselines []*baselineProcess // as many as nodes, so that they get an equal share of the cores
	databases *peers.Databases   // nil unless Peers is set
	gts       *peers.GoToSocial  // nil unless it is being measured
	report    Report
	shown     int // lines of the report

	fewest atomic.Int64 // fewest copies of any measured post
}

func newBench(cfg Config) *bench {
	b := &bench{Config: cfg}
	for _, c := range cfg.Clusters {
		b.targets = append(b.targets, newTarget(c))
		b.target = b.targets[0]
	}
	b.fewest.Store(math.MaxInt64)
	return b
}

// label names a measurement of one of the clusters.
func (b *bench) label(what string, t *target) string {
	if len(b.targets) == 1 {
		return what
	}
	return what + ": " + t.Name
}

// show passes on the lines that were reported since the last call.
func (b *bench) show() {
	if lines := b.report.Lines[b.shown:]; len(lines) > 0 && b.Show != nil {
		b.Show(Report{lines})
	}
	b.shown = len(b.report.Lines)
}

// Run makes all measurements. Failover is measured only with three or more nodes. A part that
// fails does not end the run, since loading the community again would take minutes.
func Run(ctx context.Context, cfg Config) (report Report, err error) {
	b := newBench(cfg)
	defer b.show()
	for _, t := range b.targets {
		defer t.close()
	}
	if b.Files {
		if err := b.files(ctx); err != nil {
			return b.report, fmt.Errorf("bench: files: %w", err)
		}
		return b.report, nil
	}
	if b.Federation {
		if err := b.federation(ctx); err != nil {
			return b.report, fmt.Errorf("bench: federation: %w", err)
		}
		return b.report, nil
	}
	for range b.Nodes {
		f, startErr := startBaseline(cfg.Baseline)
		if startErr != nil {
			return report, startErr
		}
		defer func() { err = errors.Join(err, f.close()) }()
		b.baselines = append(b.baselines, f)
	}
	defer func() { err = errors.Join(err, b.closePeers()) }()
	if cfg.Peers && slices.ContainsFunc(parts(), func(p part) bool { return b.wants(p) && !p.mixes }) {
		b.Say("start etcd, PostgreSQL and Redis")
		if err := b.startPeers(ctx); err != nil {
			return report, err
		}
	}
	before := machineTimes()
	if slices.ContainsFunc(parts(), func(p part) bool { return b.wants(p) && p.mixes }) {
		if err := b.populate(ctx); err != nil {
			return b.report, fmt.Errorf("bench: load the community: %w", err)
		}
	}
	for _, part := range parts() {
		if !b.wants(part) || ctx.Err() != nil {
			continue
		}
		if !part.mixes {
			if failed := b.prepare(ctx); failed != nil {
				return b.report, errors.Join(err, fmt.Errorf("bench: prepare: %w", failed))
			}
		}
		if failed := part.run(b, ctx); failed != nil {
			b.Say(fmt.Sprintf("%s failed: %v", part.name, failed))
			err = errors.Join(err, fmt.Errorf("bench: %s: %w", part.name, failed))
		}
		b.show()
	}
	for _, t := range b.targets {
		if t.population != nil {
			err = errors.Join(err, b.footprint(t, "at the end"))
		}
	}
	b.report.add(stolen(before, machineTimes()))
	return b.report, cmp.Or(err, ctx.Err())
}

type part struct {
	name     string
	run      func(*bench, context.Context) error
	compares bool // it measures every cluster
	mixes    bool // it uses the mixture's population instead of people
}

func parts() []part {
	return []part{
		{name: "visits", run: (*bench).visits, compares: true, mixes: true},
		{name: "mixture", run: (*bench).mixture, compares: true, mixes: true},
		{name: "kinds", run: (*bench).kinds, compares: true, mixes: true},
		{name: "mastodon", run: (*bench).mastodon, compares: true, mixes: true},
		{name: "sizes", run: (*bench).sizes, compares: true},
		{name: "posts", run: (*bench).durable, compares: true},
		{name: "import", run: (*bench).imports, compares: true},
		{name: "reads", run: (*bench).reads},
		{name: "extremes", run: (*bench).extremes},
		{name: "crowd", run: (*bench).crowd},
		{name: "apps", run: (*bench).apps},
		{name: "jobs", run: (*bench).jobs},
		{name: "lag", run: (*bench).lag},
		{name: "delivery", run: (*bench).delivery},
		{name: "idleness", run: (*bench).idle},
		{name: "flood", run: (*bench).flood},
		{name: "failover", run: (*bench).failover},
		{name: "join", run: (*bench).join, compares: true, mixes: true},
		{name: "restart", run: (*bench).restart, compares: true, mixes: true},
	}
}

func (b *bench) wants(p part) bool {
	return (p.compares || len(b.targets) == 1) && (len(b.Only) == 0 || slices.Contains(b.Only, p.name))
}

// Parts returns the names for Config.Only, in the order in which the parts are measured: all of
// them, or only those that can compare several clusters.
func Parts(several bool) (names []string) {
	for _, p := range parts() {
		if p.compares || !several {
			names = append(names, p.name)
		}
	}
	return names
}

// person is an account with posts of its own.
type person struct {
	load.Account
	posts []string
}

// prepare creates an account and a page of posts for each client on each cluster, and gives the
// baselines a post and a page with the same bytes. It runs only once.
func (b *bench) prepare(ctx context.Context) (err error) {
	if b.people != nil {
		return nil
	}
	for _, t := range b.targets {
		b.Say(fmt.Sprintf("%s: sign up %d clients, %d posts each", t.Name, b.Clients, page))
		if t.people, err = t.signUp(ctx, "bench", b.Clients, page); err != nil {
			return err
		}
	}
	return b.fillBaselines()
}

// unique returns a prefix for usernames that no earlier run has used.
func unique(prefix string) string { return prefix + "_" + strings.ToLower(rand.Text()[:8]) }

// signUp creates n accounts with some posts each.
func (t *target) signUp(ctx context.Context, prefix string, n, posts int) ([]person, error) {
	prefix = unique(prefix) + "_"
	people := make([]person, n)
	return people, each(ctx, people, func(ctx context.Context, i int, p *person) (err error) {
		in := client.SignUp{Username: prefix + strconv.Itoa(i), Password: "testnet-bench-password"}
		if p.Account, err = load.SignUp(ctx, t.nodes, in); err != nil {
			return err
		}
		for n := range posts {
			id, _, err := t.post(ctx, *p, n)
			if err != nil {
				return err
			}
			p.posts = append(p.posts, id)
		}
		return nil
	})
}

// each calls do for all people at once.
func each(ctx context.Context, people []person, do func(ctx context.Context, i int, p *person) error) error {
	group, ctx := errgroup.WithContext(ctx)
	for i := range people {
		group.Go(func() error { return do(ctx, i, &people[i]) })
	}
	return group.Wait()
}

// post creates the n-th post of a person. It returns the post's id, and the URL of the
// node that acknowledged it.
func (t *target) post(ctx context.Context, p person, n int) (id, at string, err error) {
	in := client.NewPost{Text: text(n), Key: rand.Text()}
	_, err = t.nodes.Do(ctx, load.RetryTimeout, func(ctx context.Context, c *client.Client) error {
		made, err := p.As(c).Post(ctx, in)
		id, at = made.ID, c.Base()
		return err
	})
	return id, at, err
}

// text returns the text of the n-th post.
func text(n int) string {
	s := "Heard it through the grapevine, number " + strconv.Itoa(n) + ". "
	return (s + strings.Repeat("The news walks round the village, door by door. ", 3))[:textLength]
}
