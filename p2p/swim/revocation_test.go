package swim

import (
	"slices"
	"sync"
	"testing"
	"time"

	"grapevine/p2p"
)

// revocations is a cluster of five nodes, each with its own list of revoked nodes.
type revocations struct {
	*world
	nodes []*Swim
	lists sync.Map // has the key {a, b} if a has revoked b
}

func withRevocations(t *testing.T, test func(*testing.T, *revocations)) {
	simulate(t, lanRoundTrip, func(t *testing.T, w *world) {
		r := &revocations{world: w}
		for range 5 {
			r.nodes = append(r.nodes, r.add(joining(r.nodes...)))
		}
		eventually(t, "all see all", func() bool { return allAlive(r.nodes) })
		test(t, r)
	})
}

func (r *revocations) add(change func(*Config)) *Swim {
	has := func(a, b p2p.NodeID) bool {
		_, found := r.lists.Load([2]p2p.NodeID{a, b})
		return found
	}
	return r.start('a', func(c *Config) {
		change(c)
		c.Revoked = func(id p2p.NodeID) bool { return has(c.Self, id) }
		c.Connected = func(id p2p.NodeID) bool { return !has(c.Self, id) && !has(id, c.Self) }
	})
}

func (r *revocations) revoke(node *Swim, at ...*Swim) {
	for _, s := range at {
		r.lists.Store([2]p2p.NodeID{s.cfg.Self, node.cfg.Self}, true)
		s.DropRevoked()
	}
}

func (r *revocations) plug(s *Swim) { r.change(func() { r.hosts[s.GossipAddr()].off = false }) }

// expect checks which nodes believe that they are revoked, after some time.
func (r *revocations) expect(after time.Duration, want ...int) {
	r.t.Helper()
	time.Sleep(after)
	var got []int
	for i, s := range r.nodes {
		select {
		case <-s.Revoked():
			got = append(got, i)
		default:
		}
	}
	if !slices.Equal(got, want) {
		r.t.Errorf("the nodes %v believe that they are revoked, want %v", got, want)
	}
}

func rotate(nodes []*Swim) {
	for _, s := range nodes {
		s.SetSecrets([][32]byte{{3}}, [32]byte{2}, secret)
	}
}

func TestARunningNodeLearnsAtOnceThatItIsRevoked(t *testing.T) {
	withRevocations(t, func(_ *testing.T, r *revocations) {
		r.revoke(r.nodes[0], r.nodes[1:]...)
		r.expect(20*lanRoundTrip, 0)
	})
}

func TestNodesThatWereCutOffLearnOnlyThatTheyAreRevokedAfterARotation(t *testing.T) {
	withRevocations(t, func(t *testing.T, r *revocations) {
		for _, s := range r.nodes[:2] {
			r.unplug(s)
			r.revoke(s, r.nodes[2:]...)
		}
		rotate(r.nodes[2:])
		r.expect(settleTime)
		r.plug(r.nodes[0])
		r.plug(r.nodes[1])
		r.expect(3*askInterval, 0, 1)
		if _, err := r.nodes[0].memberlist().Join([]string{r.nodes[2].GossipAddr()}); err == nil {
			t.Error("a retired secret gets the list of members")
		}
	})
}

func TestANodeThatWasDownLearnsThatItIsRevokedBeforeItActs(t *testing.T) {
	withRevocations(t, func(t *testing.T, r *revocations) {
		_ = r.nodes[0].Close()
		r.revoke(r.nodes[0], r.nodes[1:]...)
		rotate(r.nodes[1:])
		r.unplug(r.nodes[1])
		r.nodes[0] = r.add(copyOf(r.nodes[0], r.nodes[1:]...))
		if err := r.nodes[0].Meet(t.Context()); err != nil {
			t.Fatal(err)
		}
		r.expect(0, 0)
	})
}

func TestARevokedNodeIsNotBelievedEvenByANodeThatMissedItsRevocation(t *testing.T) {
	withRevocations(t, func(_ *testing.T, r *revocations) {
		r.revoke(r.nodes[0], r.nodes[2:]...)
		r.revoke(r.nodes[1], r.nodes[0])
		r.revoke(r.nodes[2], r.nodes[0])
		r.expect(settleTime, 0)
	})
}
