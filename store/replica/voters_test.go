package replica_test

import (
	"context"
	"errors"
	"fmt"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/store"
)

// voting is a cluster of five with one row, which only strong requests touch.
type voting struct {
	*cluster
	row            store.Key
	owners, others []p2p.NodeID // of its partition at first
}

func withVoting(t *testing.T, test func(voting)) {
	t.Parallel()
	simulate(t, 5, lan, func(c *cluster) {
		v := voting{cluster: c}
		v.row, v.owners, v.others = c.away()
		v.puts(v.owners[0], "first")
		c.settle()
		test(v)
	})
}

func (v voting) strong() context.Context {
	return store.WithRequest(v.t.Context(), &store.Request{Consistency: store.Strong})
}

func (v voting) put(on p2p.NodeID, value string) error {
	w := put(v.row, value)
	w.Independent = false
	_, err := v.on(on).Write(v.strong(), w)
	return err
}

func (v voting) puts(on p2p.NodeID, value string) {
	v.t.Helper()
	v.eventually("a strong write", func() error { return v.put(on, value) })
}

// reads fails unless the first answer that a node gives is the value.
func (v voting) reads(on p2p.NodeID, want string) {
	v.t.Helper()
	v.eventually("a strong read", func() error {
		rows, err := v.on(on).GetMany(v.strong(), []store.Key{v.row})
		if err != nil {
			return err
		}
		if birth, _ := rows[0].Last(); string(birth.Value) != want {
			v.t.Fatalf("%s reads %q, want %q", on, birth.Value, want)
		}
		return nil
	})
}

// refuse checks that nodes neither read nor write, once they have had time to.
func (v voting) refuse(nodes ...p2p.NodeID) {
	v.t.Helper()
	time.Sleep(20 * time.Second)
	for _, on := range nodes {
		_, read := v.on(on).GetMany(v.strong(), []store.Key{v.row})
		if written := v.put(on, "refused"); !errors.Is(read, store.ErrUnavailable) || written == nil {
			v.t.Fatalf("%s: a read gives %v and a write %v; both must fail", on, read, written)
		}
	}
}

// replaces has a node replace others, and waits until that is completed.
func (v voting) replaces(by p2p.NodeID, nodes ...p2p.NodeID) {
	v.t.Helper()
	for _, node := range nodes {
		v.eventually("the replacement begins", func() error { return v.on(by).Replace(node) })
	}
	for _, node := range nodes {
		v.awaitWeight(by, node, 0)
	}
}

func (v voting) awaitWeight(on, of p2p.NodeID, want uint32) {
	v.t.Helper()
	v.eventually("the change is completed", func() error {
		if m, _ := v.on(on).RingView().Member(of); m.Weight != want || m.Pending() {
			return fmt.Errorf("%s has %+v", on, m)
		}
		return nil
	})
}

func TestNewOwnersAreNoMajorityWhileTheOldOneMayGoOn(t *testing.T) {
	withVoting(t, func(v voting) {
		old, rest := v.owners[:2], append(v.others, v.owners[2])
		v.net.Partition(old, rest)
		v.puts(old[0], "second")
		v.replaces(rest[0], old...)
		v.refuse(rest...)
		for _, node := range rest {
			v.crash(node)
			v.start(node)
		}
		v.refuse(rest...)
		v.puts(old[1], "third")
		v.net.Heal()
		for _, node := range rest {
			v.reads(node, "third")
		}
	})
}

func TestNewOwnersVoteOnceOneOfTheOldMajorityIsForgotten(t *testing.T) {
	withVoting(t, func(v voting) {
		v.crash(v.owners[0])
		v.crash(v.owners[1])
		v.replaces(v.others[0], v.owners[:2]...)
		v.refuse(v.others[0])
		if err := v.on(v.others[0]).Forget(v.owners[0]); err != nil {
			v.t.Fatal(err)
		}
		v.reads(v.others[0], "first")
		v.puts(v.others[1], "second")
	})
}

func TestNewOwnersVoteAfterAMajorityHasSeenTheChange(t *testing.T) {
	withVoting(t, func(v voting) {
		v.crash(v.owners[0])
		v.crash(v.others[0])
		v.replaces(v.others[1], v.owners[0], v.others[0])
		v.puts(v.owners[1], "second")
		time.Sleep(5 * time.Second)
		v.crash(v.owners[1])
		v.reads(v.others[1], "second")
	})
}

func TestAReplacedNodeThatReturnsToOneOwnerIsNoMajorityWithIt(t *testing.T) {
	for name, hasOldView := range map[string]bool{"it learns of that first": false, "it writes first": true} {
		t.Run(name, func(t *testing.T) {
			withVoting(t, func(v voting) {
				back := v.owners[:2]
				rest := append(v.others, v.owners[2])
				v.crash(back[0])
				v.replaces(back[1], back[0])
				v.settle()
				v.net.Partition(back[:1], append(back[1:2:2], rest...))
				if v.start(back[0]); hasOldView {
					v.takesOne.Store(true)
					v.eventually("a new incarnation", func() error {
						_, err := v.on(back[0]).Write(v.t.Context(), put(key(int(v.row.Slot), "other"), ""))
						return err
					})
					time.Sleep(5 * time.Second)
				}
				v.net.Heal()
				v.net.Partition(back, rest)
				v.awaitWeight(back[1], back[0], 100)
				v.puts(rest[0], "second")
				v.refuse(back...)
				v.net.Heal()
				v.reads(back[0], "second")
			})
		})
	}
}
