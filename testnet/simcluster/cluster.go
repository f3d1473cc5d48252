// Package simcluster runs a cluster for the tests of any package: complete nodes with the production
// wiring, on in-memory engines and a simulated network. It is meant for the virtual time of testing/synctest.
package simcluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/clock"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/accounts/users"
	"grapevine/services/platform/delivery"
	"grapevine/store/backupstore"
	"grapevine/store/blocks"
	"grapevine/store/memdb"
)

// Cluster is a simulated cluster. Its methods fail the test on an error.
type Cluster struct {
	T      *testing.T
	Layout Layout
	Net    *simnet.Network
	Nodes  []*Node
	Tokens map[string]string // of the accounts that have joined, by username, and that of the "operator"
	Log    io.Writer         // gets the nodes' warnings as JSON
	// Configure, if set, adjusts the nodes that start from then on. Defaults, which belongs to a
	// package's fixture, is called before it.
	Configure func(*config.Config, *node.Deps)
	Defaults  func(i int, cfg *config.Config, deps *node.Deps)
}

// Node is a node of a Cluster. Its DB, Blocks and Settings survive a crash.
type Node struct {
	*node.Node
	Name     p2p.NodeID
	DB       *memdb.DB
	Blocks   *blocks.Memory
	Settings config.Stored
	Up       bool
	Ahead    atomic.Int64 // of its clock, in nanoseconds
}

// RoundTrip implements http.RoundTripper.
func (n *Node) RoundTrip(r *http.Request) (*http.Response, error) {
	w, served := httptest.NewRecorder(), httptest.NewRequestWithContext(r.Context(), r.Method, r.URL.String(), r.Body)
	served.Header = r.Header
	if r.ContentLength > 0 {
		served.ContentLength = r.ContentLength
	}
	n.Handler().ServeHTTP(w, served)
	return w.Result(), nil
}

// Layout is the shape of a cluster.
type Layout struct {
	Nodes, Copies int
	MinCopies     int    // the setting; 1 lets a node that is cut off from all others write
	Bare          bool   // node 0 owns nothing
	RowCache      uint64 // node.Deps.RowCacheBytes
}

// Feature tests use these layouts. With three copies, up to three nodes each store everything,
// which only suits tests in which both sides of a split keep working.
var (
	// Sharded has a node 0 that owns nothing, and four that each lack some of the data.
	Sharded = Layout{Nodes: 5, Copies: 3, Bare: true}
	// Scattered is cheaper, for tests that only query node 0: two other nodes share the only copy.
	Scattered = Layout{Nodes: 3, Copies: 1, Bare: true}
)

// LAN is a fast network without loss.
var LAN = simnet.Options{Seed: 7, MinDelay: 200 * time.Microsecond, MaxDelay: 2 * time.Millisecond}

// New returns a cluster that has not been started.
func New(t *testing.T, l Layout, options simnet.Options) *Cluster {
	return &Cluster{T: t, Layout: l, Net: simnet.New(options), Tokens: map[string]string{"operator": config.Secret{1}.OperatorToken()}, Log: io.Discard}
}

// Run starts the nodes, runs a test, and stops them.
func (c *Cluster) Run(test func()) {
	defer c.Close()
	for range c.Layout.Nodes {
		c.Add()
	}
	c.Converge()
	for _, p := range c.Nodes[0].Store().Status() {
		if c.Layout.Bare && slices.Contains(p.Owners, c.Nodes[0].Name) {
			c.T.Fatalf("node 0 owns partition %d", p.ID)
		}
	}
	test()
	for i, n := range c.Nodes {
		if n.Up {
			if err := n.Store().CheckIndexes(); err != nil {
				c.T.Errorf("node %d: %v", i, err)
			}
		}
	}
}

// Add starts one more node, and returns its number.
func (c *Cluster) Add() int {
	i := len(c.Nodes)
	c.Nodes = append(c.Nodes, &Node{Name: p2p.NodeID(fmt.Sprintf("node-%c", 'a'+i)), DB: memdb.New()})
	c.Start(i)
	return i
}

