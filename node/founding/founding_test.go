package founding_test

import (
	"context"
	"log/slog"
	"net/netip"
	"os"
	"path/filepath"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/node/founding"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
)

// world has nodes that each start in a cluster of their own, whose ID is the node's.
type world struct {
	*testing.T
	net *simnet.Network
}

type node struct {
	*founding.Watch
	w    world
	dir  string
	seen founding.Node
	stop func()

	accounts, members atomic.Bool
	calledSince       atomic.Pointer[time.Time]
	stranger          atomic.Pointer[p2p.NodeID]
}

func inWorld(t *testing.T, test func(w world)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		w := world{t, simnet.New(simnet.Options{})}
		t.Cleanup(func() { w.net.Close() })
		test(w)
	})
}

// found starts a node on an empty directory.
func (w world) found(id p2p.NodeID) *node {
	n := w.prepare(id)
	n.start(true)
	return n
}

func (w world) prepare(id p2p.NodeID) *node {
	n := &node{w: w, dir: w.TempDir(), stop: func() {}}
	n.seen = founding.Node{
		Transport: w.net.Join(id, p2p.Addrs{}).Transport(), Log: slog.New(slog.DiscardHandler),
		Cluster: func() (string, bool) { return string(id), !n.members.Load() },
		Empty:   func(context.Context) bool { return !n.accounts.Load() },
		Strangers: func() []p2p.Member {
			if id := n.stranger.Load(); id != nil {
				return []p2p.Member{{ID: *id, Alive: true}}
			}
			return nil
		},
		Callers: func() ([]netip.Addr, time.Time) {
			if since := n.calledSince.Load(); since != nil {
				return []netip.Addr{netip.MustParseAddr("192.0.2.1")}, *since
			}
			return nil, time.Time{}
		},
	}
	w.Cleanup(func() { n.stop() })
	return n
}

// start starts or restarts the node.
func (n *node) start(isNew bool) {
	n.stop()
	var err error
	if n.Watch, err = founding.Open(n.dir, isNew); err != nil {
		n.w.Fatal(err)
	}
	n.Serve(n.seen)
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	running.Go(func() { n.Run(ctx, n.seen) })
	n.stop = func() { cancel(); running.Wait() }
	time.Sleep(time.Second)
}

func (n *node) call() { n.calledSince.Store(new(time.Now())) }

func (n *node) meet(other *node) {
	n.stranger.Store(new(other.seen.Transport.Self()))
	other.stranger.Store(new(n.seen.Transport.Self()))
}

// is checks what the node does after a few seconds.
func (n *node) is(want string) {
	n.w.Helper()
	time.Sleep(5 * time.Second)
	got := "ready"
	select {
	case <-n.Yielded():
		got = "joining"
	default:
		if doubt := n.Doubt(); doubt != nil {
			got = map[bool]string{true: "unready", false: "warning"}[doubt.Unready]
		}
	}
	if got != want {
		n.w.Errorf("node %s is %s, want %s", n.seen.Transport.Self(), got, want)
	}
}

func TestCallersStopOnlyAClusterThatWasNotInUseBeforeTheyCame(t *testing.T) {
	for name, c := range map[string]struct {
		accounts, members bool
		after             time.Duration
		want              string
	}{
		"it is new":                       {want: "unready"},
		"a stranger signed up at once":    {accounts: true, after: 5 * time.Second, want: "unready"},
		"it has been empty for hours":     {after: 3 * time.Hour, want: "unready"},
		"it has had accounts for a while": {accounts: true, after: time.Minute, want: "warning"},
		"it has had accounts for hours":   {accounts: true, after: 2 * time.Hour, want: "ready"},
		"it has a second member":          {members: true, want: "ready"},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w world) {
				n := w.found("a")
				n.accounts.Store(c.accounts)
				n.members.Store(c.members)
				time.Sleep(c.after)
				n.call()
				n.is(c.want)
			})
		})
	}
}

