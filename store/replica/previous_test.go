package replica_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"testing"

	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/store"
	"grapevine/store/replica"
)

// upgradedTransport also serves the next version of writes, as a release that adds a family does.
type upgradedTransport struct{ p2p.Transport }

func (t upgradedTransport) Handle(protocol string, h p2p.Handler) {
	t.Transport.Handle(protocol, h)
	if protocol == fmt.Sprint("replica/write/", replica.Wire) {
		t.Transport.Handle(fmt.Sprint("replica/write/", replica.Wire+1), h)
	}
}

// amongPrevious runs a test on four nodes, of which the three owners of a slot run the
// previous release.
func amongPrevious(t *testing.T, test func(c *cluster, slot int, owners []p2p.NodeID, other p2p.NodeID)) {
	t.Helper()
	simulate(t, 4, simnet.Options{}, func(c *cluster) {
		const slot = 7
		ring := c.on(id(0)).Ring()
		owners := ring.Owners(ring.PartitionOf(slot))
		c.previous = map[p2p.NodeID]bool{}
		for _, o := range owners {
			c.previous[o] = true
			c.crash(o)
			c.start(o)
			c.settle()
		}
		for i := range 4 {
			if !slices.Contains(owners, id(i)) {
				test(c, slot, owners, id(i))
			}
		}
	})
}

// upgrade restarts a node with this release.
func (c *cluster) upgrade(id p2p.NodeID) {
	c.crash(id)
	delete(c.previous, id)
	c.start(id)
	c.settle()
}

func TestAWriteToANewFamilyNeedsAnUpgradedOwner(t *testing.T) {
	t.Parallel()
	amongPrevious(t, func(c *cluster, slot int, owners []p2p.NodeID, other p2p.NodeID) {
		ctx := context.Background()
		k := key(slot, "name")
		first := c.write(ctx, other, put(k, "first"))
		c.write(ctx, other, store.Write{Mutations: []store.Mutation{{Key: key(slot, "else"), Op: store.Put}}})
		ending := store.Write{Mutations: []store.Mutation{{Key: k, Op: store.Remove, Ends: []causal.Dot{{Replica: 1, Seq: 1}}}}}
		fresh := put(store.Key{Slot: store.Slot(slot), Family: recent, Sort: "list"}, "of a family that they do not know")
		if _, err := c.on(other).Write(ctx, fresh); !errors.Is(err, store.ErrEarlierBuild) || !errors.Is(err, store.ErrUnavailable) {
			t.Errorf("got %v, want ErrEarlierBuild", err)
		}
		c.write(ctx, other, ending)
		c.upgrade(owners[2])
		c.write(ctx, other, fresh)
		c.settle()
		if got := c.value(ctx, other, k); got != "first" {
			t.Errorf("the row says %q: the birth %v ended, which was not named", got, first.Dot)
		}
	})
}

func TestRowsOfUnknownFamiliesAreStoredAndReplicated(t *testing.T) {
	t.Parallel()
	amongPrevious(t, func(c *cluster, slot int, owners []p2p.NodeID, other p2p.NodeID) {
		ctx := context.Background()
		c.upgrade(owners[0])
		k := store.Key{Slot: store.Slot(slot), Family: recent, Sort: "list"}
		c.write(ctx, other, put(k, "new"))
		c.settle() // all owners hold the same bytes
		c.crash(owners[0])
		for _, o := range owners[1:] {
			if got := c.value(ctx, o, k); got != "new" {
				t.Errorf("%s reads %q", o, got)
			}
		}
	})
}

// The previous release sends a write in the lowest version that the release before it supports.
func TestWritesThatThePreviousReleaseForwardsAreAccepted(t *testing.T) {
	t.Parallel()
	simulate(t, 1, simnet.Options{}, func(c *cluster) {
		caller := c.net.Join("previous", p2p.Addrs{}).Transport()
		for _, version := range []int{replica.PreviousWire - 1, replica.PreviousWire} {
			_, err := caller.Call(c.t.Context(), id(0), fmt.Sprint("replica/write/", version), nil)
			if remote, ok := errors.AsType[*p2p.RemoteError](err); !ok || remote.Code == p2p.CodeUnsupported {
				c.t.Errorf("version %d: %v, want it to be found malformed", version, err)
			}
		}
	})
}
