package replica_test

import (
	"errors"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/store"
)

// linkFailures are the ways in which a link fails.
var linkFailures = map[string]func(*simnet.Network, p2p.NodeID, p2p.NodeID){
	"refused":  (*simnet.Network).Cut,
	"silent":   (*simnet.Network).Sever,
	"outbound": (*simnet.Network).CutOneWay,
	"inbound":  func(n *simnet.Network, a, b p2p.NodeID) { n.CutOneWay(b, a) },
}

func TestDeletionReachesCutOffOwnerThroughRelay(t *testing.T) {
	t.Parallel()
	for name, fail := range linkFailures {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			subscribing(t, lan, func(c *cluster, cache cacheReader, k store.Key, owners []p2p.NodeID) {
				fail(c.net, owners[0], owners[1])
				fail(c.net, owners[0], owners[2])
				ctx, _ := session(1, "")
				c.write(ctx, owners[1], remove(k))
				for range 12 {
					_, _ = cache.read("", k)
					time.Sleep(250 * time.Millisecond)
				}
				for _, n := range c.running() {
					cacheReader{c, n.id}.shows("", k, "")
				}
			})
		})
	}
}

func TestWritesToAllOwnersAreQuickAndCompleteWhileALinkIsCut(t *testing.T) {
	t.Parallel()
	for name, fail := range linkFailures {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			subscribing(t, lan, func(c *cluster, cache cacheReader, k store.Key, owners []p2p.NodeID) {
				fail(c.net, owners[0], owners[1])
				time.Sleep(10 * time.Second)
				for i := range 60 {
					w, began := put(k, strconv.Itoa(i)), time.Now()
					w.Serial = i%4 > 1
					if c.write(everywhere(), owners[i%2], w); time.Since(began) > 50*time.Millisecond {
						t.Fatalf("write %d took %v", i, time.Since(began))
					}
					for _, node := range append(owners, cache.node) {
						cacheReader{c, node}.shows("", k, strconv.Itoa(i))
					}
					time.Sleep(700 * time.Millisecond)
				}
			})
		})
	}
}

func TestWriteDoesNotWaitForLiveButUnreachableOwner(t *testing.T) {
	t.Parallel()
	simulate(t, 3, lan, func(c *cluster) {
		c.net.Sever(id(0), id(1))
		c.net.Sever(id(0), id(2))
		time.Sleep(10 * time.Second)
		began := time.Now()
		receipt, err := c.on(id(1)).Write(everywhere(), put(key(1, "k"), "v"))
		if took := time.Since(began); !errors.Is(err, store.ErrDurability) || receipt.Copies != 2 || took > 50*time.Millisecond {
			t.Errorf("%+v, %v after %v", receipt, err, took)
		}
		c.net.Heal()
		c.settle()
		c.eventually("writes wait for the owner again", func() error { // after the next probe of its link
			_, err := c.on(id(1)).Write(everywhere(), put(key(1, "k"), "w"))
			return err
		})
	})
}

func TestCrashedCoordinatorsLastWritesSpreadWithinSeconds(t *testing.T) {
	t.Parallel()
	simulateBits(t, 4, 12, lan, func(c *cluster) { // large enough that each peer is synced only every 11 seconds
		for n := 1; n < 12; n++ {
			for _, p := range c.on(id(n)).Status() {
				if !slices.Contains(p.Owners, id(n)) {
					continue
				}
				k, others := key(int(p.First), "k"), slices.DeleteFunc(slices.Clone(p.Owners), func(o p2p.NodeID) bool { return o == id(n) })
				c.write(everywhere(), id(n), put(k, "v"))
				c.net.Sever(id(n), others[0])
				c.write(c.t.Context(), id(n), remove(k))
				c.crash(id(n))
				time.Sleep(2500 * time.Millisecond)
				cacheReader{c, others[0]}.shows("", k, "")
				c.net.Heal()
				c.start(id(n))
				c.settle()
				time.Sleep(5 * time.Second)
				break
			}
		}
	})
}

