package feeds_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/node"
	"grapevine/node/client"
	"grapevine/node/config"
	"grapevine/p2p"
	"grapevine/testnet/simcluster"
)

// app polls a list of the Mastodon API with min_id.
type app struct {
	token, path, newest string
	seen                []string
}

// poll reads until a page is empty, and reports whether no request was refused.
func (a *app) poll(s *simcluster.Simulation, node int) bool {
	for {
		var page []struct{ ID string }
		r, reply := httptest.NewRequest("GET", a.path+"?limit=40&min_id="+a.newest, nil), httptest.NewRecorder()
		if a.token != "" {
			r.Header.Set("Authorization", "Bearer "+a.token)
		}
		s.Nodes[node].Handler().ServeHTTP(reply, r)
		if reply.Code == http.StatusServiceUnavailable {
			return false
		}
		s.Equal("200", reply.Code)
		s.Succeeds(json.Unmarshal(reply.Body.Bytes(), &page))
		if len(page) == 0 {
			return true
		}
		for _, item := range page {
			a.seen = append(a.seen, item.ID)
		}
		a.newest = page[0].ID
	}
}

// twoSides is a cluster of five nodes. The reader has an owner among the first three, and the author among the others.
type twoSides struct {
	*simcluster.Simulation
	reader, author *simcluster.Account
	apps           []*app
}

func newTwoSides(s *simcluster.Simulation) *twoSides {
	w := &twoSides{Simulation: s}
	w.reader = signUpWhere(s, "ada", func(owns func(int) bool) bool { return owns(0) && owns(1) })
	w.author = signUpWhere(s, "bob", func(owns func(int) bool) bool { return owns(3) && owns(4) })
	s.Expect(http.StatusOK, 0, w.reader, "POST", "/api/v1/accounts/"+w.author.ID+"/follow", nil, nil)
	first := s.Post(0, w.reader, "first")
	s.Settle()
	w.apps = []*app{ // a visitor's requests are not forwarded to a home node
		{token: w.reader.Session.Token, path: "/api/v1/timelines/home", newest: first},
		{path: "/api/v1/timelines/tag/news", newest: first},
		{path: "/api/v1/timelines/public", newest: first},
	}
	return w
}

func (w *twoSides) split() {
	n := w.Nodes
	w.Net.Partition([]p2p.NodeID{n[0].Name, n[1].Name, n[2].Name}, []p2p.NodeID{n[3].Name, n[4].Name})
	w.Settle()
}

// hide posts on the smaller side, and then on the larger one.
func (w *twoSides) hide(posts int) (hidden []string) {
	for i := range posts {
		hidden = append(hidden, w.Post(4, w.author, fmt.Sprint("#news ", i, strings.Repeat(" long", 90))))
		time.Sleep(time.Second)
	}
	w.Post(0, w.reader, "#news later")
	w.Settle()
	return hidden
}

// awaitLists polls until all lists are served, checks that they have shown some posts, and returns how long that took.
func (w *twoSides) awaitLists(node int, limit time.Duration, posts []string) time.Duration {
	w.T.Helper()
	began := time.Now()
	for isServed := false; !isServed; time.Sleep(200 * time.Millisecond) {
		if time.Since(began) > limit {
			w.T.Fatalf("the lists are not served after %s", limit)
		}
		isServed = true
		for _, a := range w.apps {
			isServed = a.poll(w.Simulation, node) && isServed
		}
	}
	for _, a := range w.apps {
		missed := slices.DeleteFunc(slices.Clone(posts), func(id string) bool { return slices.Contains(a.seen, id) })
		if len(missed) > 0 {
			w.T.Errorf("%s has passed %d of %d posts", a.path, len(missed), len(posts))
		}
	}
	return time.Since(began)
}

func withTwoSides(t *testing.T, test func(*twoSides)) {
	t.Parallel()
	simcluster.Simulate(t, 5, simcluster.LAN, func(s *simcluster.Simulation) { test(newTwoSides(s)) })
}

func TestNoCursorPassesABacklogThatArrivesSlowlyAfterASplit(t *testing.T) {
	withTwoSides(t, func(w *twoSides) {
		w.split()
		hidden := w.hide(250)
		for _, n := range w.Nodes[3:] {
			w.Net.SetUplink(n.Name, 8<<10)
		}
		w.Net.Heal()
		if took := w.awaitLists(0, 10*time.Minute, hidden); took < 15*time.Second {
			t.Errorf("the backlog has taken only %s", took)
		}
	})
}

func TestANodeThatRestartsDuringASplitLearnsWhenThatBegan(t *testing.T) {
	withTwoSides(t, func(w *twoSides) {
		w.split()
		hidden := w.hide(1)
		w.Crash(0)
		w.Start(0)
		w.Settle()
		for _, a := range w.apps {
			a.poll(w.Simulation, 0)
		}
		w.Net.Heal()
		w.awaitLists(0, 10*time.Second, hidden)
	})
}

