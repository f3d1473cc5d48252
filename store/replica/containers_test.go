package replica_test

import (
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/memdb"
)

// exists checks a row on all running nodes.
func (c *cluster) exists(k store.Key, want bool) {
	c.t.Helper()
	for _, n := range c.running() {
		if rows, err := n.store.GetMany(c.t.Context(), []store.Key{k}); err != nil || rows[0].Exists() != want {
			c.t.Errorf("%s has %v, %v for %s", n.id, rows, err, k)
		}
	}
}

func TestARowThatSurvivesAsAHintKeepsItsContainer(t *testing.T) {
	simulate(t, 5, lan, func(c *cluster) {
		k, owners, _ := c.away()
		container, row := key(int(k.Slot), "container"), store.Key{Slot: k.Slot, Family: contained, Sort: "row"}
		c.dropMoved()
		c.crash(owners[2])
		time.Sleep(time.Minute)
		c.write(c.t.Context(), owners[0], put(container, ""))
		c.write(store.WithRequest(c.t.Context(), &store.Request{Durability: 3}), owners[0], put(row, "v"))
		for _, o := range owners[:2] {
			c.crash(o)
			c.nodes[o].db = memdb.New()
		}
		for _, o := range owners {
			c.start(o)
		}
		c.settle()
		c.exists(row, true)
		c.exists(container, true)

		c.write(c.t.Context(), owners[0], remove(container))
		c.settle()
		c.exists(container, false)
	})
}

func TestALateRowDoesNotBringItsContainerBack(t *testing.T) {
	simulate(t, 3, lan, func(c *cluster) {
		c.takesOne.Store(true)
		container, row := key(1, "container"), store.Key{Slot: 1, Family: contained, Sort: "row"}
		c.write(c.t.Context(), id(0), put(container, ""))
		c.settle()
		c.net.Partition([]p2p.NodeID{id(0)}, []p2p.NodeID{id(1), id(2)})
		time.Sleep(time.Minute)
		c.write(c.t.Context(), id(0), remove(container))
		c.write(c.t.Context(), id(1), put(row, "v"))
		c.net.Heal()
		c.settle()
		c.exists(row, true)
		c.exists(container, false)
	})
}
