package gateway

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"grapevine/crdt/causal"
	"grapevine/node/apitypes"
	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/ring"
)

// read sends a read whose policy prefers the home node.
func (c *cluster) read(via p2p.NodeID, token, session string) *httptest.ResponseRecorder {
	r, w := httptest.NewRequest(http.MethodGet, "/own", nil), httptest.NewRecorder()
	r.Header = http.Header{"Authorization": {"Bearer " + token}, apitypes.HeaderSession: {session}}
	c.nodes[via].handler.ServeHTTP(w, r)
	return w
}

func TestOnlyANodeWithoutTheAccountsRowsHandsAReadToTheHomeNode(t *testing.T) {
	onCluster(t, nil, func(c *cluster) {
		via, home := c.others[0], c.owners[0]
		c.ask(home, "POST /?3") // not in the client's session
		var wrote store.Request
		wrote.Record(store.Receipt{Partition: 5, Dot: causal.Dot{Replica: 1, Seq: 9}, Copies: 2})
		c.messages()
		w := c.read(via, c.account, wrote.Token())
		if n := c.messages(); w.Body.String() != string(home)+" [5]" || w.Header().Get(apitypes.HeaderSession) != wrote.Token() || n != 2 {
			t.Errorf("%q with %v, in %d messages", w.Body, w.Header(), n)
		}
		for _, owner := range c.owners {
			c.expect(owner, "GET /own", owner, "[]")
		}
		c.expect(via, "GET /named", via, "[]")
		if n := c.messages(); n != 0 {
			t.Errorf("%d messages for reads that were not forwarded", n)
		}
	})
}

func TestANodeWhoseCacheHasRoomServesReadsItself(t *testing.T) {
	onCluster(t, nil, func(c *cluster) {
		c.roomy = true
		c.expect(c.others[0], "GET /own", c.others[0], "[]")
	})
}

func TestRepliesNameTheHomeNodeWithoutItsAddress(t *testing.T) {
	onCluster(t, nil, func(c *cluster) {
		home := c.owners[0]
		for via := range c.nodes {
			got := c.read(via, c.account, "").Header()
			named, asked := got.Values(apitypes.HeaderHome), got.Values(apitypes.HeaderNode)
			if len(named) != 1 || named[0] != home.Short() || len(asked) != 1 || asked[0] != via.Short() {
				t.Errorf("%s names %q, and itself %q", via, named, asked)
			}
			if got := c.read(via, "invalid", "").Header().Get(apitypes.HeaderHome); got != "" {
				t.Errorf("%s names %q for an invalid token", via, got)
			}
		}
	})
}

func TestNodeWithoutDataOrInAnotherZoneKeepsItsClients(t *testing.T) {
	onCluster(t, []string{"a", "b", "c", "d", "e"}, func(c *cluster) {
		view := c.ring.View()
		view.Set(ring.Member{Node: "edge", Replica: 9, State: ring.Active, Zone: c.ring.Zone(c.owners[0]), Epoch: 1})
		c.changing.Lock()
		c.ring = ring.New(view)
		c.changing.Unlock()
		c.start("edge")
		defer c.nodes["edge"].stop()
		for _, via := range []p2p.NodeID{"edge", c.others[0]} {
			if w := c.read(via, c.account, ""); w.Body.String() != string(via)+" []" || w.Header().Get(apitypes.HeaderHome) != "" {
				t.Errorf("through %s: %q with %v", via, w.Body, w.Header())
			}
		}
	})
}

func TestReadIsServedWhereItArrivedIfTheHomeNodeFails(t *testing.T) {
	there := func(c *cluster, serve func(*Exchange)) {
		c.serve = func(x *Exchange) {
			if x.inbound != nil {
				x.Header().Set("Retry-After", "1")
				serve(x)
			} else {
				fmt.Fprint(x, c.others[0], " []")
			}
		}
	}
	for name, fail := range map[string]func(c *cluster, home p2p.NodeID){
		"paused":   func(c *cluster, home p2p.NodeID) { c.net.Pause(home) },
		"cut off":  func(c *cluster, home p2p.NodeID) { c.net.Cut(c.others[0], home) },
		"draining": func(c *cluster, home p2p.NodeID) { c.nodes[home].draining.Store(true) },
		"full":     func(c *cluster, home p2p.NodeID) { c.nodes[home].admission.enter("another", false) },
		"slow":     func(c *cluster, _ p2p.NodeID) { there(c, func(*Exchange) { time.Sleep(time.Second) }) },
		"behind":   func(c *cluster, _ p2p.NodeID) { there(c, func(x *Exchange) { x.Fail(store.ErrBehind) }) },
		"limited":  func(c *cluster, _ p2p.NodeID) { there(c, func(x *Exchange) { x.Fail(NewError(RateLimited, "", "")) }) },
		"short":    func(c *cluster, _ p2p.NodeID) { there(c, func(x *Exchange) { x.store.NoteGap() }) },
	} {
		t.Run(name, func(t *testing.T) {
			onCluster(t, nil, func(c *cluster) {
				via, home := c.others[0], c.owners[0]
				defer c.net.Resume(home)
				fail(c, home)
				began := time.Now()
				w := c.read(via, c.account, "")
				if took := time.Since(began); w.Body.String() != string(via)+" []" || w.Header().Get("Retry-After") != "" || took > time.Second/4 {
					t.Errorf("%q with %v after %v", w.Body, w.Header(), took)
				}
			})
		})
	}
}

func TestHomeNodeThatDeclinedIsLeftAloneForAWhile(t *testing.T) {
	onCluster(t, nil, func(c *cluster) {
		via, home := c.others[0], c.owners[0]
		c.nodes[home].draining.Store(true)
		c.expect(via, "GET /own", via, "[]")
		c.nodes[home].draining.Store(false)
		c.expect(via, "GET /own", via, "[]")
		time.Sleep(time.Second)
		c.expect(via, "GET /own", home, "[]")
	})
}
