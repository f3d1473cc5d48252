// Package nodetest runs a cluster for tests: complete nodes, wired as in production, on
// in-memory engines and a simulated network. A test may change requests and answers.
package nodetest

import (
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/node/ops/loadgen"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/accounts/users"
	"grapevine/store/memdb"
)

// Cluster is a running cluster. It is the http.RoundTripper for requests to its nodes,
// http://node-1 and so on, which therefore works in virtual time too.
type Cluster struct {
	// Before, if not nil, may answer a request instead of the node, and After may change or
	// drop an answer. Both get the request's number, counted from 1.
	Before func(n int, w http.ResponseWriter, r *http.Request) (answered bool)
	After  func(n int, r *http.Request, body string) (answer string, drop bool)
	// Configure, if not nil, may change the settings and dependencies of each node that starts.
	Configure func(*config.Config, *node.Deps)

	t     testing.TB
	net   *simnet.Network
	nodes map[string]*member

	mu       sync.Mutex // guards the counts and serializes the hooks
	requests int
}

type member struct {
	*node.Node // nil while down
	db         *memdb.DB
}

// New returns a cluster without nodes.
func New(t testing.TB, seed uint64) *Cluster {
	return &Cluster{t: t, nodes: map[string]*member{}, net: simnet.New(simnet.Options{Seed: seed, MinDelay: time.Millisecond, MaxDelay: 20 * time.Millisecond})}
}

// Close stops all nodes.
func (c *Cluster) Close() {
	for _, m := range c.nodes {
		if m.Node != nil {
			if err := m.Close(); err != nil {
				c.t.Error(err)
			}
		}
	}
	c.net.Close()
}

func name(index int) string { return fmt.Sprint("node-", index) }

// Start starts a node, counted from 1, with the data that it had, and waits until it is a
// member.
func (c *Cluster) Start(index int) {
	c.t.Helper()
	id := name(index)
	if c.nodes[id] == nil {
		c.nodes[id] = &member{db: memdb.New()}
	}
	m := c.nodes[id]
	cfg := config.Default("unused")
	cfg.PartitionBits, cfg.SignUpsPerMinute, cfg.PostsPerMinute = 3, 1e6, 0
	if index > 1 {
		cfg.Join = []string{name(1) + ":7402"}
	}
	m.db = m.db.Reopen()
	net := c.net.Join(p2p.NodeID(id), p2p.Addrs{HTTP: id + ":7400"})
	deps := node.Deps{
		Engine: m.db, Transport: net.Transport(), Broadcaster: net.Broadcaster(), Members: net.Members(),
		Secret: config.Secret{1}, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1},
	}
	if c.Configure != nil {
		c.Configure(&cfg, &deps)
	}
	var err error
	m.Node, err = node.Assemble(cfg, deps, slog.New(slog.DiscardHandler))
	if err != nil {
		c.t.Fatal(err)
	}
	for !m.Active() {
		time.Sleep(10 * time.Millisecond)
	}
}

// Node returns a node that is running.
func (c *Cluster) Node(index int) *node.Node { return c.nodes[name(index)].Node }

// Crash stops a node as a power failure would.
func (c *Cluster) Crash(index int) {
	m := c.nodes[name(index)]
	c.net.Crash(p2p.NodeID(name(index)))
	_ = m.Close() // its network is gone already
	m.Node = nil
}

// Connect returns clients of the first n nodes, which it starts.
func (c *Cluster) Connect(n int) *loadgen.Nodes {
	nodes := loadgen.Connect(time.Hour)
	for i := range n {
		c.Start(i + 1)
		nodes.Set(i+1, client.New("http://"+name(i+1), client.WithHTTPClient(&http.Client{Transport: c})))
	}
	return nodes
}

// RoundTrip implements http.RoundTripper.
func (c *Cluster) RoundTrip(r *http.Request) (*http.Response, error) {
	c.mu.Lock()
	c.requests++
	n, m, w := c.requests, c.nodes[r.URL.Hostname()], httptest.NewRecorder()
	answered := c.Before != nil && c.Before(n, w, r)
	c.mu.Unlock()
	if answered {
		return w.Result(), nil
	}
	if m.Node == nil {
		return nil, fmt.Errorf("%s is down", r.URL.Host)
	}
	var body io.Reader = http.NoBody
	if r.Body != nil {
		body = r.Body
	}
	in := httptest.NewRequestWithContext(r.Context(), r.Method, r.URL.RequestURI(), body)
	in.Header = r.Header
	m.Handler().ServeHTTP(w, in)
	if c.After != nil {
		c.mu.Lock()
		defer c.mu.Unlock()
		answer, drop := c.After(n, r, w.Body.String())
		if drop {
			return nil, io.ErrUnexpectedEOF
		}
		w.Body.Reset()
		w.Body.WriteString(answer)
	}
	return w.Result(), nil
}
