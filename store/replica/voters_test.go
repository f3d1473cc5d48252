package replica_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/memdb"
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

func (v voting) joins(node p2p.NodeID) {
	v.t.Helper()
	v.start(node)
	v.eventually("it has joined", func() error {
		if !v.on(node).Active() {
			return errors.New("not yet")
		}
		return nil
	})
}

func (v voting) forgets(by, node p2p.NodeID) {
	v.t.Helper()
	v.eventually("the node is forgotten", func() error { return v.on(by).Forget(node) })
}

func TestNewOwnersWaitForAMajorityOfTheOldOnesUntilItIsForgotten(t *testing.T) {
	withVoting(t, func(v voting) {
		v.crash(v.owners[0])
		v.crash(v.owners[1])
		v.replaces(v.others[0], v.owners[:2]...)
		v.refuse(v.others[0])
		v.forgets(v.others[0], v.owners[0])
		v.refuse(v.others[0]) // the other may have the last copy of a confirmed write
		v.forgets(v.others[0], v.owners[1])
		v.reads(v.others[0], "first")
		v.puts(v.others[1], "second")
	})
}

func TestAWipedOwnerDoesNotStandInForItsOldDisk(t *testing.T) {
	withVoting(t, func(v voting) {
		wiped, down, behind := v.owners[0], v.owners[1], v.owners[2]
		v.crash(behind)
		v.net.Partition(v.owners[:2], v.others)
		v.puts(wiped, "second")
		v.crash(wiped)
		v.crash(down)
		v.net.Heal()
		v.nodes[wiped].db = memdb.New()
		v.start(behind)
		v.start(wiped)
		v.refuse(wiped, behind)
		v.start(down)
		v.reads(wiped, "second")
	})
}

func TestAWipedOwnerIsNoMajorityWithANodeThatNeverSawItJoin(t *testing.T) {
	t.Parallel()
	simulateBits(t, 6, 3, lan, func(c *cluster) {
		v, behind, wiped, down := voting{cluster: c}, id(0), id(3), id(4)
		v.crash(behind)
		v.joins(wiped)
		v.joins(down)
		v.row = v.rowsWhere(down, func(_ store.Partition, owners []p2p.NodeID) bool {
			return countOf([]p2p.NodeID{behind, wiped, down}, owners) == 3
		})[0]
		v.puts(wiped, "first")
		v.crash(id(1))
		v.crash(id(2))
		v.puts(wiped, "second")
		v.crash(wiped)
		v.crash(down)
		v.nodes[wiped].db = memdb.New()
		v.start(behind)
		v.start(wiped)
		v.eventually("it has a view without itself", func() error {
			if v.on(wiped).RingView() == nil {
				return errors.New("not yet")
			}
			return nil
		})
		v.start(id(1))
		v.start(id(2))
		v.refuse(wiped, behind)
		v.start(down)
		v.reads(wiped, "second")
	})
}

func TestOfTwoOwnersNeitherGetsAMajorityWithANodeThatJoinsItsSide(t *testing.T) {
	t.Parallel()
	simulate(t, 2, lan, func(c *cluster) {
		v := voting{cluster: c, row: key(0, "row")}
		v.puts(id(0), "first")
		c.net.Partition([]p2p.NodeID{id(0), id(2)}, []p2p.NodeID{id(1), id(3)})
		for _, joiner := range []p2p.NodeID{id(2), id(3)} {
			v.joins(joiner)
		}
		v.refuse(id(0), id(1), id(2), id(3))
		c.net.Heal()
		v.reads(id(3), "first")
	})
}

// rowsWhere returns a row of each partition whose owners on a node satisfy a condition. There must be one.
func (v voting) rowsWhere(on p2p.NodeID, fits func(p store.Partition, owners []p2p.NodeID) bool) (rows []store.Key) {
	v.t.Helper()
	for _, p := range v.on(on).Status() {
		if fits(p.ID, p.Owners) {
			rows = append(rows, key(int(p.First), "row"))
		}
	}
	if len(rows) == 0 {
		v.t.Fatal("no partition has such owners")
	}
	return rows
}

