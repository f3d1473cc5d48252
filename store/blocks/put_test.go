package blocks_test

import (
	"errors"
	"slices"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/ring"
)

var hello = []byte("hello")

func TestOneCopyOfABlockIsEnoughOnlyWhereTheConfigConfirmsIt(t *testing.T) {
	crash := func(c *cluster, peer p2p.NodeID) { c.net.Crash(peer) }
	silence := func(c *cluster, peer p2p.NodeID) { c.net.Sever("node-a", peer) }
	for name, tc := range map[string]struct {
		nodes    int
		takesOne bool
		fail     func(*cluster, p2p.NodeID)
		want     error
	}{
		"peers have just crashed":         {3, false, crash, store.ErrUnavailable},
		"peers are silent":                {3, false, silence, store.ErrUnavailable},
		"the operator accepts one":        {3, true, silence, nil},
		"the only other node has crashed": {2, false, crash, nil},
		"the only other node is silent":   {2, false, silence, store.ErrUnavailable},
	} {
		t.Run(name, func(t *testing.T) {
			inCluster(t, tc.nodes, func(c *cluster) {
				c.takesOne = tc.takesOne
				for _, peer := range c.nodes[1:] {
					tc.fail(c, peer.id)
				}
				if _, err := c.nodes[0].Put(c.Context(), hello); !errors.Is(err, tc.want) {
					c.Errorf("got %v, want %v", err, tc.want)
				}
			})
		})
	}
}

// split returns the owners of the block hello, and the other nodes.
func (c *cluster) split() (owners, others []*member) {
	for _, m := range c.nodes {
		if r := c.ring(); r.Owns(m.id, r.PartitionOf(store.BlockIDOf(hello).Slot())) {
			owners = append(owners, m)
		} else {
			others = append(others, m)
		}
	}
	return owners, others
}

func TestANodeOfNoWeightHoldsTheSecondCopyForSilentOwnersAndHandsItOver(t *testing.T) {
	inCluster(t, 4, func(c *cluster) {
		c.mu.Lock()
		c.view = c.view.Clone()
		c.view.Set(ring.Member{Node: "node-d", Replica: 1, State: ring.Active, Epoch: 2})
		c.now = ring.New(c.view)
		c.mu.Unlock()
		time.Sleep(time.Minute)
		c.net.Sever("node-a", "node-b")
		c.net.Sever("node-a", "node-c")
		id, err := c.nodes[0].Put(c.Context(), hello)
		if got := c.holders(id); err != nil || !slices.Equal(got, []p2p.NodeID{"node-a", "node-d"}) {
			c.Errorf("%v have the block: %v", got, err)
		}
		time.Sleep(time.Minute)
		c.checkPlacement([]store.BlockID{id})
	})
}

func TestABlockWhoseHoldersAreUnreachableIsNotLost(t *testing.T) {
	inCluster(t, 5, func(c *cluster) {
		owners, others := c.split()
		c.net.Partition([]p2p.NodeID{owners[0].id, owners[1].id, owners[2].id}, []p2p.NodeID{others[0].id, others[1].id})
		time.Sleep(time.Minute)
		id, err := others[0].Put(c.Context(), hello)
		if err != nil {
			c.Fatal(err)
		}
		c.use([]store.BlockID{id})
		time.Sleep(time.Minute)
		if _, err := owners[0].Get(c.Context(), id); !errors.Is(err, store.ErrUnavailable) || len(owners[0].Lost()) > 0 {
			c.Errorf("an owner reads %v, and reports %v as lost", err, owners[0].Lost())
		}
		waitFor(c.T, func() bool { return owners[0].Ready(c.ring()) })
		c.net.Heal()
		time.Sleep(time.Hour)
		c.checkPlacement([]store.BlockID{id})
	})
}
