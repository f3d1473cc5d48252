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
	"grapevine/testnet/internal/load"
)

func smallPopulation() *population {
	p := &population{}
	for i := range 4 {
		id := strconv.Itoa(i)
		p.members = append(p.members, member{Account: load.Account{ID: id, Token: id}, name: "u" + id, follows: []int{(i + 1) % 4}, posts: []string{"old"}})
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
	if got := p.members[0].posts; len(got) != recent || got[0] != "new" {
		t.Errorf("recent posts: %v", got)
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
