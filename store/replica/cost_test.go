package replica_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/store"
)

// bytesTo returns the bytes of some protocols that were sent to a node and received from
// it.
func (c *cluster) bytesTo(to p2p.NodeID, protocols ...string) (bytes uint64) {
	for flow, volume := range c.net.Traffic() {
		for _, p := range protocols {
			if flow.To == to && strings.HasPrefix(flow.Protocol, p) {
				bytes += uint64(volume.Bytes)
			}
		}
	}
	return bytes
}

// TestCatchUpTrafficMatchesMissedWrites compares the bytes that a node fetches with the size of the
// batches that it missed.
func TestCatchUpTrafficMatchesMissedWrites(t *testing.T) {
	simulate(t, 3, lan, func(c *cluster) {
		c.fill(2000, strings.Repeat("old", 50))
		c.settle()
		c.crash(id(2))
		time.Sleep(2 * time.Second)
		c.net.ResetTraffic()
		for batch := range 20 {
			c.concurrently(100, func(i int) store.Write {
				return put(key(i*655, fmt.Sprint("new-", batch)), strings.Repeat("new", 50))
			})
		}
		var missed uint64
		for flow, volume := range c.net.Traffic() {
			if flow.From == id(0) && flow.To == id(1) && flow.Protocol == "replica/bundle/4" {
				missed += uint64(volume.Bytes)
			}
		}
		time.Sleep(15 * time.Second) // longer than batches are pushed
		c.net.ResetTraffic()
		c.start(id(2))
		c.settle()
		fetched := c.bytesTo(id(2), "replica/fetch", "replica/snapshot")
		t.Logf("%d bytes missed, %d fetched", missed, fetched)
		if missed == 0 || float64(fetched) > 1.2*float64(missed) {
			t.Errorf("%d bytes fetched for %d missed", fetched, missed)
		}
	})
}

// concurrently makes n writes through the first node at the same time.
func (c *cluster) concurrently(n int, write func(i int) store.Write) {
	c.t.Helper()
	var all sync.WaitGroup
	for i := range n {
		w := write(i)
		all.Go(func() {
			if _, err := c.on(id(0)).Write(context.Background(), w); err != nil {
				c.t.Errorf("write %d: %v", i, err)
			}
		})
	}
	all.Wait()
}

// TestIdleNodesExchangeFewBytes uses 256 partitions without writes.
func TestIdleNodesExchangeFewBytes(t *testing.T) {
	simulateBits(t, 8, 3, lan, func(c *cluster) {
		c.fill(500, "v")
		c.settle()
		c.quiet()
		c.net.ResetTraffic()
		time.Sleep(10 * time.Minute)
		pairs := map[[2]p2p.NodeID]uint64{}
		for flow, volume := range c.net.Traffic() {
			pairs[[2]p2p.NodeID{min(flow.From, flow.To), max(flow.From, flow.To)}] += uint64(volume.Bytes)
		}
		for pair, bytes := range pairs {
			t.Logf("%v: %d bytes a minute", pair, bytes/10)
			if bytes/10 > 10_000 {
				t.Errorf("%v: %d bytes a minute", pair, bytes/10)
			}
		}
	})
}

// stored returns the size of a node's engine when all bookkeeping has ended and all its
// changes have been consumed.
func (c *cluster) stored(id p2p.NodeID) uint64 {
	c.t.Helper()
	c.settle()
	c.write(context.Background(), id, put(key(1, "last"), "")) // the newest commit stays in the change log, however large
	c.settle()
	c.quiet()
	last, err := c.on(id).Changes(context.Background(), 0, 1<<30)
	if err == nil && len(last) > 0 {
		err = c.on(id).SaveCursor(context.Background(), "test", last[len(last)-1].Seq)
	}
	if err != nil {
		c.t.Fatal(err)
	}
	return c.nodes[id].db.Stats().DiskBytes
}

