package relay_test

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/p2p"
	"grapevine/p2p/relay"
	"grapevine/p2p/simnet"
)

// cluster is nodes that answer "echo" with the sender and the request, and record the messages of "note".
type cluster struct {
	*simnet.Network
	nodes map[p2p.NodeID]*relay.Transport
	notes chan string
}

func simulate(t *testing.T, ids []p2p.NodeID, test func(*testing.T, *cluster)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{simnet.New(simnet.Options{MinDelay: time.Millisecond}), map[p2p.NodeID]*relay.Transport{}, make(chan string, 8)}
		defer c.Close()
		for _, id := range ids {
			net := c.Join(id, p2p.Addrs{})
			node := relay.New(relay.Config{
				Transport: net.Transport(), Members: net.Members(), Log: slog.New(slog.DiscardHandler),
				Wanted: func(id p2p.NodeID) bool { return id != "unwanted" }, Changed: func() {},
			})
			defer node.Close()
			node.Handle("echo", func(_ context.Context, from p2p.NodeID, request []byte) ([]byte, error) {
				return fmt.Appendf(nil, "%s: %s", from, request), nil
			})
			node.Handle("note", func(_ context.Context, from p2p.NodeID, message []byte) ([]byte, error) {
				c.notes <- fmt.Sprintf("%s: %s", from, message)
				return nil, nil
			})
			node.Handle("refuse", func(context.Context, p2p.NodeID, []byte) ([]byte, error) {
				return nil, &p2p.RemoteError{Code: "refused"}
			})
			node.Handle("crash", func(context.Context, p2p.NodeID, []byte) ([]byte, error) {
				c.Crash(id)
				return nil, nil
			})
			c.nodes[id] = node
		}
		test(t, c)
	})
}

// call calls b from a.
func (c *cluster) call(protocol string) (string, error) {
	ctx, cancel := context.WithTimeout(context.Background(), time.Second)
	defer cancel()
	reply, err := c.nodes["a"].Call(ctx, "b", protocol, []byte("hello"))
	return string(reply), err
}

// sever silently cuts node a off from b and the given others, and lets a detect it.
func (c *cluster) sever(t *testing.T, others ...p2p.NodeID) {
	t.Helper()
	for _, id := range append(others, "b") {
		c.Sever("a", id)
	}
	if _, err := c.call("echo"); err == nil {
		t.Fatal("the link works")
	}
	time.Sleep(time.Second)
}

func (c *cluster) expectRoute(t *testing.T, via p2p.NodeID) {
	t.Helper()
	if reply, err := c.call("echo"); reply != "a: hello" || err != nil || c.nodes["a"].Via("b") != via {
		t.Fatalf("%q, %v via %q, want via %q", reply, err, c.nodes["a"].Via("b"), via)
	}
}

func TestTrafficIsRelayedUntilLinkRecovers(t *testing.T) {
	simulate(t, []p2p.NodeID{"a", "b", "c", "d", "e"}, func(t *testing.T, c *cluster) {
		c.Sever("b", "e")
		c.sever(t, "c")
		c.expectRoute(t, "d")
		if err := c.nodes["a"].Send(t.Context(), "b", "note", []byte("hi")); err != nil || <-c.notes != "a: hi" {
			t.Errorf("the message did not arrive from a: %v", err)
		}
		c.Heal()
		time.Sleep(5 * time.Second)
		c.expectRoute(t, "")
		c.ResetTraffic()
		if time.Sleep(time.Minute); len(c.Traffic()) > 0 {
			t.Errorf("healthy links are probed: %v", c.Traffic())
		}
	})
}