// Start starts a node with the data that it had.
func (c *Cluster) Start(i int) {
	c.T.Helper()
	n := c.Nodes[i]
	cfg := config.Default("unused")
	cfg.PartitionBits, cfg.Copies = 3, cmp.Or(c.Layout.Copies, cfg.Copies)
	cfg.UnsafeLogMail = true
	cfg.MinCopies = cmp.Or(c.Layout.MinCopies, cfg.MinCopies)
	if i == 0 && c.Layout.Bare {
		cfg.Weight = 0
	}
	if i > 0 {
		cfg.Join = []string{"node-a:7402"}
	}
	n.DB = n.DB.Reopen()
	if n.Blocks == nil {
		n.Blocks = new(blocks.Memory)
	}
	net := c.Net.Join(n.Name, p2p.Addrs{HTTP: string(n.Name) + ":7400"})
	deps := node.Deps{
		RowCacheBytes: c.Layout.RowCache,
		Engine:        n.DB, Blocks: n.Blocks, Transport: net.Transport(), Broadcaster: net.Broadcaster(), Members: net.Members(),
		Secret:      config.Secret{1},
		OpenBackups: backupstore.OpenWithKeys, Settings: n.Settings,
		SaveSettings: func(s config.Stored) error {
			n.Settings = s
			return nil
		},
		Now:      func() time.Time { return time.Now().Add(time.Duration(n.Ahead.Load())) },
		HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1}, Web: Web{}, Servers: nobody{}, Webhooks: nobody{},
	}
	if c.Defaults != nil {
		c.Defaults(i, &cfg, &deps)
	}
	if c.Configure != nil {
		c.Configure(&cfg, &deps)
	}
	cfg = cfg.Inherit(deps.Settings)
	var err error
	n.Node, err = node.Assemble(cfg, deps, slog.New(slog.NewJSONHandler(c.Log, &slog.HandlerOptions{Level: slog.LevelWarn})))
	if err != nil {
		c.T.Fatalf("node %d: %v", i, err)
	}
	n.Up = true
}

// Web replaces the web. Each page's title is its URL.
type Web struct{}

// Get implements previews.Web.
func (Web) Get(_ context.Context, url string) (string, io.ReadCloser, error) {
	return "text/html", io.NopCloser(strings.NewReader("<title>" + url + "</title>")), nil
}

// nobody replaces other servers, so that no test reaches the real network.
type nobody struct{}

var errNobody = errors.New("no such host in the simulation")

func (nobody) Do(context.Context, delivery.Request) (delivery.Response, error) {
	return delivery.Response{}, errNobody
}

func (nobody) Send(context.Context, delivery.Request) (delivery.Reply, error) {
	return delivery.Reply{}, errNobody
}

// Close stops all nodes.
func (c *Cluster) Close() {
	for _, n := range c.Nodes {
		if n.Up {
			if err := n.Close(); err != nil {
				c.T.Errorf("close %s: %v", n.Name, err)
			}
		}
	}
	c.Net.Close()
}

// Crash stops a node as a power failure would.
func (c *Cluster) Crash(i int) {
	c.Net.Crash(c.Nodes[i].Name)
	c.Nodes[i].Up = false
	_ = c.Nodes[i].Close() // its network is gone already
}

// Converge waits until all nodes that are up are active and hold equal state.
func (c *Cluster) Converge() {
	c.T.Helper()
	c.Eventually("the owners are equal", func() error {
		digests := map[int]string{}
		var up []*node.Node
		for i, n := range c.Nodes {
			if !n.Up {
				continue
			}
			if !n.Active() {
				return fmt.Errorf("node %d is not active", i)
			}
			if up = append(up, n.Node); !Formed(up[0], n.Node) {
				return fmt.Errorf("node %d has another ring view", i)
			}
			for _, p := range n.Store().Status() {
				if !slices.Contains(p.Owners, n.Name) {
					continue
				}
				digest, _, err := n.Store().Digest(p.ID)
				if err != nil {
					return err
				}
				mine := fmt.Sprint(digest, p.VectorSum)
				if other, ok := digests[int(p.ID)]; ok && other != mine {
					return fmt.Errorf("partition %d differs on node %d", p.ID, i)
				}
				digests[int(p.ID)] = mine
			}
		}
		return nil
	})
}

// Eventually waits up to a minute for a check to pass.
func (c *Cluster) Eventually(what string, check func() error) {
	c.T.Helper()
	var err error
	for range 600 {
		if err = check(); err == nil {
			return
		}
		time.Sleep(100 * time.Millisecond)
	}
	c.T.Fatalf("never came about: %s: %v", what, err)
}

// AllowOneCopy stores the setting min-copies 1, so that a node that is cut off from all others accepts writes.
func (c *Cluster) AllowOneCopy() {
	c.T.Helper()
	up := slices.IndexFunc(c.Nodes, func(n *Node) bool { return n.Up })
	patch := map[string]any{"values": map[string]string{"min-copies": "1"}}
	c.Expect(http.StatusOK, up, TheOperator(), http.MethodPatch, "/v1/cluster/settings", patch, nil)
}

// Settle lets enough virtual time pass for fan-out to complete.
func (c *Cluster) Settle() { time.Sleep(15 * time.Second) }

// SkipTime moves the nodes' time by d. It sets their clocks, and sleeps for the rest, until they believe that.
func (c *Cluster) SkipTime(d time.Duration) (slept time.Duration) {
	if slept = clock.JumpDelay + 5*time.Second; d > 0 && d < slept {
		slept = d
	}
	for _, n := range c.Nodes {
		n.Ahead.Add(int64(d - slept))
	}
	time.Sleep(slept)
	return slept
}
