package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"grapevine/node/client"
	"grapevine/node/ops/health"
)

// peer returns a client of an API that reports a member in this state, or is down while
// the state is nil.
func peer(t *testing.T, self string, state *atomic.Pointer[string]) *client.Client {
	t.Helper()
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		now := state.Load()
		if now == nil {
			panic(http.ErrAbortHandler)
		}
		var answer any = client.Health{Node: self, RingState: *now, Partitions: client.PartitionCounts{Owned: 3}}
		if r.URL.Path == "/v1/cluster/ring" {
			answer = client.Ring{Members: []client.RingMember{{ID: "node-a", State: *now}}}
		}
		// An error here makes the test fail.
		_ = json.NewEncoder(w).Encode(answer)
	}))
	t.Cleanup(s.Close)
	c := client.New(s.URL)
	t.Cleanup(c.Close)
	return c
}

func TestTLSMismatchAdvisesTheRightFix(t *testing.T) {
	t.Parallel()
	serve := http.NotFoundHandler()
	clear, encrypted := httptest.NewServer(serve), httptest.NewTLSServer(serve)
	t.Cleanup(clear.Close)
	t.Cleanup(encrypted.Close)
	for url, want := range map[string]string{
		encrypted.URL: "To do: pass the CA certificate with --ca FILE",
		strings.Replace(encrypted.URL, "https", "http", 1): "To do: use https://",
		strings.Replace(clear.URL, "http", "https", 1):     "To do: the node does not use TLS: use http://",
	} {
		var out bytes.Buffer
		if code := run([]string{"peers", "--node", url}, &out, &out); code != exitFailed || !strings.Contains(out.String(), want) {
			t.Errorf("%s: %d\n%s", url, code, out.String())
		}
	}
}

func state(s string) *atomic.Pointer[string] {
	p := new(atomic.Pointer[string])
	if s != "" {
		p.Store(&s)
	}
	return p
}

func TestLeavingNodeIsWatchedThroughPeersAfterItExits(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		own, others string
		gone        bool
		want        string // part of the output and the error
	}{
		"it copies":                       {own: "leaving", others: "leaving", want: "leaving: the other nodes are copying 3 partitions\n"},
		"it has handed over all its data": {own: "gone", others: "gone", want: "out of the ring: all partitions are handed over; waiting for the node to stop\n"},
		"it was told to stay":             {own: "active", others: "active", want: "stays: its departure was cancelled"},
		"it has left":                     {others: "gone", gone: true},
		"it ended before it had left":     {others: "leaving", want: "has stopped, but is still leaving in the ring"},
		"nobody answers":                  {want: "has stopped, and no other node is reachable from here"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			var said bytes.Buffer
			d := leaveWatcher{
				c: &console{err: &said}, node: "node-a",
				clients: []*client.Client{peer(t, "node-a", state(c.own)), peer(t, "node-b", state("")), peer(t, "node-c", state(c.others))},
			}
			gone, err := d.check(t.Context())
			text := said.String()
			var h *hinted
			if errors.As(err, &h) {
				text += h.Error()
			}
			if gone != c.gone || !strings.Contains(text, c.want) || (err != nil) != (c.own == "" && !c.gone || c.own == "active") {
				t.Errorf("gone %v, %q, %v", gone, text, err)
			}
		})
	}
}

func TestLeaveReportsTheNodeItWaitsFor(t *testing.T) {
	t.Parallel()
	h := client.Health{RingState: "leaving", Partitions: client.PartitionCounts{Owned: 183}, Problems: []client.HealthProblem{
		{What: "disk is full", Do: "free some"},
		{What: health.Down("node-b", "its copies are missing", health.BlocksLeave), Do: "start it; or `grapevine forget node-b --secret-file FILE`"},
	}}
	d := leaveWatcher{c: &console{}, names: health.NamesOf([]client.Member{{ID: "node-b", Name: "web-2", Gossip: "10.0.0.2:7402"}})}
	want := "leaving: the other nodes are copying 183 partitions\n" +
		"- node web-2 (10.0.0.2:7402) is down: its copies are missing, and a leaving node is waiting to hand data over to it\n" +
		"  To do: start it; or `grapevine forget web-2 --secret-file FILE`"
	if got := d.progress(h); got != want {
		t.Errorf("got %q", got)
	}
}

func TestWaitingForLeaveTimesOut(t *testing.T) {
	t.Parallel()
	d := leaveWatcher{c: &console{err: new(bytes.Buffer)}, node: "node-a", clients: []*client.Client{peer(t, "node-a", state("leaving"))}}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	var h *hinted
	if err := d.wait(ctx); !errors.As(err, &h) || !strings.Contains(err.Error(), "has not left yet") {
		t.Errorf("got %v", err)
	}
}

func TestLeaveWarnsOfOwnersThatAreDownAndOfFewerCopies(t *testing.T) {
	self := client.Member{Self: true, RingState: "active", Weight: 100, Alive: true}
	up, crashed := client.Member{RingState: "active", Weight: 100, Alive: true}, self
	crashed.Name, crashed.Self, crashed.Alive = "crashed", false, false
	forgotten, empty := client.Member{RingState: "gone", Weight: 100}, client.Member{RingState: "active"}
	for want, members := range map[string][]client.Member{
		"crashed":               {self, up, up, crashed, forgotten, empty},
		"2 copies instead of 3": {self, up, up, forgotten, empty},
		"the only copy":         {self, up},
	} {
		if got := leaveWarnings(members, 3); strings.Count(got, "Warning") != 1 || !strings.Contains(got, want) {
			t.Errorf("got %q, want one warning with %q", got, want)
		}
	}
}
