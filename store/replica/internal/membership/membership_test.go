package membership

import (
	"context"
	"errors"
	"log/slog"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/store"
	"grapevine/store/ring"
)

// fakeNode is a store without rows, whose responses are set by the test. It implements Node.
type fakeNode struct {
	*Manager
	id      p2p.NodeID
	members p2p.Members
	ring    atomic.Pointer[ring.Ring]
	changed chan struct{}

	lagging, peersLagging, holdsData, attachmentsLagging atomic.Bool
}

func (n *fakeNode) Ring() *ring.Ring                                  { return n.ring.Load() }
func (n *fakeNode) Replica() causal.Replica                           { return 1 }
func (n *fakeNode) Alive(id p2p.NodeID) bool                          { return id == n.id || n.members.Alive(id) }
func (n *fakeNode) CaughtUp() bool                                    { return !n.lagging.Load() }
func (n *fakeNode) PeerIsPrepared(p2p.NodeID, []store.Partition) bool { return !n.peersLagging.Load() }
func (n *fakeNode) FinishWrites() error                               { return nil }
func (n *fakeNode) HandedOver() bool                                  { return !n.holdsData.Load() }

func (n *fakeNode) InstallFirst(v *ring.View) error { return n.Install(v) }

func (n *fakeNode) Install(v *ring.View) error {
	n.ring.Store(ring.New(v))
	select {
	case n.changed <- struct{}{}:
	default:
	}
	return nil
}

type fakeAttachments struct{ lagging *atomic.Bool }

func (a fakeAttachments) Ready(*ring.Ring) bool          { return !a.lagging.Load() }
func (fakeAttachments) Stay()                            {}
func (fakeAttachments) HandedOver(*ring.Ring, bool) bool { return true }

// withPair runs a test on a founder and a node that is joining and has not caught up.
func withPair(t *testing.T, edge bool, test func(t *testing.T, net *simnet.Network, founder, other *fakeNode)) {
	synctest.Test(t, func(t *testing.T) {
		net := simnet.New(simnet.Options{})
		defer net.Close()
		var running sync.WaitGroup
		defer running.Wait()
		ctx, cancel := context.WithCancel(t.Context())
		defer cancel()
		start := func(id p2p.NodeID, edge bool) *fakeNode {
			host := net.Join(id, p2p.Addrs{})
			n := &fakeNode{id: id, members: host.Members(), changed: make(chan struct{}, 1)}
			n.lagging.Store(id != "founder")
			var err error
			n.Manager, err = Open(ctx, Config{
				Cluster: AnyCluster{},
				Self:    id, Node: n, Attachments: fakeAttachments{&n.attachmentsLagging}, Weight: 100, Edge: edge,
				Transport: host.Transport(), Broadcaster: host.Broadcaster(), Members: host.Members(),
				Malformed: func(_ p2p.NodeID, err error) error { return err }, Log: slog.New(slog.DiscardHandler),
			})
			if err != nil {
				t.Fatal(err)
			}
			host.Transport().Handle(Protocol, n.Handle)
			running.Go(func() {
				if n.LearnView() {
					n.Run(nil, n.changed)
				}
			})
			return n
		}
		founder, other := start("founder", false), start("other", edge)
		if err := founder.Found(ring.Cluster{ID: "test", PartitionBits: 2, Copies: 2}); err != nil {
			t.Fatal(err)
		}
		settle()
		test(t, net, founder, other)
	})
}

// settle lets enough virtual time pass for every Manager to take the steps that are due.
func settle() { time.Sleep(2 * idleRetry) }

// expect checks the state of a member in this node's view, once everything has settled.
func (n *fakeNode) expect(t *testing.T, id p2p.NodeID, want ring.State) ring.Member {
	t.Helper()
	settle()
	m, ok := n.View().Member(id)
	if !ok || m.State != want {
		t.Fatalf("%s sees %s as %v (listed: %v), want %v", n.id, id, m.State, ok, want)
	}
	return m
}

func (n *fakeNode) hasLeft() bool {
	select {
	case <-n.Left():
		return true
	default:
		return false
	}
}

