package replica_test

import (
	"errors"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/store"
)

const (
	confirming store.Family = 200 + iota
	preferring
	syncing
	switched
)

const exemptField = 2

func defaults(f store.Family) (d store.Defaults) {
	switch f {
	case confirming:
		d.Reads = store.ConfirmMiss
	case preferring:
		d.Reads = store.PreferMajority
	case switched:
		d.Switched = true
	case syncing:
		d.Sync = store.Sync{Update: true, Remove: true, Except: []uint8{exemptField}}
	}
	return d
}

const farAway = 40 * time.Millisecond

// withFarOwner runs a test on three nodes, of which the last gets each write after it was acknowledged. The first
// coordinates the slot.
func withFarOwner(t *testing.T, test func(*cluster, store.Slot)) {
	simulateBits(t, 5, 3, lan, func(c *cluster) {
		for n := range 2 {
			c.net.SetLink(id(n), id(2), simnet.Conditions{MinDelay: farAway, MaxDelay: farAway})
		}
		for slot, ring := store.Slot(0), c.on(id(0)).Ring(); ; slot++ {
			if ring.Coordinators(ring.PartitionOf(slot), "")[0] == id(0) {
				test(c, slot)
				return
			}
		}
	})
}

func TestFamilyDecidesWhetherALaggingOwnerAsksAMajority(t *testing.T) {
	withFarOwner(t, func(c *cluster, slot store.Slot) {
		for f, want := range map[store.Family]struct{ created, replaced bool }{indexed: {}, confirming: {true, false}, preferring: {true, true}} {
			k, ctx := store.Key{Slot: slot, Family: f, Sort: "k"}, request()
			c.write(request(), id(0), put(k, "old"))
			if _, err := c.on(id(2)).Get(ctx, k); (err == nil) != want.created {
				c.t.Errorf("family %d: reading a new row: %v", f, err)
			}
			c.write(request(), id(0), put(k, "new"))
			if got := c.value(request(), id(2), k); (got == "new") != want.replaced {
				c.t.Errorf("family %d: a replaced row is %q", f, got)
			}
			if f == confirming && c.value(ctx, id(2), k) != "new" {
				c.t.Error("a request still trusts an owner that it has found to lag")
			}
		}
	})
}

func TestOnlyAConfirmedMissNeedsAMajority(t *testing.T) {
	withFarOwner(t, func(c *cluster, slot store.Slot) {
		c.takesOne.Store(true)
		kept, removed := store.Key{Slot: slot, Family: preferring, Sort: "k"}, store.Key{Slot: slot, Family: syncing, Sort: "k"}
		c.write(request(), id(0), put(kept, "v"))
		c.write(request(), id(0), put(removed, "v"))
		c.net.Partition([]p2p.NodeID{id(0)}, []p2p.NodeID{id(1), id(2)})
		if got := c.value(request(), id(0), kept); got != "v" {
			c.t.Errorf("the row is %q", got)
		}
		missing := store.Key{Slot: slot, Family: confirming, Sort: "k"}
		if _, err := c.on(id(0)).Get(request(), missing); !errors.Is(err, store.ErrUnavailable) {
			c.t.Errorf("reading a missing row: %v", err)
		}
		writing := store.WithRequest(c.t.Context(), &store.Request{Writes: true})
		if _, err := c.on(id(0)).Get(writing, missing); !errors.Is(err, store.ErrNotFound) {
			c.t.Errorf("reading a missing row for a write with one copy: %v", err)
		}
		twice, _ := session(2, "")
		if _, err := c.on(id(0)).Write(twice, edit(removed, 1, "v")); !errors.Is(err, store.ErrDurability) {
			c.t.Errorf("a write that asks for two copies: %v", err)
		}
		c.write(request(), id(0), remove(removed))
	})
}

func TestFamilyDecidesWhichWritesWaitForAllOwners(t *testing.T) {
	withFarOwner(t, func(c *cluster, slot store.Slot) {
		k := store.Key{Slot: slot, Family: syncing, Sort: "k"}
		for i, step := range []struct {
			write  store.Write
			wait   store.Wait
			copies int
		}{
			{put(k, "a"), 0, 2},
			{put(k, "b"), store.WaitAll, 3},
			{edit(k, exemptField, "c"), 0, 2},
			{edit(k, 1, "d"), 0, 3},
			{edit(k, 1, "e"), store.WaitCopies, 2},
			{remove(k), 0, 3},
		} {
			ctx, r := session(store.Default, "")
			step.write.Wait = step.wait
			c.write(ctx, id(0), step.write)
			if copies, _ := r.Copies(); copies != step.copies || r.Written() == "" {
				c.t.Errorf("write %d has %d copies, want %d; its session is %q", i, copies, step.copies, r.Written())
			}
		}
	})
}