// TestChurnLeavesNoGarbage updates and deletes a few rows many times. Afterwards the cluster must
// store about as much as a fresh one with the remaining rows.
func TestChurnLeavesNoGarbage(t *testing.T) {
	rounds := 100
	if testing.Short() {
		rounds = 10
	}
	const rows = 200
	left := map[store.Key]string{}
	var churned, fresh uint64
	simulate(t, 3, lan, func(c *cluster) {
		rng := rand.New(rand.NewPCG(1, 1))
		for range rounds {
			c.concurrently(rows, func(i int) store.Write {
				k, value := key(i*300, "churn"), fmt.Sprint(rng.Uint64())
				if rng.IntN(3) == 0 {
					delete(left, k)
					return remove(k)
				}
				left[k] = value
				return put(k, value)
			})
		}
		churned = c.stored(id(1))
	})
	simulate(t, 3, lan, func(c *cluster) {
		for k, value := range left {
			c.write(context.Background(), id(0), put(k, value))
		}
		fresh = c.stored(id(1))
	})
	t.Logf("%d writes: %d bytes, fresh %d", rounds*rows, churned, fresh)
	if churned > 2*fresh {
		t.Errorf("%d bytes after %d writes, %d in a fresh cluster", churned, rounds*rows, fresh)
	}
}

// burst makes writes through the first node, one after another, and returns how long that took.
func (c *cluster) burst(ctx context.Context, n int) time.Duration {
	began := time.Now()
	for i := range n {
		c.write(ctx, id(0), put(key(1, fmt.Sprint(i)), "v"))
	}
	return time.Since(began)
}

func TestBusyCoordinatorDelaysUnawaitedCopy(t *testing.T) {
	t.Parallel()
	const writes, delay = 500, 100 * time.Microsecond
	simulate(t, 3, simnet.Options{MinDelay: delay, MaxDelay: delay}, func(c *cluster) {
		var mu sync.Mutex
		moments := map[p2p.NodeID]map[time.Time]bool{id(1): {}, id(2): {}}
		sending := func(from, to p2p.NodeID) {
			mu.Lock()
			defer mu.Unlock()
			if from == id(0) {
				moments[to][time.Now()] = true
			}
		}
		c.sending.Store(&sending)
		took := c.burst(c.t.Context(), writes)
		c.sending.Store(nil)
		mu.Lock()
		defer mu.Unlock()
		if n := len(moments[id(1)]) + len(moments[id(2)]); n > writes*11/10 || took > writes*3*delay {
			t.Errorf("%d writes left at %d moments, and took %s", writes, n, took)
		}
		time.Sleep(25 * time.Millisecond)
		if a, b, last := c.on(id(1)).Last(), c.on(id(2)).Last(), c.on(id(0)).Last(); a != last || b != last {
			t.Errorf("the others have %d and %d of %d changes", a, b, last)
		}
		// One round trip is for the copies, and one for the caches of other nodes.
		if took := c.burst(store.WithRequest(c.t.Context(), &store.Request{Durability: store.All}), writes); took > writes*5*delay {
			t.Errorf("writes that wait for all copies took %s", took)
		}
	})
}

func TestSessionDoesNotWaitForDelayedCopy(t *testing.T) {
	t.Parallel()
	const writes, delay = 100, 100 * time.Microsecond
	simulate(t, 3, simnet.Options{MinDelay: delay, MaxDelay: delay}, func(c *cluster) {
		session := store.WithRequest(c.t.Context(), &store.Request{})
		c.burst(session, writes)
		if c.on(id(1)).Last() == c.on(id(2)).Last() {
			t.Fatal("nothing is held back")
		}
		for _, node := range []p2p.NodeID{id(1), id(2)} {
			began := time.Now()
			if _, err := c.on(node).Get(session, key(1, fmt.Sprint(writes-1))); err != nil || time.Since(began) > 3*delay {
				t.Errorf("%s answers after %s, with %v", node, time.Since(began), err)
			}
		}
	})
}

