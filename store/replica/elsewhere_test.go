package replica_test

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/store"
)

func TestTheOwnersHaveAllWritesOnlyOnceEveryMemberHasAnsweredAndNoHintIsLeft(t *testing.T) {
	t.Parallel()
	simulate(t, 5, lan, func(c *cluster) {
		ctx := context.Background()
		k, owners, others := c.away()
		haveAll := func(at p2p.NodeID) bool { return c.on(at).OwnersHaveAll(ctx, k.Slot) }
		if !haveAll(owners[0]) || !haveAll(others[0]) {
			t.Error("they lack something in a healthy cluster")
		}

		c.net.Partition(owners, others)
		if haveAll(owners[0]) {
			t.Error("they have all before the split is noticed")
		}
		time.Sleep(time.Minute)
		c.write(ctx, others[0], put(k, "hinted"))
		if time.Sleep(time.Hour); haveAll(owners[0]) {
			t.Error("they have all while the hint holders are cut off")
		}
		everyone := &store.Request{Consistency: store.Everyone}
		if c.value(store.WithRequest(ctx, everyone), owners[0], k); !everyone.Missed() {
			t.Error("a read from all owners does not say that it may have missed a write")
		}

		c.net.Heal()
		for deadline := time.Now().Add(time.Minute); !haveAll(owners[0]); time.Sleep(time.Millisecond) {
			if time.Now().After(deadline) {
				t.Fatal("they never have all")
			}
		}
		if !slices.ContainsFunc(owners, func(o p2p.NodeID) bool { return c.value(ctx, o, k) == "hinted" }) {
			t.Error("they have all, but not the hinted write")
		}
	})
}

func TestAnOwnerThatStandsInSaysSoUntilItHasWhatTheOthersHave(t *testing.T) {
	t.Parallel()
	simulate(t, 3, lan, func(c *cluster) {
		ctx, k, long := context.Background(), key(1, "post"), strings.Repeat("x", 60_000)
		ring := c.on(id(0)).Ring()
		owners := ring.Coordinators(ring.PartitionOf(k.Slot), "")
		home, next, other := owners[0], owners[1], owners[2]
		slow := lan.Conditions()
		slow.Bandwidth = 5_000
		c.net.SetLink(home, next, slow)
		c.net.SetLink(other, next, slow)
		c.write(ctx, home, put(k, long))
		c.crash(home)

		time.Sleep(4 * time.Second)
		if err := c.on(next).CatchUpAfterFailover(ctx, k.Slot); !errors.Is(err, store.ErrUnavailable) {
			t.Errorf("while the write is on its way: %v", err)
		}
		c.net.ClearFaults()
		c.eventually("it has caught up", func() error { return c.on(next).CatchUpAfterFailover(ctx, k.Slot) })
		if c.value(ctx, next, k) != long {
			t.Error("it lacks the write")
		}
	})
}

func TestTheOwnersHaveTheWriteOfANodeThatIsNoneOnlyOnceItIsHandedOver(t *testing.T) {
	t.Parallel()
	simulate(t, 5, lan, func(c *cluster) {
		ctx := context.Background()
		k, owners, others := c.away()
		c.net.Partition(owners, others)
		var hint store.Receipt
		c.eventually("a hint is stored", func() (err error) {
			hint, err = c.on(others[0]).Write(ctx, put(k, "hint"))
			return err
		})
		have := func() bool { return c.on(others[0]).OwnersHave(ctx, hint.Partition, []causal.Dot{hint.Dot}) }
		if have() {
			c.t.Error("they have it during the split")
		}
		c.net.Heal()
		c.eventually("they have it", func() error {
			if !have() {
				return store.ErrUnavailable
			}
			return nil
		})
		for _, owner := range owners {
			if c.value(ctx, owner, k) != "hint" {
				c.t.Errorf("%s does not have it", owner)
			}
		}
	})
}
