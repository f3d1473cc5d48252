package node_test

import (
	"bytes"
	"encoding/json"
	"flag"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/accounts/users"
	"grapevine/store/memdb"
	"grapevine/store/replica"
	"grapevine/testnet/simcluster"
	"grapevine/testnet/testenv"
)

// slowCluster is a cluster of five nodes, the last of which becomes slow, with clients on the other
// four.
type slowCluster struct {
	tb     testing.TB
	net    *simnet.Network
	nodes  []*node.Node
	ids    []p2p.NodeID
	disks  []*memdb.DB
	people []*simcluster.Account
	posts  []string
}

const slowNode = 4 // the slow node

// nodeFault is a fault of the last node. It lasts until the returned function is called.
type nodeFault struct {
	name  string
	begin func(*slowCluster) (end func())
}

var nodeFaults = []nodeFault{
	{"pauses", func(w *slowCluster) func() {
		return w.every(3*time.Second, func() { w.net.Pause(w.ids[slowNode]) }, func() { w.net.Resume(w.ids[slowNode]) })
	}},
	{"slow-disk", func(w *slowCluster) func() {
		w.disks[slowNode].Slow(300 * time.Millisecond)
		return func() { w.disks[slowNode].Slow(0) }
	}},
	{"far-away", func(w *slowCluster) func() {
		w.link(simnet.Conditions{MinDelay: 200 * time.Millisecond, MaxDelay: 210 * time.Millisecond})
		return func() { w.link(quick.Conditions()) }
	}},
}

var quick = simnet.Options{Seed: 7, MinDelay: 200 * time.Microsecond, MaxDelay: time.Millisecond}

// every alternates between worse and better.
func (w *slowCluster) every(turn time.Duration, worse, better func()) (end func()) {
	over, ended := make(chan struct{}), make(chan struct{})
	go func() {
		defer close(ended)
		defer better()
		for i := 0; ; i++ {
			[]func(){worse, better}[i%2]()
			select {
			case <-time.After(turn):
			case <-over:
				return
			}
		}
	}()
	return func() { close(over); <-ended }
}

func (w *slowCluster) link(c simnet.Conditions) {
	for _, other := range w.ids[:slowNode] {
		w.net.SetLink(other, w.ids[slowNode], c)
		w.net.SetLink(w.ids[slowNode], other, c)
	}
}

// staticRouter is a router that ignores health: it prefers this node, then the reachable ones in
// ring order.
type staticRouter struct {
	self  p2p.NodeID
	alive func(p2p.NodeID) bool
}

func (r staticRouter) Order(_ replica.Op, candidates []replica.Candidate) (order []p2p.NodeID) {
	for _, c := range candidates {
		order = append(order, c.Node)
	}
	slices.SortStableFunc(order, func(a, b p2p.NodeID) int { return r.place(a) - r.place(b) })
	return order
}

func (r staticRouter) place(id p2p.NodeID) int {
	switch {
	case id == r.self:
		return 0
	case r.alive(id):
		return 1
	default:
		return 2
	}
}

func (staticRouter) Begin(replica.Op, p2p.NodeID) func(replica.Outcome) {
	return func(replica.Outcome) {}
}
func (staticRouter) Ejected(replica.Op, p2p.NodeID) bool { return false }
func (staticRouter) Stalled(p2p.NodeID) bool             { return false }
func (staticRouter) HedgeAfter(replica.Op) time.Duration { return time.Hour }
func (staticRouter) Heard(p2p.NodeID) bool               { return true }
func (staticRouter) WritesHere() bool                    { return true }
func (staticRouter) Again() bool                         { return true }

