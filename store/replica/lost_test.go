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

func TestALostPartitionIsUnavailableUntilOneOfItsDisksReturns(t *testing.T) {
	for returns := range 3 {
		simulate(t, 5, lan, func(c *cluster) {
			k, owners, _ := c.away()
			c.write(c.t.Context(), id(0), put(k, "v"))
			c.quiet()
			c.forgetAll(owners)
			c.staysLost(k)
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
			c.quiet()
			for _, o := range owners {
				c.crash(o)
				c.nodes[o].db = memdb.New()
			}
			for _, o := range owners {
				c.start(o)
			}
			c.staysLost(k)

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
		case <-time.After(time.Hour):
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