func countOf(some, all []p2p.NodeID) int {
	return len(slices.DeleteFunc(slices.Clone(some), func(n p2p.NodeID) bool { return !slices.Contains(all, n) }))
}

func TestAnyMemberMayHaveSucceededAMajorityThatIsGone(t *testing.T) {
	t.Parallel()
	simulateBits(t, 6, 6, lan, func(c *cluster) {
		v, before := voting{cluster: c}, c.on(id(0)).Ring()
		down, gone := id(3), []p2p.NodeID{id(4), id(5)}
		for _, node := range append(gone, down) {
			c.crash(node)
		}
		for _, node := range gone {
			v.forgets(id(0), node)
		}
		thatLost := func(n int) []store.Key {
			return v.rowsWhere(id(0), func(p store.Partition, owners []p2p.NodeID) bool {
				had := before.Owners(p)
				return countOf(gone, had) == n && !slices.Contains(slices.Concat(had, owners), down)
			})
		}
		for _, v.row = range thatLost(1) {
			v.puts(id(0), "new")
		}
		v.row = thatLost(2)[0]
		v.refuse(id(0))
		c.start(down)
		v.puts(id(0), "new")
	})
}

func TestAnOwnerThatHasMissedAChangeGetsItsVoteFromTheOthers(t *testing.T) {
	t.Parallel()
	simulateBits(t, 5, 3, lan, func(c *cluster) {
		v, stays, away, displaced, joiner := voting{cluster: c}, id(0), id(1), id(2), id(3)
		c.crash(away)
		v.joins(joiner)
		v.row = v.rowsWhere(joiner, func(_ store.Partition, owners []p2p.NodeID) bool {
			return !slices.Contains(owners, displaced)
		})[0]
		v.puts(joiner, "first")
		time.Sleep(5 * time.Second)
		c.crash(displaced)
		c.net.Partition([]p2p.NodeID{away}, []p2p.NodeID{stays, joiner})
		c.takesOne.Store(true)
		for range 5 { // its old view becomes higher than that of the others
			c.start(away)
			c.eventually("a new incarnation", func() error {
				_, err := c.on(away).Write(c.t.Context(), put(key(int(v.row.Slot), "other"), ""))
				return err
			})
			time.Sleep(time.Second)
			c.crash(away)
		}
		c.net.Heal()
		c.start(away)
		time.Sleep(5 * time.Second)
		c.crash(joiner)
		v.reads(away, "first")
	})
}

func TestACancelledChangeCostsNoVote(t *testing.T) {
	t.Parallel()
	simulateBits(t, 6, 5, lan, func(c *cluster) {
		v, down := voting{cluster: c}, []p2p.NodeID{id(3), id(4)}
		for _, node := range down {
			c.crash(node)
		}
		for _, copies := range []int{5, 3} { // the change waits for the nodes that are down
			if err := c.on(id(0)).SetCopies(copies); err != nil {
				t.Fatal(err)
			}
			c.eventually("all nodes know of it", c.sameRing)
		}
		for _, v.row = range v.rowsWhere(id(0), func(_ store.Partition, owners []p2p.NodeID) bool {
			return countOf(down, owners) < 2
		}) {
			v.puts(id(0), "new")
		}
	})
}

func TestNoStrongWriteFailsWhileNodesJoinAndLeave(t *testing.T) {
	t.Parallel()
	simulate(t, 4, lan, func(c *cluster) {
		var writers sync.WaitGroup
		var isOver atomic.Bool
		defer writers.Wait()
		defer isOver.Store(true)
		through, ctx := c.on(id(0)), voting{cluster: c}.strong
		for _, p := range through.Status() {
			writers.Go(func() {
				for w := put(key(int(p.First), "row"), "value"); !isOver.Load(); {
					if _, err := through.Write(ctx(), w); err != nil {
						t.Errorf("partition %d: %v", p.ID, err)
						return
					}
				}
			})
		}
		voting{cluster: c}.joins(id(4))
		c.eventually("all nodes know of it", c.sameRing)
		if err := c.on(id(1)).Leave(); err != nil {
			t.Fatal(err)
		}
		<-c.on(id(1)).Left()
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
