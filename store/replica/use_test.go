package replica_test

import (
	"context"
	"testing"
	"time"

	"grapevine/p2p/simnet"
)

func (c *cluster) countInUse() (nodes int) {
	for _, n := range c.running() {
		if n.store.InUse() {
			nodes++
		}
	}
	return nodes
}

// keepInUse lets a node serve a client every second, until stop is called.
func (c *cluster) keepInUse(i int) (stop func()) {
	ctx, cancel := context.WithCancel(c.t.Context())
	serving, done := c.on(id(i)), make(chan struct{})
	go func() {
		defer close(done)
		for ; ctx.Err() == nil; time.Sleep(time.Second) {
			serving.NoteUse()
		}
	}()
	return func() {
		cancel()
		<-done
	}
}

func TestAllNodesKnowThatOneHasClientsForAsLongAsItHas(t *testing.T) {
	t.Parallel()
	const nodes = 12
	simulate(t, nodes, simnet.Options{MinDelay: time.Millisecond, MaxDelay: 50 * time.Millisecond}, func(c *cluster) {
		stop := c.keepInUse(7)
		time.Sleep(10 * time.Second)
		for range 30 {
			if time.Sleep(time.Second); c.countInUse() != nodes {
				c.t.Errorf("only %d nodes know of the clients", c.countInUse())
			}
		}
		stop()
		if time.Sleep(12 * time.Second); c.countInUse() > 0 {
			c.t.Errorf("%d nodes still believe that there are clients", c.countInUse())
		}
	})
}

func TestABuildOfIndexesYieldsToReadersUnlessTheyNeedIt(t *testing.T) {
	t.Parallel()
	simulate(t, 1, simnet.Options{}, func(c *cluster) {
		for slot := range 8 {
			c.write(c.t.Context(), id(0), putMany(slot, 0, 1000, "b"))
		}
		version := byte(1)
		build := func(hasReaders, isNeeded bool) time.Duration {
			version++
			c.crash(id(0))
			c.derives = byValue(version)
			c.unused.Store(!isNeeded)
			c.nodes[id(0)].db.Slow(20 * time.Millisecond)
			c.start(id(0))
			began := time.Now()
			for ; !c.on(id(0)).HasIndexes(); time.Sleep(time.Millisecond) {
				if hasReaders {
					c.on(id(0)).NoteUse()
				}
			}
			return time.Since(began)
		}
		alone, needed, paced := build(false, false), build(true, true), build(true, false)
		if paced < 5*alone/2 || paced > 7*alone/2 || needed > 2*alone {
			c.t.Errorf("it took %s alone, %s with readers, and %s when they needed it", alone, paced, needed)
		}
	})
}