func TestAFarPeerIsRelayedOnlyWhileItsLinkFails(t *testing.T) {
	simulate(t, []p2p.NodeID{"a", "b", "c"}, func(t *testing.T, c *cluster) {
		c.SetAll(simnet.Conditions{MinDelay: 200 * time.Millisecond, MaxDelay: 200 * time.Millisecond})
		a := c.nodes["a"]
		a.Watch("b")
		for range 50 {
			if time.Sleep(100 * time.Millisecond); a.Failing() > 0 {
				t.Fatal("a link that works counts as failed")
			}
		}
		c.sever(t)
		time.Sleep(time.Second)
		c.expectRoute(t, "c")
		c.Heal()
		time.Sleep(5 * time.Second)
		c.expectRoute(t, "")
	})
}

func TestAnotherRelayTakesOverFromOneThatCrashes(t *testing.T) {
	simulate(t, []p2p.NodeID{"a", "b", "c", "d"}, func(t *testing.T, c *cluster) {
		c.sever(t)
		first := c.nodes["a"].Via("b")
		c.Crash(first)
		time.Sleep(2 * time.Second)
		c.expectRoute(t, map[p2p.NodeID]p2p.NodeID{"c": "d", "d": "c"}[first])
	})
}

func TestRelayedCallReportsWhetherItMayHaveRun(t *testing.T) {
	simulate(t, []p2p.NodeID{"a", "b", "c"}, func(t *testing.T, c *cluster) {
		c.sever(t)
		var remote *p2p.RemoteError
		for protocol, code := range map[string]string{"refuse": "refused", "unknown": p2p.CodeUnsupported} {
			if _, err := c.call(protocol); !errors.As(err, &remote) || remote.Code != code {
				t.Errorf("%s: %v", protocol, err)
			}
		}
		if _, err := c.call("crash"); !errors.Is(err, p2p.ErrLost) {
			t.Errorf("a call during which the peer crashes: %v", err)
		}
		if _, err := c.call("echo"); !errors.Is(err, p2p.ErrUnreachable) || errors.Is(err, p2p.ErrLost) {
			t.Errorf("a call afterwards: %v", err)
		}
	})
}

func TestLivePeerWithoutRouteIsUnreachableUntilContact(t *testing.T) {
	simulate(t, []p2p.NodeID{"a", "b"}, func(t *testing.T, c *cluster) {
		a := c.nodes["a"]
		if c.sever(t); !a.Reachable("b") {
			t.Error("a peer that may only be slow is given up")
		}
		if time.Sleep(3 * time.Second); a.Reachable("b") || a.Failing() != 1 {
			t.Error("it is still waited for")
		}
		c.Heal()
		if _, err := c.nodes["b"].Call(t.Context(), "a", "echo", nil); err != nil || !a.Reachable("b") {
			t.Errorf("it has called, and is not reachable: %v", err)
		}
	})
}

func TestDeadPeerIsProbedOnlyIfWanted(t *testing.T) {
	simulate(t, []p2p.NodeID{"a", "b", "c", "unwanted"}, func(t *testing.T, c *cluster) {
		c.Partition([]p2p.NodeID{"a"}, []p2p.NodeID{"b", "unwanted"})
		time.Sleep(2 * time.Second)
		a := c.nodes["a"]
		a.Watch("b")
		a.Watch("unwanted")
		if time.Sleep(time.Second); !a.Reachable("b") || a.Reachable("unwanted") {
			t.Errorf("reachable: %v and %v", a.Reachable("b"), a.Reachable("unwanted"))
		}
	})
}

func TestMalformedEnvelopesAreRefused(t *testing.T) {
	simulate(t, []p2p.NodeID{"a", "b"}, func(t *testing.T, c *cluster) {
		for _, protocol := range []string{"relay/call/5", "relay/send/5", "relay/deliver/5"} {
			for _, envelope := range []string{"", "\x00\x04echo", "\x01a", "\x01a\x05echo", "\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01a"} {
				if _, err := c.nodes["a"].Call(t.Context(), "b", protocol, []byte(envelope)); err == nil {
					t.Errorf("%s accepts %q", protocol, envelope)
				}
			}
		}
	})
}