// openSlowCluster starts a slowCluster with accounts that have posted. It must be closed.
func openSlowCluster(tb testing.TB, byHealth bool) *slowCluster {
	w := &slowCluster{tb: tb, net: simnet.New(quick)}
	for i := range slowNode + 1 {
		w.join(i, byHealth)
	}
	for deadline := time.Now().Add(time.Minute); !simcluster.Formed(w.nodes...); time.Sleep(10 * time.Millisecond) {
		if time.Now().After(deadline) {
			tb.Fatal("the nodes do not form a cluster")
		}
	}
	for i := range 40 {
		ada := &simcluster.Account{}
		w.do(i%slowNode, ada, "POST", "/v1/users", map[string]string{"username": fmt.Sprint("user", i), "password": "a long password"}, ada)
		w.people = append(w.people, ada)
		w.posts = append(w.posts, w.post(i%slowNode, ada, "before"))
	}
	return w
}

func (w *slowCluster) join(i int, byHealth bool) {
	id := p2p.NodeID(fmt.Sprintf("node-%c", 'a'+i))
	cfg := config.Default("unused")
	cfg.PartitionBits = 5
	if i > 0 {
		cfg.Join = []string{"node-a:7402"}
	}
	disk := memdb.NewDisk(memdb.Options{SyncTime: time.Millisecond})
	net := w.net.Join(id, p2p.Addrs{HTTP: string(id) + ":7400"})
	deps := node.Deps{
		Engine: disk, Transport: net.Transport(), Broadcaster: net.Broadcaster(), Members: net.Members(),
		Secret: config.Secret{1}, HashCost: users.Cost{Memory: 8, Time: 1, Threads: 1},
	}
	if !byHealth {
		deps.Router = staticRouter{self: id, alive: net.Members().Alive}
	}
	n, err := node.Assemble(cfg, deps, slog.New(slog.DiscardHandler))
	if err != nil {
		w.tb.Fatal(err)
	}
	w.nodes, w.ids, w.disks = append(w.nodes, n), append(w.ids, id), append(w.disks, disk)
}

func (w *slowCluster) close() {
	for _, n := range w.nodes {
		if err := n.Close(); err != nil {
			w.tb.Error(err)
		}
	}
	w.net.Close()
}

// do sends a request to a node and decodes a successful reply into out.
func (w *slowCluster) do(i int, who *simcluster.Account, method, path string, body, out any) (status int) {
	var b bytes.Buffer
	if body != nil {
		if err := json.NewEncoder(&b).Encode(body); err != nil {
			w.tb.Error(err)
		}
	}
	r := httptest.NewRequest(method, path, &b)
	r.Header.Set("Content-Type", "application/json")
	if who.Session.Token != "" {
		r.Header.Set("Authorization", "Bearer "+who.Session.Token)
	}
	rec := httptest.NewRecorder()
	w.nodes[i].Handler().ServeHTTP(rec, r)
	if rec.Code < 300 && out != nil {
		if err := json.Unmarshal(rec.Body.Bytes(), out); err != nil {
			w.tb.Error(err)
		}
	}
	return rec.Code
}

func (w *slowCluster) post(i int, who *simcluster.Account, text string) string {
	var post struct {
		ID string `json:"id"`
	}
	if status := w.do(i, who, "POST", "/v1/posts", map[string]string{"text": text}, &post); status != http.StatusCreated {
		w.tb.Fatalf("a post is answered %d", status)
	}
	return post.ID
}

// latencies holds the durations of one kind of request.
type latencies struct {
	mu     sync.Mutex
	times  []time.Duration
	failed int
}

func (t *latencies) note(d time.Duration, status int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.times = append(t.times, d)
	if status >= 500 {
		t.failed++
	}
}

func (t *latencies) percentile(p float64) time.Duration {
	slices.Sort(t.times)
	return t.times[min(int(float64(len(t.times))*p/100), len(t.times)-1)]
}

// clientLatencies holds the durations that clients see.
type clientLatencies struct{ reads, lists, writes *latencies }

