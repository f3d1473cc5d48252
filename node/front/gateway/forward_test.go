package gateway

import (
	"compress/gzip"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/crdt/causal"
	"grapevine/node/routing"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/services/social"
	"grapevine/store"
	"grapevine/store/ring"
)

// cluster is five gateways on a simulated network. Their front writes to the partition in a POST's
// query, and replies with the writes that a read would have to reflect.
type cluster struct {
	t     *testing.T
	net   *simnet.Network
	ring  *ring.Ring
	nodes map[p2p.NodeID]*member
	// The account's token is its id. Owners lists the owners of its partition, in the order in
	// which others[0] tries them.
	account        string
	owners, others []p2p.NodeID

	roomy bool  // the caches have room
	lag   error // of Cluster.CatchUp

	changing sync.Mutex // held to replace ring while nodes run
	writes   atomic.Uint64
	serve    func(*Exchange) // replaces the front's reply
}

type member struct {
	*Gateway
	c        *cluster
	id       p2p.NodeID
	handler  http.Handler
	draining atomic.Bool
	split    atomic.Bool
	stop     func()
}

func onCluster(t *testing.T, zones []string, test func(*cluster)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{
			t: t, net: simnet.New(simnet.Options{MinDelay: time.Millisecond, MaxDelay: time.Millisecond}),
			nodes: map[p2p.NodeID]*member{}, account: social.NewID(7, time.Now()),
		}
		defer c.net.Close()
		view, zones := ring.NewView(ring.Cluster{ID: "test", PartitionBits: 3, Copies: 3}), append(zones, make([]string, 5)...)
		for i := range 5 {
			view.Set(ring.Member{Node: p2p.NodeID(fmt.Sprint("n", i)), Replica: causal.Replica(i + 1), State: ring.Active, Weight: 100, Zone: zones[i], Epoch: 1})
		}
		c.ring = ring.New(view)
		for _, m := range view.Members() {
			c.start(m.Node)
			defer func() { c.nodes[m.Node].stop() }()
			if !c.ring.Owns(m.Node, c.ring.PartitionOf(7)) {
				c.others = append(c.others, m.Node)
			}
		}
		time.Sleep(2 * routing.SettleTime)
		c.owners, _, _ = c.nodes[c.others[0]].forwarder.Homes.Of(c.account)
		test(c)
	})
}

func (c *cluster) currentRing() *ring.Ring {
	c.changing.Lock()
	defer c.changing.Unlock()
	return c.ring
}

func (c *cluster) start(id p2p.NodeID) {
	net, m := c.net.Join(id, p2p.Addrs{HTTP: string(id) + ":7400"}), &member{c: c, id: id}
	homes := routing.NewHomes(routing.HomesConfig{
		Transport: net.Transport(), Members: net.Members(), Router: routing.New(routing.Config{Self: id, Alive: net.Members().Alive}),
		Ring: c.currentRing, Zone: c.ring.Zone(id),
	})
	accountOf := func(token string) string { return map[string]string{c.account: c.account}[token] }
	m.Gateway = newGateway(c.t, Config{MaxInFlight: 1, Cluster: &Cluster{
		Now: time.Now, AwaitResumed: func(context.Context) {},
		Transport: net.Transport(), Homes: homes, AccountOf: accountOf, Draining: m.draining.Load,
		MayBeSplit: m.split.Load,
		CacheFull:  func() bool { return !c.roomy },
		CatchUp:    func(context.Context, string) error { return c.lag },
	}})
	m.handler = m.Mount(m)
	closed := m.AcceptForwarded(m.handler)
	ctx, cancel := context.WithCancel(c.t.Context())
	var running sync.WaitGroup
	running.Go(func() { homes.Run(ctx) })
	m.stop = func() {
		cancel()
		running.Wait()
		_ = closed() // never fails
	}
	c.nodes[id] = m
}

func (c *cluster) crash(id p2p.NodeID) {
	c.net.Crash(id)
	c.nodes[id].stop()
}

func (*member) Policy(r *http.Request) Policy {
	p := Policy{Forward: true, Session: true, Compress: true, MaxBody: 100}
	switch r.URL.Path {
	case "/upload":
		p.MaxBody = 0
	case "/named", "/own":
		p.Forward, p.NameHome, p.PreferHome = false, true, r.URL.Path == "/own"
	}
	return p
}

func (*member) WriteError(x *Exchange, e *Error) { front{}.WriteError(x, e) }