func TestASplitOutlastsARestartOfAllNodesUntilItHasHealed(t *testing.T) {
	withTwoSides(t, func(w *twoSides) {
		restartAll := func() {
			for i := range w.Nodes {
				w.Crash(i)
			}
			for i := range w.Nodes {
				w.Start(i)
			}
		}
		w.split()
		hidden := w.hide(1)
		time.Sleep(time.Minute)
		restartAll()
		w.Settle()
		for _, a := range w.apps {
			a.poll(w.Simulation, 0)
		}
		w.Net.Heal()
		w.awaitLists(0, 10*time.Second, hidden)
		w.Settle()
		restartAll()
		for i, n := range w.Nodes {
			if since, _ := n.Store().Watermarks().Split(); !since.IsZero() && time.Since(since) > time.Minute {
				w.T.Errorf("node %d starts with the split of %s", i, since)
			}
		}
	})
}

func TestListsAreServedSoonAfterASplitUnderSteadyLoad(t *testing.T) {
	withTwoSides(t, func(w *twoSides) {
		var writers []*simcluster.Account
		for i := range 5 {
			writers = append(writers, w.SignUp(i, fmt.Sprint("writer", i)))
		}
		w.split()
		hidden := w.hide(3)
		w.Net.Heal()
		stop, stopped, made := make(chan struct{}), make(chan struct{}), new(atomic.Int64)
		go func() {
			defer close(stopped)
			for i := 0; ; i++ {
				select {
				case <-stop:
					return
				case <-time.After(20 * time.Millisecond):
					post := map[string]string{"text": "#other @writer0"}
					if w.Do(i%5, writers[i%5], "POST", "/v1/posts", post, nil) == http.StatusCreated {
						made.Add(1)
					}
				}
			}
		}()
		defer func() { close(stop); <-stopped }()
		w.apps = w.apps[:2] // the public timeline has no end
		if w.awaitLists(0, 10*time.Second, hidden); made.Load() < 10 {
			w.T.Errorf("the load has made only %d posts", made.Load())
		}
	})
}

func TestListsAreServedOnceOneOfTwoUnreachableNodesReturns(t *testing.T) {
	withTwoSides(t, func(w *twoSides) {
		w.split()
		hidden := w.hide(3)
		w.Crash(3)
		w.Net.Heal()
		w.awaitLists(0, 15*time.Second, hidden)
	})
}

func TestListsAreServedOnceTheOtherSideIsForgotten(t *testing.T) {
	withTwoSides(t, func(w *twoSides) {
		w.split()
		w.hide(1)
		for _, n := range []string{"node-d", "node-e"} {
			w.Succeeds(w.Operator().Forget(w.T.Context(), n, client.RemovalOptions{}))
		}
		w.awaitLists(0, 15*time.Second, nil)
	})
}

// withoutDerived is the transport of a node of 0.7.0, which does not say how far its fan-out is.
type withoutDerived struct{ p2p.Transport }

func (t withoutDerived) Handle(protocol string, h p2p.Handler) {
	if !strings.Contains(protocol, "replica/derived") {
		t.Transport.Handle(protocol, h)
	}
}

func TestListsAreServedAfterASplitFromNodesOfThePreviousRelease(t *testing.T) {
	withTwoSides(t, func(w *twoSides) {
		w.Configure = func(_ *config.Config, deps *node.Deps) { deps.Transport = withoutDerived{deps.Transport} }
		for i := 2; i < 5; i++ {
			w.Crash(i)
			w.Start(i)
			w.Settle()
		}
		w.split()
		hidden := w.hide(3)
		w.Net.Heal()
		w.awaitLists(0, 10*time.Second, hidden)
	})
}

func TestARestartedNodeServesListsAtOnce(t *testing.T) {
	withTwoSides(t, func(w *twoSides) {
		w.Crash(2)
		w.Settle()
		post := w.Post(4, w.author, "#news")
		time.Sleep(time.Second)
		w.Start(2)
		for _, a := range w.apps {
			if !a.poll(w.Simulation, 2) {
				t.Errorf("%s is refused", a.path)
			}
		}
		w.awaitLists(2, 5*time.Second, []string{post})
	})
}

func TestAStreamThatResumesOnANodeWhichHasNotSeenTheSplitReportsAGap(t *testing.T) {
	withTwoSides(t, func(w *twoSides) {
		l := w.Listen(0, w.reader, "home", "")
		defer l.Stop()
		w.Settle()
		w.split()
		w.hide(1)
		for range 205 {
			time.Sleep(10 * time.Millisecond)
			w.Post(0, w.reader, "newer")
		}
		w.Settle()
		during := l.Last()
		w.Net.Heal()
		w.Settle()
		w.Post(0, w.reader, "afterwards")
		w.Settle()
		afterwards := l.Last()
		w.Crash(2)
		w.Start(2)
		w.Settle()
		hasGap := func(after string) bool {
			resumed := w.Listen(2, w.reader, "home", after)
			defer resumed.Stop()
			w.Settle()
			return strings.Contains(resumed.Body(), "event: gap")
		}
		w.Equal("true false", hasGap(during), hasGap(afterwards))
	})
}
