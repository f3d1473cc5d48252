// Package bench measures a cluster and compares it with floors: baselines in which the
// same clients, on the same machine, use only the components that cannot be avoided.
// Measurements and floors alternate in one run, since only their ratio is comparable
// between machines.
package bench

import (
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
	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/load"
	"grapevine/testnet/internal/peers"
)

// Node is a node to measure. Addr is the HOST:PORT of its API, and S3 that of its object store.
type Node struct {
	Index    int
	ID       string
	Addr, S3 string
	PID      int
}

// URL is the base of the node's API.
func (n Node) URL() string { return "http://" + n.Addr }

// Config configures a benchmark.
type Config struct {
	Nodes    []Node
	Clients  int
	Rounds   int
	Duration time.Duration // of each measurement in each round
	Dir      string        // for temporary data of the storage floors
	Floor    []string      // arguments that make this program call Serve
	Gateway  []string      // arguments that make it call peers.ServeGateway
	Only     []string      // of Parts; none means all
	Peers    bool          // also measure etcd, PostgreSQL and Redis, or nginx and versitygw
	Files    bool          // measure files, and not posts
	Large    int           // MiB of the large one
	Keys     int           // in the bucket that is listed
	// Kill ends the node of an index as a crash would. Revive, which may be nil,
	// starts it again at the end.
	Kill   func(index int) error
	Revive func(ctx context.Context, index int) error
	Say    func(string) // called with what is being measured
}

// Goals of the product, for a three-node cluster on one machine of two cores.
const (
	goalPosts   = 0.3  // of Badger with group commits
	goalPuts    = 1.0  // posts, of etcd's puts
	goalReads   = 0.6  // of a bare handler
	goalHomes   = 0.8  // of a handler that encodes the page
	goalLists   = 0.5  // posts to many homes, of PostgreSQL and Redis
	goalShown   = 3.0  // reads of home, of the same
	goalLone    = 0.5  // posts of one client, of a round trip with two synced writes
	goalFlood   = 1.0  // posts of too many clients, of those of few
	goalCPU     = 0.35 // ms for a post
	goalLoneCPU = 1.0
	goalCopies  = 2
	goalNotice  = 1500 * time.Millisecond
	goalIdleCPU = 1.0 // percent of a core
	goalMemory  = 120 // MiB

	page       = 40
	textLength = 140
	followers  = 44  // the mean degree of the ego-Facebook graph
	degree     = 100 // in a crowd
	// tooMany clients are more than a node takes at once.
	tooMany = 3000
)

// bench is a run.
type bench struct {
	Config
	nodes  *loadgen.Nodes
	people []person
	floors []*floorProcess // as many as nodes, so that they get an equal share of the cores
	etcd   *peers.Etcd     // nil unless Peers is set, as homes
	homes  *peers.Homes
	report Report

	fewest atomic.Int64 // fewest copies of any measured post
}

func newBench(cfg Config) *bench {
	b := &bench{Config: cfg, nodes: loadgen.Connect(callTimeout)}
	for _, n := range cfg.Nodes {
		b.nodes.Set(n.Index, client.New(n.URL()))
	}
	b.fewest.Store(math.MaxInt64)
	return b
}

// Run makes all measurements. Failover is measured only with three or more nodes.
func Run(ctx context.Context, cfg Config) (report Report, err error) {
	b := newBench(cfg)
	defer b.nodes.Close()
	if b.Files {
		if err := b.files(ctx); err != nil {
			return b.report, fmt.Errorf("bench: files: %w", err)
		}
		return b.report, nil
	}
	for range cfg.Nodes {
		f, startErr := startFloor(cfg.Floor)
		if startErr != nil {
			return report, startErr
		}
		defer func() { err = errors.Join(err, f.close()) }()
		b.floors = append(b.floors, f)
	}
	if cfg.Peers {
		b.Say("start etcd, PostgreSQL and Redis")
		defer func() { err = errors.Join(err, b.closePeers()) }()
		if err := b.startPeers(ctx); err != nil {
			return report, err
		}
	}
	if err := b.prepare(ctx); err != nil {
		return b.report, fmt.Errorf("bench: prepare: %w", err)
	}
	before := machineTimes()
	for _, part := range parts() {
		if len(b.Only) > 0 && !slices.Contains(b.Only, part.name) {
			continue
		}
		if err := part.run(b, ctx); err != nil {
			return b.report, fmt.Errorf("bench: %s: %w", part.name, err)
		}
	}
	b.report.add(stolen(before, machineTimes()))
	return b.report, nil
}

type part struct {
	name string
	run  func(*bench, context.Context) error
}

func parts() []part {
	return []part{
		{"rates", (*bench).rates}, {"extremes", (*bench).extremes}, {"crowd", (*bench).crowd}, {"apps", (*bench).apps},
		{"jobs", (*bench).jobs}, {"lag", (*bench).lag}, {"delivery", (*bench).delivery}, {"idleness", (*bench).idle},
		{"flood", (*bench).flood}, {"failover", (*bench).failover},
	}
}

// Parts returns the names for Config.Only, in the order in which the parts are measured.
func Parts() (names []string) {
	for _, p := range parts() {
		names = append(names, p.name)
	}
	return names
}

// person is an account with posts of its own.
type person struct {
	load.Account
	posts []string
}

// prepare creates an account and a page of posts for each client, and gives the floors a
// post and a page of the same bytes.
func (b *bench) prepare(ctx context.Context) (err error) {
	b.Say(fmt.Sprintf("sign up %d clients, %d posts each", b.Clients, page))
	if b.people, err = b.signUp(ctx, "bench", b.Clients, page); err != nil {
		return err
	}
	return b.fillFloors()
}

// signUp creates n accounts with some posts each.
func (b *bench) signUp(ctx context.Context, prefix string, n, posts int) ([]person, error) {
	prefix += "_" + strings.ToLower(rand.Text()[:8]) + "_"
	people := make([]person, n)
	return people, each(ctx, people, func(ctx context.Context, i int, p *person) (err error) {
		in := client.SignUp{Username: prefix + strconv.Itoa(i), Password: "testnet-bench-password"}
		if p.Account, err = load.SignUp(ctx, b.nodes, in); err != nil {
			return err
		}
		for n := range posts {
			id, _, err := b.post(ctx, *p, n)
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
func (b *bench) post(ctx context.Context, p person, n int) (id, at string, err error) {
	in := client.NewPost{Text: text(n), Key: rand.Text()}
	_, err = b.nodes.Do(ctx, load.Patience, func(ctx context.Context, c *client.Client) error {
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