func (m *member) Serve(x *Exchange) {
	request := store.RequestOf(x.Request.Context())
	if p, err := strconv.Atoi(x.Request.URL.RawQuery); err == nil {
		request.Record(store.Receipt{Partition: store.Partition(p), Dot: causal.Dot{Replica: 1, Seq: m.c.writes.Add(1)}, Copies: 2})
	}
	if x.Request.URL.Path == "/sign-up" {
		x.ActsFor(m.c.account)
	}
	if m.c.serve != nil {
		m.c.serve(x)
		return
	}
	var needed []store.Partition
	for p := range store.Partition(8) {
		if len(request.Needs(p)) > 0 {
			needed = append(needed, p)
		}
	}
	fmt.Fprint(x, m.id, " ", needed, map[store.Consistency]string{store.Everyone: " from all"}[request.Consistency])
}

// ask sends a request of the account, such as "POST /?3", and returns the body of the reply.
func (c *cluster) ask(via p2p.NodeID, line string) string {
	method, target, _ := strings.Cut(line, " ")
	r, w := httptest.NewRequest(method, target, nil), httptest.NewRecorder()
	if method == http.MethodPost {
		r = httptest.NewRequest(method, target, strings.NewReader("body"))
	}
	if r.URL.Path != "/sign-up" {
		r.Header.Set("Authorization", "Bearer "+c.account)
	}
	c.nodes[via].handler.ServeHTTP(w, r)
	return w.Body.String()
}

// expect checks which node serves a request, and how it reads.
func (c *cluster) expect(via p2p.NodeID, line string, by p2p.NodeID, reads string) {
	c.t.Helper()
	if got, want := c.ask(via, line), string(by)+" "+reads; got != want {
		c.t.Errorf("%s through %s: %q, want %q", line, via, got, want)
	}
}

func (c *cluster) messages() (n int) {
	for _, volume := range c.net.Traffic() {
		n += int(volume.Messages)
	}
	c.net.ResetTraffic()
	return n
}

func TestTheHomeNodeServesAnAccountAndRemembersItsWritesForAWhile(t *testing.T) {
	onCluster(t, nil, func(c *cluster) {
		home := c.owners[0]
		c.expect(c.others[0], "POST /?3", home, "[3]")
		for via := range c.nodes {
			c.expect(via, "GET /", home, "[3]")
		}
		c.messages()
		c.expect(c.others[1], "GET /", home, "[3]")
		c.expect(c.others[1], "POST /?4", home, "[3 4]")
		if n := c.messages(); n != 4 {
			t.Errorf("a read and a write took %d messages", n)
		}
		for range 3 { // writes to other partitions do not keep the earlier ones in the session
			time.Sleep(sessionTime - time.Second)
			c.ask(home, "POST /?5")
		}
		c.expect(c.owners[1], "GET /", home, "[5]")
		time.Sleep(2 * sessionTime)
		c.expect(c.owners[1], "GET /", home, "[]")
	})
}

func TestForwardedRequestAndReplyArriveIntact(t *testing.T) {
	onCluster(t, nil, func(c *cluster) {
		entry, home, padding := c.nodes[c.others[0]], c.nodes[c.owners[0]], strings.Repeat(".", 2000)
		entry.cfg.TrustedProxies = []netip.Prefix{netip.MustParsePrefix("192.0.2.0/24")}
		c.serve = func(x *Exchange) {
			r := x.Request
			r.Pattern = "GET /{name}"
			x.Header().Set("Content-Type", "application/json")
			x.Header()["Link"] = []string{"a", "b"}
			x.WriteHeader(http.StatusTeapot)
			fmt.Fprintf(x, "%s %s %v %s %s %q %s%s", x.Origin(), r.URL, r.TLS != nil, x.ClientAddress(), x.ID(), r.Header["Odd"], x.Body(), padding)
		}
		r, w := httptest.NewRequest("GET", "/a%2Fb?q=%FF", strings.NewReader("body")), httptest.NewRecorder()
		r.Host, r.TLS = "example.org", &tls.ConnectionState{}
		r.Header = http.Header{"Authorization": {"Bearer " + c.account}, "X-Forwarded-For": {"203.0.113.9"}, "X-Forwarded-Host": {"example.com"}, "Odd": {"\xff", ""}, "Accept-Encoding": {"gzip"}}
		entry.handler.ServeHTTP(w, r)
		plain, err := gzip.NewReader(w.Body)
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(plain)
		want := `https://example.com /a%2Fb?q=%FF true 203.0.113.9 ` + w.Header().Get("X-Request-Id") + ` ["\xff" ""] body` + padding
		if err != nil || string(got) != want || w.Code != http.StatusTeapot || len(w.Header()["Link"]) != 2 || len(w.Header()["Vary"]) != 1 {
			t.Errorf("%d %v %.100s, %v", w.Code, w.Header(), got, err)
		}
		if !entry.durations.DeleteLabelValues("/{name}", "GET", "4xx") || home.durations.DeleteLabelValues("/{name}", "GET", "4xx") ||
			!home.forwarder.counts.DeleteLabelValues("received") {
			t.Error("the request is not counted once, by its route, where it came in")
		}
	})
}

