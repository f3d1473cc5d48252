package replica_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"grapevine/p2p"
)

func TestTheOwnersHaveAllWritesOnlyOnceEveryMemberHasAnsweredAndNoHintIsLeft(t *testing.T) {
	t.Parallel()
	simulate(t, 5, lan, func(c *cluster) {
		ctx, k := context.Background(), key(1, "post")
		ring := c.on(id(0)).Ring()
		owners := ring.Owners(ring.PartitionOf(k.Slot))
		var others []p2p.NodeID
		for i := range 5 {
			if !slices.Contains(owners, id(i)) {
				others = append(others, id(i))
			}
		}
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