func TestADoubtOutlastsRestartsAndEndsWithTheCalls(t *testing.T) {
	inWorld(t, func(w world) {
		n := w.found("a")
		n.accounts.Store(true)
		n.call()
		time.Sleep(2 * time.Hour)
		n.calledSince.Store(nil)
		n.start(false)
		n.is("unready")
		n.call()
		time.Sleep(2 * time.Minute)
		n.is("unready")
		n.calledSince.Store(nil)
		n.is("ready")
		n.call()
		n.is("ready")
	})
}

func TestAConfirmationHoldsForGood(t *testing.T) {
	inWorld(t, func(w world) {
		earlier, n := w.found("b"), w.found("a")
		n.call()
		n.is("unready")
		if err := n.Confirm(); err != nil {
			w.Fatal(err)
		}
		n.meet(earlier)
		n.is("ready")
		n.start(false)
		n.is("ready")
	})
}

func TestADirectoryOfAnEarlierReleaseIsNeverDoubtedAndCountsAsEarlier(t *testing.T) {
	inWorld(t, func(w world) {
		n, upgraded := w.found("a"), w.prepare("b")
		upgraded.start(false)
		upgraded.call()
		n.meet(upgraded)
		upgraded.is("ready")
		n.is("joining")
	})
}

func TestOfTwoClustersWithOneSecretOnlyOneGivesWay(t *testing.T) {
	for name, c := range map[string]struct {
		earlierAccounts, laterAccounts, laterMembers bool
		earlier, later                               string
	}{
		"both are empty":              {earlier: "ready", later: "joining"},
		"the earlier has accounts":    {earlierAccounts: true, earlier: "ready", later: "joining"},
		"both have accounts":          {earlierAccounts: true, laterAccounts: true, earlier: "ready", later: "unready"},
		"the later has members":       {laterMembers: true, earlier: "joining", later: "ready"},
		"accounts meet later members": {earlierAccounts: true, laterMembers: true, earlier: "ready", later: "ready"},
	} {
		t.Run(name, func(t *testing.T) {
			inWorld(t, func(w world) {
				earlier, later := w.found("b"), w.found("a")
				earlier.accounts.Store(c.earlierAccounts)
				later.accounts.Store(c.laterAccounts)
				later.members.Store(c.laterMembers)
				earlier.meet(later)
				earlier.is(c.earlier)
				later.is(c.later)
			})
		})
	}
}

func TestAClusterIsSetAsideOnlyIfItIsStillEmpty(t *testing.T) {
	inWorld(t, func(w world) {
		earlier, n := w.found("b"), w.found("a")
		if err := os.Mkdir(filepath.Join(n.dir, "store"), 0o700); err != nil {
			w.Fatal(err)
		}
		n.meet(earlier)
		for _, c := range []struct {
			lastMomentSignUp bool
			store, joins     string
		}{{true, "store", ""}, {false, "abandoned-a/store", "b"}} {
			n.is("joining")
			n.accounts.Store(c.lastMomentSignUp)
			if err := n.Abandon(w.Context(), n.seen); err != nil {
				w.Fatal(err)
			}
			n.accounts.Store(false)
			n.start(false)
			if _, err := os.Stat(filepath.Join(n.dir, c.store)); err != nil || n.Joins() != c.joins {
				w.Errorf("%+v: it joins %q, %v", c, n.Joins(), err)
			}
		}
	})
}

func TestANodeThatWasRestartedWhileWaitingMayStillFoundACluster(t *testing.T) {
	inWorld(t, func(w world) {
		n := w.prepare("a")
		for _, isNew := range []bool{true, false} {
			if waiting, err := founding.Open(n.dir, isNew); err != nil || !waiting.NeverHadCluster() {
				w.Errorf("in a new directory (%v), it takes itself for a former member: %v", isNew, err)
			}
		}
		if n.start(false); n.NeverHadCluster() {
			w.Error("it has forgotten that it has a cluster")
		}
	})
}