// load makes clients of the healthy nodes read and write at a steady rate, however long
// the replies take.
func (w *slowCluster) load(during time.Duration) clientLatencies {
	seen := clientLatencies{&latencies{}, &latencies{}, &latencies{}}
	rng := rand.New(rand.NewPCG(1, 2))
	var clients sync.WaitGroup
	for n := range int(during / loadPause) {
		at, who, post := n%slowNode, rng.IntN(len(w.people)), w.posts[rng.IntN(len(w.posts))]
		clients.Go(func() {
			began := time.Now()
			switch turn := n / slowNode % 10; {
			case turn < 4:
				status := w.do(at, w.people[who], "POST", "/v1/posts", map[string]string{"text": "in sickness and in health"}, nil)
				seen.writes.note(time.Since(began), status)
			case turn < 5:
				status := w.do(at, &simcluster.Account{}, "GET", "/v1/users?limit=5", nil, nil)
				seen.lists.note(time.Since(began), status)
			default:
				status := w.do(at, &simcluster.Account{}, "GET", "/v1/posts/"+post, nil, nil)
				seen.reads.note(time.Since(began), status)
			}
		})
		time.Sleep(loadPause)
	}
	clients.Wait()
	return seen
}

const loadPause = 2 * time.Millisecond

// measureFault measures the effect of the slow node on clients of the healthy ones.
func measureFault(tb testing.TB, s nodeFault, byHealth bool, during time.Duration) clientLatencies {
	w := openSlowCluster(tb, byHealth)
	defer w.close()
	w.load(time.Second)
	defer s.begin(w)()
	return w.load(during)
}

var compareRouting = flag.Bool("compare", false, "also log the latencies without routing by health")

func TestSlowNodeDoesNotSlowOthers(t *testing.T) {
	testenv.TakesLong(t)
	for _, s := range nodeFaults {
		t.Run(s.name, func(t *testing.T) {
			t.Parallel()
			synctest.Test(t, func(t *testing.T) {
				if *compareRouting {
					blind := measureFault(t, s, false, 8*time.Second)
					t.Logf("blindly: reads: %s; lists: %s; writes: %s", blind.reads, blind.lists, blind.writes)
				}
				seen := measureFault(t, s, true, 8*time.Second)
				for _, what := range []struct {
					name string
					seen *latencies
				}{{"reads", seen.reads}, {"lists", seen.lists}, {"writes", seen.writes}} {
					t.Logf("%s: %s", what.name, what.seen)
					if p99 := what.seen.percentile(99); p99 > 15*time.Millisecond {
						t.Errorf("the 99th percentile of %s is %s", what.name, p99)
					}
					if what.seen.failed > 0 && what.name != "writes" {
						t.Errorf("%d %s failed", what.seen.failed, what.name)
					}
				}
			})
		})
	}
}

func (t *latencies) String() string {
	return fmt.Sprintf("p50 %s, p99 %s, p99.9 %s, most %s, %d of %d failed",
		t.percentile(50), t.percentile(99), t.percentile(99.9), t.percentile(100), t.failed, len(t.times))
}

// BenchmarkSlowNode compares, for each fault of one node of five, what clients of the other four
// see with and without routing by health. The unit x is the ratio of the 99th percentiles.
func BenchmarkSlowNode(b *testing.B) {
	for _, s := range nodeFaults {
		b.Run(s.name, func(b *testing.B) {
			for b.Loop() {
				blind, seen := measureFault(b, s, false, 7*time.Second), measureFault(b, s, true, 7*time.Second)
				report(b, "read", blind.reads, seen.reads)
				report(b, "list", blind.lists, seen.lists)
				report(b, "write", blind.writes, seen.writes)
			}
			b.ReportMetric(0, "ns/op") // the load decides how long it takes
		})
	}
}

func report(b *testing.B, what string, blind, healthy *latencies) {
	ms := func(d time.Duration) float64 { return float64(d.Microseconds()) / 1000 }
	for _, p := range []float64{50, 99} {
		b.ReportMetric(ms(blind.percentile(p)), fmt.Sprintf("%s-p%.0f-blind-ms", what, p))
		b.ReportMetric(ms(healthy.percentile(p)), fmt.Sprintf("%s-p%.0f-ms", what, p))
	}
	b.ReportMetric(ms(blind.percentile(99))/ms(healthy.percentile(99)), what+"-p99-x")
}
