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
	t     *testing.T
	net   *simnet.Network
	older sync.Map // the clusters of the nodes of the previous release, by node

	mu    sync.Mutex
	heard []string
}

type node struct {
	*cluster.Network // nil for the previous release
	transport        p2p.Transport
	news             p2p.Topic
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

type members = p2p.Members // the interface has a method with the same name

// releases adds to the members which of them run the previous release.
type releases struct {
	members
	w *world
}

func (r releases) Members() []p2p.Member {
	all := r.members.Members()
	for i, m := range all {
		_, all[i].Older = r.w.older.Load(m.ID)
	}
	return all
}

// network starts a Network, in a cluster unless that is "".
func (w *world) network(id p2p.NodeID, in string, seeds ...string) *cluster.Network {
	raw := w.net.Join(id, p2p.Addrs{Gossip: string(id)})
	n := cluster.New(cluster.Config{
		Transport: raw.Transport(), Broadcaster: raw.Broadcaster(), Members: releases{raw.Members(), w}, Log: slog.New(slog.DiscardHandler),
		Seeds: func() []string { return seeds },
		AskOlder: func(ctx context.Context, peer p2p.NodeID) (string, error) {
			reply, err := raw.Transport().Call(ctx, peer, "ring", nil)
			return string(reply), err
		},
	})
	w.t.Cleanup(func() { n.Close() })
	if in != "" {
		w.must(n.Bind(in))
	}
	return n
}

func (w *world) start(id p2p.NodeID, in string, seeds ...string) node {
	n := w.network(id, in, seeds...)
	return w.serve(n, n.Transport(), n.Broadcaster())
}

func (w *world) startOlder(id p2p.NodeID, in string) node {
	w.older.Store(id, in)
	raw := w.net.Join(id, p2p.Addrs{Gossip: string(id)})
	raw.Transport().Handle("ring", func(context.Context, p2p.NodeID, []byte) ([]byte, error) {
		in, _ := w.older.Load(id)
		return []byte(in.(string)), nil
	})
	return w.serve(nil, raw.Transport(), raw.Broadcaster())
}

func (w *world) serve(n *cluster.Network, t p2p.Transport, b p2p.Broadcaster) node {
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

func TestThePreviousReleaseWorksOnlyWithItsOwnCluster(t *testing.T) {
	simulate(t, func(w *world) {
		a, _, restored := w.start("a", "original"), w.start("b", "original"), w.startOlder("copy", "restored")
		w.reaches(restored, "[]", "a", "b")
		w.reaches(a, "[b]", "b", "copy")
		w.lists(a, "[a b]")

		w.net.Crash("copy")
		old := w.startOlder("old", "")
		if _, err := old.transport.Call(w.t.Context(), "a", "note", nil); err != nil {
			w.t.Errorf("a node that is about to join: %v", err)
		}
		w.older.Store(p2p.NodeID("old"), "original")
		w.reaches(old, "[a b]", "a", "b")
		w.reaches(a, "[b old]", "b", "old")

		old.news.Close() // it would hear the copy, as that release does
		w.reaches(w.startOlder("copy", "restored"), "[]", "a", "b")
	})
}

func TestANewNodeJoinsTheClusterOfMostSeeds(t *testing.T) {
	simulate(t, func(w *world) {
		w.start("copy", "restored")
		w.start("a", "original")
		w.startOlder("b", "original")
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
