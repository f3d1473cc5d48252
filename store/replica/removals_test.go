package replica_test

import (
	"slices"
	"testing"
	"time"

	"grapevine/crdt"
	"grapevine/p2p"
	"grapevine/store"
)

func switchKey(sort string) store.Key { return store.Key{Slot: 1, Family: switched, Sort: sort} }

// leaveUnconfirmed has a node store writes that reach no other, and crashes it.
func (c *cluster) leaveUnconfirmed(node p2p.NodeID, ws ...store.Write) {
	c.t.Helper()
	var others []p2p.NodeID
	for _, n := range c.running() {
		if n.id != node {
			others = append(others, n.id)
		}
	}
	c.net.Partition([]p2p.NodeID{node}, others)
	for _, w := range ws {
		c.write(store.WithRequest(c.t.Context(), &store.Request{Durability: 1}), node, w)
	}
	c.crash(node)
	c.net.Heal()
	time.Sleep(10 * time.Second)
}

// skipPastRemovals moves the time beyond the life of the removals so far, and lets the nodes notice.
func (c *cluster) skipPastRemovals() {
	c.ahead.Add(int64(store.RemovalsLast + 24*time.Hour))
	time.Sleep(2 * time.Minute)
}

func (c *cluster) wantStoredRows(want int) {
	c.t.Helper()
	for _, n := range c.running() {
		if _, rows, err := n.store.Digest(0); rows != want || err != nil {
			c.t.Errorf("%s stores %d rows, want %d: %v", n.id, rows, want, err)
		}
	}
}

func TestARemovalEndsAnEarlierPutThatReturnsWithACrashedNode(t *testing.T) {
	simulate(t, 3, lan, func(c *cluster) {
		removed, kept, plain := switchKey("removed"), switchKey("kept"), key(1, "plain")
		c.write(c.t.Context(), id(1), remove(kept))
		c.leaveUnconfirmed(id(0), put(removed, "v"), put(kept, "v"), put(plain, "v"))
		c.write(c.t.Context(), id(1), remove(removed))
		c.write(c.t.Context(), id(1), remove(plain))
		c.start(id(0))
		c.settle()
		c.exists(removed, false)
		c.exists(kept, true)
		c.exists(plain, true)
	})
}

func TestCleanupLeavesNothingAndEndsOnlyWhatItSees(t *testing.T) {
	simulate(t, 3, lan, func(c *cluster) {
		seen, unseen := switchKey("seen"), switchKey("unseen")
		c.write(c.t.Context(), id(1), put(seen, "v"))
		c.leaveUnconfirmed(id(0), put(unseen, "v"))
		c.write(c.t.Context(), id(1), store.Write{Mutations: []store.Mutation{
			{Key: seen, Op: store.Remove, OnlySeen: true}, {Key: unseen, Op: store.Remove, OnlySeen: true},
		}})
		c.start(id(0))
		c.settle()
		c.exists(unseen, true)
		c.wantStoredRows(1)
	})
}

func TestBackgroundRemovalsLeaveNothingWhoeverCoordinatesThem(t *testing.T) {
	simulate(t, 5, lan, func(c *cluster) {
		k := switchKey("row")
		for _, n := range c.running() {
			n.store.WriteMany(c.t.Context(), []store.Write{put(k, "v")}, true, func(int, error) {})
			c.settle()
			c.exists(k, true)
			n.store.WriteMany(c.t.Context(), []store.Write{remove(k)}, true, func(int, error) {})
			c.settle()
			c.wantStoredRows(0)
		}
	})
}

func TestTheChangeLogHasARemovalOnlyWhereThereWasSomethingToRemove(t *testing.T) {
	simulate(t, 3, lan, func(c *cluster) {
		late, never := switchKey("late"), switchKey("never")
		c.leaveUnconfirmed(id(0), put(late, "v"))
		c.write(c.t.Context(), id(1), remove(late))
		c.write(c.t.Context(), id(1), remove(never))
		c.start(id(0))
		c.settle()
		for _, n := range c.running() {
			changes, err := n.store.Changes(c.t.Context(), 0, 100)
			count := func(k store.Key) int {
				lacks := func(c store.Change) bool { return !slices.Contains(c.Keys, k) }
				return len(slices.DeleteFunc(slices.Clone(changes), lacks))
			}
			if count(late) != 2 || count(never) != 0 || err != nil { // the put, and its end
				t.Errorf("%s has logged %+v: %v", n.id, changes, err)
			}
		}
	})
}

func TestRemovalsAreForgottenAfterTheirTimeOnceAllOwnersAnswer(t *testing.T) {
	simulate(t, 3, lan, func(c *cluster) {
		removed, kept := switchKey("removed"), switchKey("kept")
		c.leaveUnconfirmed(id(0), put(removed, "v"), put(kept, "v"))
		c.write(c.t.Context(), id(1), remove(removed))
		c.skipPastRemovals()
		c.write(c.t.Context(), id(1), remove(switchKey("recent")))
		time.Sleep(2 * time.Minute)
		c.wantStoredRows(2)

		c.start(id(0))
		time.Sleep(2 * time.Minute)
		c.settle()
		c.exists(removed, false)
		c.exists(kept, true)
		c.wantStoredRows(2)
		c.skipPastRemovals()
		c.wantStoredRows(1)
	})
}

func TestAForgottenNodeBringsNoPutWhoseRemovalMayBeForgottenToo(t *testing.T) {
	for _, isLate := range []bool{false, true} {
		simulate(t, 3, lan, func(c *cluster) {
			removed, other, confirmed := switchKey("removed"), switchKey("other"), switchKey("confirmed")
			c.write(c.t.Context(), id(0), put(confirmed, "v"))
			c.leaveUnconfirmed(id(0), put(removed, "v"), put(other, "v"), put(confirmed, "again"), put(key(1, "post"), "v"))
			c.write(c.t.Context(), id(1), remove(removed))
			if err := c.on(id(1)).Forget(id(0)); err != nil {
				t.Fatal(err)
			}
			if c.settle(); isLate {
				c.skipPastRemovals()
				c.wantStoredRows(1)
			}
			c.start(id(3)) // it has never had the removal
			c.settle()
			c.start(id(0))
			c.settle()
			c.exists(removed, false)
			c.exists(other, !isLate)
			c.exists(confirmed, true)
			c.exists(key(1, "post"), true)
		})
	}
}

func TestARestoreUndoesARemovalAndIsNotTakenForALatePut(t *testing.T) {
	simulate(t, 3, lan, func(c *cluster) {
		var saved []store.Entry
		for _, k := range []store.Key{switchKey("long ago"), switchKey("recently")} {
			c.write(c.t.Context(), id(0), put(k, "v"))
			row, _ := c.on(id(0)).Get(c.t.Context(), k)
			saved = append(saved, store.Entry{Key: k, Row: crdt.Row{Births: row.Births}})
		}
		c.write(c.t.Context(), id(0), remove(saved[0].Key))
		c.skipPastRemovals()
		c.write(c.t.Context(), id(0), remove(saved[1].Key))
		c.crash(id(2)) // it fetches the restored rows later
		time.Sleep(10 * time.Second)
		if _, _, err := c.on(id(0)).Restore(c.t.Context(), saved); err != nil {
			t.Fatal(err)
		}
		c.start(id(2))
		c.settle()
		c.exists(saved[0].Key, true)
		c.exists(saved[1].Key, true)
	})
}