func TestUnforwardedRequestSharesSessionWithHomeNode(t *testing.T) {
	onCluster(t, nil, func(c *cluster) {
		c.expect(c.others[0], "POST /sign-up?1", c.others[0], "[1]")
		c.expect(c.others[1], "POST /upload?2", c.others[1], "[1 2]")
		c.expect(c.owners[1], "GET /", c.owners[0], "[1 2]")

		c.serve = func(x *Exchange) { _, _ = x.Write(make([]byte, p2p.MaxMessage+1)) } // a recorder never fails
		if got := c.ask(c.others[0], "GET /"); len(got) != p2p.MaxMessage+1 {
			t.Errorf("%d bytes of a reply that fits no message", len(got))
		}
	})
}

func TestAReplyThatFitsNoMessageIsAskedOfOneOwner(t *testing.T) {
	onCluster(t, nil, func(c *cluster) {
		var served atomic.Int32
		c.serve = func(x *Exchange) {
			served.Add(1)
			_, _ = x.Write(make([]byte, p2p.MaxMessage+1)) // a recorder never fails
		}
		if c.ask(c.others[0], "GET /"); served.Load() != 2 {
			t.Errorf("it was served %d times, want by the home node and where it arrived", served.Load())
		}
	})
}

func TestEachZoneHasAHomeNodeAndAllKnowTheSession(t *testing.T) {
	onCluster(t, []string{"a", "b", "c", "a", "b"}, func(c *cluster) {
		c.ask("n0", "POST /?3")
		for via := range c.nodes {
			near := slices.IndexFunc(c.owners, func(owner p2p.NodeID) bool { return c.ring.Zone(owner) == c.ring.Zone(via) })
			c.expect(via, "GET /", c.owners[near], "[3]")
		}
	})
}

func TestAWriteIsSharedWhileItWaitsForItsCopies(t *testing.T) {
	onCluster(t, []string{"a", "b", "c", "a", "b"}, func(c *cluster) {
		const roundTrip = 100 * time.Millisecond
		c.net.SetAll(simnet.Conditions{MinDelay: roundTrip / 2})
		for _, test := range []struct {
			writes           int
			copies, duration time.Duration
			messages         int
		}{
			{1, roundTrip, roundTrip, 4},
			{1, 0, roundTrip, 4}, // the reply waits for the session
			{20, roundTrip, 21 * roundTrip, 4 * (maxEarlyRounds + 1)},
		} {
			var last causal.Dot
			c.serve = func(x *Exchange) {
				for range test.writes {
					last = causal.Dot{Replica: 1, Seq: c.writes.Add(1)}
					receipt := store.Receipt{Partition: 3, Dot: last, Copies: 2}
					x.store.Committed(receipt)
					time.Sleep(test.copies)
					x.store.Record(receipt)
				}
			}
			c.messages()
			began := time.Now()
			c.ask(c.owners[0], "POST /")
			if took, n := time.Since(began).Round(time.Millisecond), c.messages(); took != test.duration || n != test.messages {
				t.Errorf("%+v: %s and %d messages", test, took, n)
			}
			for _, home := range c.owners {
				var session store.Request
				tokens := c.nodes[home].forwarder.sessions.of(c.account)
				resume(&session, tokens[:]...)
				if needs := session.Needs(3); len(needs) != 1 || needs[0].Last != last.Seq {
					t.Errorf("%+v: the session on %s needs %v", test, home, needs)
				}
			}
		}
	})
}

func TestAWriteIsForwardedToADistantZone(t *testing.T) {
	onCluster(t, []string{"a", "b", "c", "a", "b"}, func(c *cluster) {
		c.net.SetAll(simnet.Conditions{MinDelay: 200 * time.Millisecond})
		via := c.others[0]
		c.crash(c.owners[0]) // the only owner in its zone
		time.Sleep(2 * routing.SettleTime)
		c.expect(via, "POST /?1", c.owners[1], "[1]")
		c.expect(via, "POST /?2", c.owners[1], "[1 2]")
	})
}