func TestBusyCoordinatorSwitchesFromUnresponsiveOwner(t *testing.T) {
	t.Parallel()
	const writes, delay = 100, 100 * time.Microsecond
	for _, silent := range []p2p.NodeID{id(1), id(2)} {
		simulate(t, 3, simnet.Options{MinDelay: delay, MaxDelay: delay}, func(c *cluster) {
			usual := c.burst(c.t.Context(), writes)
			c.net.Sever(id(0), silent)
			if took := c.burst(c.t.Context(), writes); took > usual+21*time.Millisecond {
				t.Errorf("without %s writes take %s instead of %s", silent, took, usual)
			}
		})
	}
}

func TestSteadyRequiresAllMembersReachableForAWhile(t *testing.T) {
	t.Parallel()
	simulate(t, 3, lan, func(c *cluster) {
		steady := func(when string, after time.Duration, want bool) {
			if time.Sleep(after); c.on(id(0)).Steady() != want {
				t.Errorf("%s: steady is %v", when, !want)
			}
		}
		steady("at first", time.Minute, true)
		c.crash(id(2))
		steady("while one is away", time.Minute, false)
		c.start(id(2))
		steady("when it has returned", 5*time.Second, false)
		steady("later", time.Minute, true)
	})
}

// A node is out of the ring before the owners have its last writes, so a row that they lack may still arrive.
func TestAClusterIsNotSteadyUntilALeavingNodeHasStopped(t *testing.T) {
	t.Parallel()
	simulate(t, 3, lan, func(c *cluster) {
		leaver := c.on(id(2))
		if err := leaver.Leave(); err != nil {
			t.Fatal(err)
		}
		<-leaver.Left()
		if time.Sleep(time.Minute); c.on(id(0)).Steady() {
			t.Error("it is steady while the node runs")
		}
		c.crash(id(2))
		if time.Sleep(time.Minute); !c.on(id(0)).Steady() {
			t.Error("it is not steady after the node has stopped")
		}
	})
}

func TestCancelledWriteStopsWaitingForCopies(t *testing.T) {
	t.Parallel()
	simulate(t, 3, simnet.Options{MinDelay: 200 * time.Millisecond, MaxDelay: 200 * time.Millisecond}, func(c *cluster) {
		c.fill(1, "v")
		c.settle()
		ctx, cancel := context.WithTimeout(context.Background(), time.Millisecond)
		defer cancel()
		began := time.Now()
		receipt, err := c.on(id(0)).Write(ctx, put(key(0, "gone"), "v"))
		took := time.Since(began)
		if !errors.Is(err, store.ErrDurability) || receipt.Copies != 1 || took > 50*time.Millisecond {
			t.Errorf("%d copies after %s, %v", receipt.Copies, took, err)
		}
	})
}

func TestBatchesGoThroughARelayOnlyWhileTheirLinkIsBroken(t *testing.T) {
	t.Parallel()
	simulate(t, 3, lan, func(c *cluster) {
		write := func() {
			for range 15 {
				c.net.ResetTraffic()
				c.write(c.t.Context(), id(0), put(key(1, "k"), "v"))
				time.Sleep(time.Second)
			}
		}
		for name, harm := range map[string]func(a, b p2p.NodeID){"cut": c.net.Cut, "silent": c.net.Sever} {
			harm(id(0), id(2))
			if write(); c.bytesTo(id(2), "relay/deliver/5") == 0 {
				t.Errorf("while a link is %s: %v", name, c.net.Traffic())
			}
			c.net.Heal()
			if write(); c.bytesTo(id(2), "replica/bundle/4") == 0 || c.bytesTo(id(2), "replica/push", "relay/deliver/5") > 0 {
				t.Errorf("after a link was %s: %v", name, c.net.Traffic())
			}
		}
	})
}
