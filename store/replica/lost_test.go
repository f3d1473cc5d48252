package replica_test

import (
	"errors"
	"fmt"
	"slices"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/memdb"
)

// The first node founds the cluster, and so has once had a complete copy of everything. These tests lose a partition
// that it does not own.

// dropMoved lets previous owners drop their copies. Unlike quiet, it also waits for the empty ones.
func (*cluster) dropMoved() { time.Sleep(time.Minute) }

// forgetAll crashes nodes, and makes the first one forget them.
func (c *cluster) forgetAll(nodes []p2p.NodeID) {
	c.t.Helper()
	for _, n := range nodes {
		c.crash(n)
	}
	for _, n := range nodes {
		c.eventually("it is forgotten", func() error { return c.on(id(0)).Forget(n) })
	}
}

// staysLost checks that no node answers a read of a key, and that the owners report the loss.
func (c *cluster) staysLost(k store.Key) {
	c.t.Helper()
	time.Sleep(time.Minute)
	for _, n := range c.running() {
		if _, err := n.store.Get(c.t.Context(), k); !errors.Is(err, store.ErrUnavailable) {
			c.t.Fatalf("%s reads a row of a lost partition: %v", n.id, err)
		}
		p := n.store.Status()[n.store.Ring().PartitionOf(k.Slot)]
		if p.Lost != slices.Contains(p.Owners, n.id) || !n.store.Active() {
			c.t.Fatalf("%s has %+v, and is active: %v", n.id, p, n.store.Active())
		}
	}
}

// scansAllButLost checks that the owners of lost partitions still answer for their other ones.
func (c *cluster) scansAllButLost() {
	c.t.Helper()
	holders, _ := c.on(id(0)).CompleteCopies(c.t.Context())
	want := len(slices.DeleteFunc(holders, func(nodes []p2p.NodeID) bool { return len(nodes) == 0 }))
	for _, n := range c.running() {
		_, coverage, err := n.store.ScanIndex(c.t.Context(), store.IndexRange{Family: indexed, Limit: 1})
		if err != nil || coverage.Answered != want {
			c.t.Fatalf("%s scans %+v, %v; want %d partitions", n.id, coverage, err, want)
		}
	}
}

func TestALostPartitionIsUnavailableUntilOneOfItsDisksReturns(t *testing.T) {
	for returns := range 3 {
		simulate(t, 5, lan, func(c *cluster) {
			k, owners, _ := c.away()
			c.write(c.t.Context(), id(0), put(k, "v"))
			c.dropMoved()
			c.forgetAll(owners)
			c.staysLost(k)
			c.scansAllButLost()
			c.start(owners[returns])
			c.settle()
			c.serves(map[store.Key]string{k: "v"})
		})
	}
}

func TestAPartitionWhoseDisksWereWipedStartsEmptyOnlyOnRequest(t *testing.T) {
	for asked := range 5 { // owners and others
		simulate(t, 5, lan, func(c *cluster) {
			k, owners, _ := c.away()
			c.write(c.t.Context(), id(0), put(k, "v"))
			c.dropMoved()
			for _, o := range owners {
				c.crash(o)
				c.nodes[o].db = memdb.New()
			}
			for _, o := range owners {
				c.start(o)
			}
			c.staysLost(k)
			c.scansAllButLost()

			holders, _ := c.on(id(asked)).CompleteCopies(c.t.Context())
			var lost []store.Partition
			for p, nodes := range holders {
				if len(nodes) == 0 {
					lost = append(lost, store.Partition(p))
				}
			}
			first := key(int(k.Slot), "first")
			if err := c.on(id(asked)).StartEmpty(c.t.Context(), lost, put(first, "v").Mutations); err != nil {
				c.t.Fatal(err)
			}
			for _, n := range c.running() {
				c.eventually("the partition is served", func() error {
					_, err := n.store.Get(c.t.Context(), first)
					if errors.Is(err, store.ErrNotFound) {
						c.t.Fatalf("%s serves the partition without its first row", n.id)
					}
					return err
				})
			}
			c.settle()
			c.serves(map[store.Key]string{k: "", first: "v"})
			c.quiet()
		})
	}
}

func TestARequestWaitsForOnlyOneOfItsLostPartitions(t *testing.T) {
	simulate(t, 5, lan, func(c *cluster) {
		k, owners, _ := c.away()
		c.dropMoved()
		c.forgetAll(owners)
		c.staysLost(k)
		ctx := store.WithRequest(c.t.Context(), &store.Request{})
		_, _ = c.on(id(0)).GetMany(ctx, []store.Key{k})
		began := time.Now()
		if _, err := c.on(id(0)).GetMany(ctx, []store.Key{k}); err == nil || time.Since(began) > 100*time.Millisecond {
			c.t.Errorf("the second read gets %v after %v", err, time.Since(began))
		}
	})
}

func TestNewOwnersFindTheCopiesOfAllPreviousOnes(t *testing.T) {
	for _, value := range []string{"v", ""} { // a partition without rows is not lost either
		simulate(t, 6, lan, func(c *cluster) {
			k, owners, _ := c.away()
			if value != "" {
				c.write(c.t.Context(), id(0), put(k, value))
			}
			c.quiet()
			for _, o := range owners {
				c.crash(o)
				c.nodes[o].drained = true
			}
			for _, o := range owners {
				c.start(o)
			}
			for over := time.Now().Add(30 * time.Second); time.Now().Before(over); time.Sleep(time.Millisecond) {
				if _, err := c.on(id(0)).Get(c.t.Context(), k); value != "" && errors.Is(err, store.ErrNotFound) {
					c.t.Fatal("the row is said not to exist")
				}
			}
			c.settle()
			c.serves(map[store.Key]string{k: value})
			c.quiet()
		})
	}
}

func TestANodeDoesNotLeaveWhileAnOwnerThatLacksItsWritesIsDown(t *testing.T) {
	simulate(t, 3, lan, func(c *cluster) {
		c.crash(id(2))
		time.Sleep(2 * time.Second)
		written := c.fill(10, "v")
		leaver := c.on(id(1))
		if err := leaver.Leave(); err != nil {
			c.t.Fatal(err)
		}
		select {
		case <-leaver.Left():
			c.t.Fatal("it has left its writes on one disk")
		case <-time.After(2 * time.Minute):
		}
		c.start(id(2))
		c.eventually("it leaves", func() error {
			select {
			case <-leaver.Left():
				return nil
			default:
				return fmt.Errorf("it keeps %+v", leaver.Totals())
			}
		})
		c.crash(id(1))
		delete(c.nodes, id(1))
		c.crash(id(0))
		c.nodes[id(0)].db = memdb.New()
		c.start(id(0))
		c.settle()
		c.serves(written)
	})
}
