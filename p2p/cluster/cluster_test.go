package cluster_test

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/p2p"
	"grapevine/p2p/cluster"
	"grapevine/p2p/p2ptest"
	"grapevine/p2p/simnet"
)

// world has nodes that share a network, as those with one secret do. Each serves "note" and is in the topic "news".
type world struct {
	t   *testing.T
	net *simnet.Network

	mu    sync.Mutex
	heard []string
}

type node struct {
	*cluster.Network
	transport p2p.Transport
	news      p2p.Topic
}

func simulate(t *testing.T, test func(*world)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) { test(newWorld(t)) })
}

func newWorld(t *testing.T) *world {
	w := &world{t: t, net: simnet.New(simnet.Options{MinDelay: time.Millisecond})}
	t.Cleanup(w.net.Close)
	return w
}

// network starts a Network, in a cluster unless that is "".
func (w *world) network(id p2p.NodeID, in string, seeds ...string) *cluster.Network {
	raw := w.net.Join(id, p2p.Addrs{Gossip: string(id)})
	n := cluster.New(cluster.Config{
		Transport: raw.Transport(), Broadcaster: raw.Broadcaster(), Members: raw.Members(), Log: slog.New(slog.DiscardHandler),
		Seeds: func() []string { return seeds },
	})
	w.t.Cleanup(func() { n.Close() })
	if in != "" {
		w.must(n.Bind(in))
	}
	return n
}

func (w *world) start(id p2p.NodeID, in string, seeds ...string) node {
	n := w.network(id, in, seeds...)
	t, b := n.Transport(), n.Broadcaster()
	hear := func(p2p.NodeID, []byte) {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.heard = append(w.heard, string(t.Self()))
	}
	t.Handle("note", func(_ context.Context, from p2p.NodeID, message []byte) ([]byte, error) {
		hear(from, message)
		return nil, nil
	})
	news, err := b.Join("news", hear)
	w.must(err)
	return node{n, t, news}
}

func (w *world) must(err error) {
	w.t.Helper()
	if err != nil {
		w.t.Fatal(err)
	}
}

// reaches checks which nodes get a node's calls, messages and gossip.
func (w *world) reaches(from node, want string, among ...p2p.NodeID) {
	w.t.Helper()
	ctx := w.t.Context()
	for what, send := range map[string]func(to p2p.NodeID){
		"calls":    func(to p2p.NodeID) { from.transport.Call(ctx, to, "note", nil) },
		"messages": func(to p2p.NodeID) { from.transport.Send(ctx, to, "note", nil) },
		"gossip":   func(p2p.NodeID) { from.news.Publish(ctx, nil) },
	} {
		time.Sleep(5 * time.Second)
		for _, to := range among {
			send(to)
		}
		time.Sleep(time.Second)
		w.mu.Lock()
		slices.Sort(w.heard)
		if got := fmt.Sprint(slices.Compact(w.heard)); got != want {
			w.t.Errorf("the %s of %s reach %s, want %s", what, from.transport.Self(), got, want)
		}
		w.heard = nil
		w.mu.Unlock()
	}
}

func (w *world) lists(n node, want string) {
	w.t.Helper()
	var ids []p2p.NodeID
	for _, m := range n.Members().Members() {
		ids = append(ids, m.ID)
	}
	if fmt.Sprint(ids) != want {
		w.t.Errorf("%s lists %v, want %s", n.transport.Self(), ids, want)
	}
}

func connect[T any](part func(*cluster.Network) T) func(*testing.T, int) []T {
	return func(t *testing.T, n int) (all []T) {
		w := newWorld(t)
		for i := range n {
			all = append(all, part(w.network(p2p.NodeID(fmt.Sprint("node-", i)), "original")))
		}
		return all
	}
}

func TestContracts(t *testing.T) {
	t.Parallel()
	p2ptest.TestTransport(t, connect((*cluster.Network).Transport))
	p2ptest.TestBroadcaster(t, connect((*cluster.Network).Broadcaster))
}

func TestNothingPassesBetweenClusters(t *testing.T) {
	simulate(t, func(w *world) {
		a, _, restored, fresh := w.start("a", "original"), w.start("b", "original"), w.start("copy", "restored"), w.start("new", "")
		w.reaches(a, "[b]", "b", "copy", "new")
		w.reaches(restored, "[]", "a", "b", "new")
		w.reaches(fresh, "[]", "a", "b", "copy")
		w.lists(a, "[a b new]")
		w.lists(restored, "[copy new]")
		if a.Members().Alive("copy") || a.Bind("restored") == nil {
			w.t.Error("the copy counts as alive, or a node can change its cluster")
		}

		updates, stop := a.Members().Updates()
		defer stop()
		w.must(fresh.Bind("restored"))
		<-updates
		w.reaches(fresh, "[copy]", "a", "b", "copy")
		w.lists(a, "[a b]")
	})
}

func TestANodeIsAMemberAgainOnceItHasJoinedWithAnEmptyDisk(t *testing.T) {
	simulate(t, func(w *world) {
		a, _ := w.start("a", "original"), w.start("b", "restored")
		w.reaches(a, "[]", "b")
		w.net.Crash("b")
		w.must(w.start("b", "").Find(w.t.Context()))
		w.reaches(a, "[b]", "b")
		w.lists(a, "[a b]")
	})
}

func TestANewNodeJoinsTheClusterOfMostSeeds(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("copy", "restored")
		w.start("a", "original")
		w.start("b", "original")
		for i, c := range []struct {
			seeds []string
			want  string
		}{
			{[]string{"a"}, "original"}, {[]string{"b"}, "original"}, {[]string{"copy"}, "restored"},
			{[]string{"a", "b", "copy"}, "original"}, {[]string{"a", "copy"}, ""}, {nil, ""},
		} {
			n := w.start(p2p.NodeID(fmt.Sprint("new-", i)), "", c.seeds...)
			if err := n.Find(w.t.Context()); n.ID() != c.want || (err != nil) != (c.want == "") {
				w.t.Errorf("with the seeds %v it joins %q: %v", c.seeds, n.ID(), err)
			}
		}
	})
}

func TestANewNodeWaitsForItsSeedBeforeItJoinsTheOnlyOtherCluster(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("copy", "restored")
		n := w.start("new", "", "slow")
		if err := n.Find(w.t.Context()); err == nil {
			w.t.Fatalf("it has joined %s at once", n.ID())
		}
		time.Sleep(10 * time.Second)
		w.must(n.Find(w.t.Context()))
	})
}