func TestNextOwnerReplacesDecliningOrUnreachableHomeNode(t *testing.T) {
	onCluster(t, nil, func(c *cluster) {
		via, home, next := c.others[0], c.owners[0], c.owners[1]
		c.nodes[home].draining.Store(true)
		c.expect(via, "POST /?1", next, "[1]")
		c.nodes[home].draining.Store(false)
		c.expect(via, "POST /?2", home, "[1 2]")

		c.nodes[home].admission.enter("another", false)
		c.expect(via, "POST /?3", next, "[1 2 3]")
		c.nodes[home].admission.leave("another", 0, false, time.Now())

		c.net.Cut(via, home)
		c.expect(via, "POST /?4", next, "[1 2 3 4]")
		c.expect(c.others[1], "GET /", home, "[1 2 3 4]")

		c.net.Partition([]p2p.NodeID{via}, c.owners)
		c.expect(via, "POST /?5", via, "[5] from all")
	})
}

func TestAHomeNodeThatAloneBelievesInASplitLeavesRequestsToTheNextOwner(t *testing.T) {
	onCluster(t, nil, func(c *cluster) {
		via, home, next := c.others[0], c.owners[0], c.owners[1]
		c.nodes[home].split.Store(true)
		c.expect(via, "POST /?1", next, "[1]")
		c.nodes[via].split.Store(true)
		c.expect(via, "GET /", home, "[1]")
	})
}

func TestANewHomeNodeReadsFromAllOwnersAtFirst(t *testing.T) {
	onCluster(t, nil, func(c *cluster) {
		via, home, next := c.others[0], c.owners[0], c.owners[1]
		c.crash(c.owners[2])
		time.Sleep(2 * time.Second)
		c.expect(via, "POST /?1", home, "[1]")

		c.crash(home)
		c.expect(via, "POST /?2", next, "[2] from all") // before the failure is detected
		time.Sleep(2 * time.Second)
		c.expect(via, "GET /", next, "[2] from all")
		time.Sleep(routing.SettleTime)
		c.expect(via, "GET /", next, "[2]")

		c.start(home)
		synctest.Wait()
		c.expect(via, "GET /", home, "[] from all")
		time.Sleep(routing.SettleTime)
		c.expect(via, "GET /", home, "[]")
	})
}

func TestANewHomeNodeServesNothingUntilItHasCaughtUp(t *testing.T) {
	onCluster(t, nil, func(c *cluster) {
		via, next := c.others[0], c.owners[1]
		c.crash(c.owners[0])
		c.lag = store.ErrUnavailable
		time.Sleep(time.Minute)
		if reply := c.ask(via, "GET /"); strings.HasPrefix(reply, string(next)) {
			t.Errorf("it has served %q", reply)
		}
		c.lag = nil
		c.expect(via, "GET /", next, "[]")
	})
}

func TestStoppedHomeNodeDelaysRequestsOnlyBriefly(t *testing.T) {
	onCluster(t, nil, func(c *cluster) {
		c.net.Pause(c.owners[0])
		defer c.net.Resume(c.owners[0])
		began := time.Now()
		c.expect(c.owners[1], "GET /", c.owners[1], "[] from all")
		c.expect(c.others[0], "POST /?1", c.owners[1], "[1] from all")
		if took := time.Since(began); took > time.Second {
			t.Errorf("a read and a write took %v", took)
		}
	})
}

func TestAWriteWhoseReplyIsLostIsNotRunAgain(t *testing.T) {
	onCluster(t, nil, func(c *cluster) {
		via, home := c.others[0], c.owners[0]
		for name, lose := range map[string]func(){
			"a reset connection": func() { c.net.Reset(via, home) },
			"a stopped process":  func() { c.net.Pause(home) },
			"a panic":            func() { panic("late") },
		} {
			c.writes.Store(0)
			c.serve = func(x *Exchange) {
				x.WriteHeader(http.StatusOK)
				lose()
			}
			if got := c.ask(via, "POST /?1"); got != "uncertain()" || c.writes.Load() != 1 {
				t.Errorf("after %s: %q, and %d writes", name, got, c.writes.Load())
			}
			c.net.Resume(home)
			time.Sleep(2 * routing.SettleTime)
		}
	})
}

func TestSessionsAreBounded(t *testing.T) {
	t.Parallel()
	var s sessions
	for i := range 2*maxSessions + 1 {
		s.add(strconv.Itoa(i), "token")
	}
	if len(s.current)+len(s.previous) > 2*maxSessions || s.of("0") != [2]string{} || s.of(strconv.Itoa(maxSessions)) == [2]string{} {
		t.Errorf("%d and %d sessions", len(s.current), len(s.previous))
	}
}