func TestAnOwnerThatWasPausedCatchesUpBeforeItServes(t *testing.T) {
	t.Parallel()
	simulate(t, 5, lan, func(c *cluster) {
		k, owners, _ := c.away()
		paused := cacheReader{c, owners[0]}
		c.write(everywhere(), owners[1], put(k, "v"))
		paused.keeps("", k, "v")
		c.net.Pause(paused.node)
		time.Sleep(3 * time.Second)
		c.write(c.t.Context(), owners[1], remove(k))
		time.Sleep(10 * time.Second)
		c.net.Resume(paused.node)
		s := c.on(paused.node)
		p := s.Ring().PartitionOf(k.Slot)
		generation := s.Generation(p)
		if s.Paused(13 * time.Second); !s.Lags(p) || s.Generation(p) == generation {
			t.Error("background work is not told of the pause")
		}
		paused.shows("", k, "")
		time.Sleep(time.Second)
		if !c.on(paused.node).Current(brief(""), k.Slot) {
			t.Error("it has not caught up")
		}
	})
}

func TestASingleNodeServesAtOnceAfterAPause(t *testing.T) {
	t.Parallel()
	simulate(t, 1, lan, func(c *cluster) {
		c.on(id(0)).Paused(time.Hour)
		if !c.on(id(0)).Current(brief(""), 1) {
			t.Error("it waits for nobody")
		}
	})
}

func TestOwnerWithFullDiskStopsServingStalePartitions(t *testing.T) {
	t.Parallel()
	simulate(t, 3, lan, func(c *cluster) {
		k := key(1, "k")
		c.write(everywhere(), id(0), put(k, "v"))
		c.net.Partition([]p2p.NodeID{id(0), id(1)}, []p2p.NodeID{id(2)})
		c.write(c.t.Context(), id(0), remove(k))
		time.Sleep(15 * time.Second) // longer than batches are pushed
		c.nodes[id(2)].db.Fill(true)
		c.net.Heal()
		time.Sleep(time.Second)
		cacheReader{c, id(2)}.shows("", k, "")
	})
}

func TestWriteToAllOwnersUsesHintWhenOneOwnerIsLeft(t *testing.T) {
	t.Parallel()
	simulate(t, 5, lan, func(c *cluster) {
		k, owners, _ := c.away()
		c.crash(owners[1])
		c.crash(owners[2])
		time.Sleep(3 * time.Second)
		if receipt, err := c.on(owners[0]).Write(everywhere(), put(k, "v")); !errors.Is(err, store.ErrDurability) || receipt.Copies != 2 {
			t.Errorf("%+v, %v", receipt, err)
		}
	})
}

func TestCatchingUpThroughARelayDoesNotDelayWritesOnASlowLink(t *testing.T) {
	simulate(t, 4, lan, func(c *cluster) {
		k, owners, _ := c.away()
		c.crash(owners[2])
		for i := range 60 {
			c.write(c.t.Context(), owners[0], put(key(int(k.Slot), "old"+strconv.Itoa(i)), strings.Repeat("x", 50_000)))
		}
		time.Sleep(15 * time.Second) // longer than batches are pushed
		for _, owner := range owners[:2] {
			c.net.Cut(owner, owners[2])
			c.net.SetUplink(owner, 2_000_000/8)
		}
		c.start(owners[2])
		for range 100 {
			for _, owner := range owners[:2] {
				began := time.Now()
				if c.write(c.t.Context(), owner, put(k, "new")); time.Since(began) > 300*time.Millisecond {
					c.t.Fatalf("a write took %v", time.Since(began))
				}
			}
			time.Sleep(300 * time.Millisecond)
		}
		if !c.on(owners[2]).Current(c.t.Context(), k.Slot) {
			t.Error("the owner has not caught up")
		}
	})
}
