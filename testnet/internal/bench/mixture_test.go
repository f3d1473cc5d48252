package bench

import (
	"compress/gzip"
	"fmt"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"grapevine/node/ops/loadgen"
	"grapevine/testnet/internal/dataset"
	"grapevine/testnet/internal/load"
)

func smallPopulation() *population {
	words := dataset.InventedVocabulary()
	p := newPopulation(dataset.Community(dataset.ShapeOf(4), words), 4, words)
	for i := range p.members {
		p.members[i].Account = load.Account{ID: strconv.Itoa(i), Token: strconv.Itoa(i)}
		p.add(knownPost{i, "old"})
	}
	return p
}

func TestTheMixtureHasItsSharesAndSendsAnyAccountToAnyNode(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	seen, pairs := map[string]int{}, map[string]bool{}
	mux := http.NewServeMux()
	want := map[string]float64{
		"GET /v1/timelines/home": 60, "GET /v1/posts/{id}": 10, "GET /v1/notifications": 8, "GET /v1/users/{id}/posts": 8,
		"GET /v1/search": 2, "POST /v1/posts": 6, "PUT /v1/posts/{id}/like": 6,
	}
	for pattern := range want {
		mux.HandleFunc(pattern, func(w http.ResponseWriter, r *http.Request) {
			body, _ := io.ReadAll(r.Body)
			mu.Lock()
			defer mu.Unlock()
			seen[pattern]++
			seen["#"] += strings.Count(string(body), "#")
			seen["@"] += strings.Count(string(body), "@")
			pairs[fmt.Sprint(r.Context().Value(http.LocalAddrContextKey), r.Header["Authorization"], r.Header["Accept-Encoding"])] = true
			if r.Method == http.MethodPost {
				w.Header().Set("Content-Encoding", r.Header.Get("Accept-Encoding"))
				packed := gzip.NewWriter(w)
				io.WriteString(packed, `{"id":"new"}`)
				packed.Close()
			}
		})
	}
	var addrs []string
	for range 2 {
		server := httptest.NewServer(mux)
		defer server.Close()
		addrs = append(addrs, server.Listener.Addr().String())
	}
	const requests = 4000
	p := smallPopulation()
	if o, err := p.send(t.Context(), addrs, 2, time.Hour, requests, ordinary()); err != nil || o.Latency.Count != requests {
		t.Fatalf("%d requests: %v", o.Latency.Count, err)
	}
	want["#"], want["@"] = 6, 2
	for what, share := range want {
		if got, expected := float64(seen[what]), share*requests/100; math.Abs(got-expected) > 5*math.Sqrt(expected) {
			t.Errorf("%s: %v times, want about %v", what, got, expected)
		}
	}
	if len(pairs) != len(addrs)*len(p.members) {
		t.Errorf("accounts at nodes: %v", pairs)
	}
	if got := p.members[0].feed; got[len(got)-1].id != "new" {
		t.Errorf("recent posts: %v", got)
	}
}

func TestReadersChooseMostlyRecentPosts(t *testing.T) {
	t.Parallel()
	p := smallPopulation()
	for i := range 2 * feedLength {
		p.add(knownPost{1, strconv.Itoa(i)})
	}
	v, chosen := p.nextTurn(1)[0].as(0), make([]float64, 1000)
	for i := range chosen {
		chosen[i], _ = strconv.ParseFloat(v.post(), 64)
	}
	if depth := 2*feedLength - loadgen.Median(chosen); len(v.feed) != feedLength || depth < 10 || depth > meanDepth {
		t.Errorf("the median choice is post %g of %d", depth, len(v.feed))
	}
}

func TestTheWarmUpSendsEveryReaderToEveryNodeOnce(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	seen, total := map[string]bool{}, 0
	var c Cluster
	for i := range 3 {
		server := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
			mu.Lock()
			defer mu.Unlock()
			seen[fmt.Sprint(i, r.Header["Authorization"])] = true
			total++
		}))
		defer server.Close()
		c.Nodes = append(c.Nodes, Node{Index: i + 1, Addr: server.Listener.Addr().String()})
	}
	b := newBench(Config{Clusters: []Cluster{c}, Clients: 3, Say: func(string) {}})
	b.population = smallPopulation()
	const pairs, mixed = 3 * 4, 2 * 4 * 60 / 100
	for _, want := range []int{pairs + mixed, pairs + 2*mixed} {
		err := b.warm(t.Context(), b.target, ordinary()[:1])
		mu.Lock()
		if err != nil || len(seen) != pairs || total != want {
			t.Errorf("%d requests, want %d; readers at nodes: %v; %v", total, want, seen, err)
		}
		mu.Unlock()
	}
}

func TestEmptyListsAreNotBenchmarked(t *testing.T) {
	t.Parallel()
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { io.WriteString(w, `{"items":[{}]}`) }))
	defer server.Close()
	if err := smallPopulation().verify(server.Listener.Addr().String(), ordinary()); err == nil || !strings.Contains(err.Error(), "home has 1 items") {
		t.Errorf("got %v", err)
	}
}

func TestClustersAreComparedRoundByRound(t *testing.T) {
	t.Parallel()
	cluster := func(name string, cpu ...float64) *costSeries {
		c := &costSeries{series: &series{name: name}, cpu: cpu}
		for _, ms := range cpu {
			c.got = append(c.got, loadgen.Outcome{PerSecond: 1000 / ms})
		}
		return c
	}
	var r Report
	r.clusters([]*costSeries{cluster("a", 1, 4, 2), cluster("b", 2, 8, 16)}) // the machine's speed drifts
	if rate, cost := r.Lines[2], r.Lines[3]; r.Lines[1].Ratio != 0 || rate.Ratio != 0.5 || cost.Ratio != 2 || cost.Of != "a" || !strings.Contains(cost.Note, "2.00 to 8.00") {
		t.Errorf("%+v", r.Lines)
	}
}