func TestNodeBecomesActiveOnceRowsAndAttachmentsHaveCaughtUp(t *testing.T) {
	withPair(t, false, func(t *testing.T, _ *simnet.Network, founder, other *fakeNode) {
		founder.expect(t, other.id, ring.Joining)
		other.attachmentsLagging.Store(true)
		other.lagging.Store(false)
		founder.expect(t, other.id, ring.Joining)
		other.attachmentsLagging.Store(false)
		founder.expect(t, other.id, ring.Active)
	})
}

func TestEdgeNodeIsActiveWithoutJoining(t *testing.T) {
	withPair(t, true, func(t *testing.T, _ *simnet.Network, founder, edge *fakeNode) {
		if _, listed := founder.View().Member(edge.id); listed || !edge.Active() {
			t.Errorf("listed: %v, active: %v", listed, edge.Active())
		}
	})
}

func TestNodeLeavesOnlyAfterItsDataIsHandedOver(t *testing.T) {
	withPair(t, false, func(t *testing.T, _ *simnet.Network, founder, other *fakeNode) {
		if err := founder.Leave(); !errors.Is(err, ErrLastMember) {
			t.Errorf("the only active member leaves: %v", err)
		}
		other.lagging.Store(false)
		founder.expect(t, other.id, ring.Active)
		founder.peersLagging.Store(true)
		founder.holdsData.Store(true)
		if err := founder.Leave(); err != nil {
			t.Fatal(err)
		}
		other.expect(t, founder.id, ring.Leaving)
		founder.peersLagging.Store(false)
		if other.expect(t, founder.id, ring.Gone); founder.hasLeft() {
			t.Error("it has left with data that only it has")
		}
		founder.holdsData.Store(false)
		if settle(); !founder.hasLeft() {
			t.Error("it has not left")
		}
	})
}

func TestForgottenNodeRejoinsInANewEpoch(t *testing.T) {
	withPair(t, false, func(t *testing.T, net *simnet.Network, founder, other *fakeNode) {
		if alive, unknown := founder.Forget(other.id), founder.Forget("nobody"); !errors.Is(alive, ErrAlive) || !errors.Is(unknown, ErrUnknownMember) {
			t.Errorf("forgetting a live node: %v; an unknown one: %v", alive, unknown)
		}
		net.Partition([]p2p.NodeID{founder.id}, []p2p.NodeID{other.id})
		settle()
		if err := founder.Forget(other.id); err != nil {
			t.Fatal(err)
		}
		gone := founder.expect(t, other.id, ring.Gone)
		net.Heal()
		settle()
		if !other.Notice(founder.id, founder.Ring().Digest()) || !other.Diverged() {
			t.Error("the other view was not noticed")
		}
		if err := other.Exchange(t.Context(), founder.id); err != nil || other.Diverged() {
			t.Errorf("the views still diverge after an exchange: %v", err)
		}
		if back := founder.expect(t, other.id, ring.Joining); back.Epoch <= gone.Epoch {
			t.Errorf("epoch %d after %d", back.Epoch, gone.Epoch)
		}
	})
}

func TestADigestThatArrivedLateDoesNotCountOnceTheViewsAreFoundEqual(t *testing.T) {
	withPair(t, false, func(t *testing.T, _ *simnet.Network, founder, other *fakeNode) {
		other.Notice(founder.id, other.Ring().Digest()+1)
		if other.Notice(founder.id, other.Ring().Digest()) || other.Diverged() {
			t.Error("the views still count as different")
		}
	})
}

func TestDrainingNodeRedirectsOnlyWhileAllMembersAreReachable(t *testing.T) {
	withPair(t, false, func(t *testing.T, net *simnet.Network, founder, other *fakeNode) {
		before := founder.Redirects()
		founder.Drain()
		draining := founder.Redirects()
		net.Partition([]p2p.NodeID{founder.id}, []p2p.NodeID{other.id})
		settle()
		if alone := founder.Redirects(); before || !draining || alone {
			t.Errorf("redirects before: %v, draining: %v, alone: %v", before, draining, alone)
		}
	})
}
