package replica_test

import (
	"context"
	"testing"
	"time"

	"grapevine/crdt/causal"
	"grapevine/p2p"
)

// stop ends a node as an operator does.
func (c *cluster) stop(node p2p.NodeID) {
	c.t.Helper()
	if err := c.on(node).Close(); err != nil {
		c.t.Fatal(err)
	}
	c.nodes[node].up = false
	c.net.Crash(node)
}

// restartAndWrite starts the first node, and returns the dot of its next write.
func (c *cluster) restartAndWrite() causal.Dot {
	c.start(id(0))
	c.settle()
	return c.writeOnFirst()
}

func (c *cluster) writeOnFirst() causal.Dot {
	w := put(key(0, "a"), "v")
	w.Independent = true
	return c.write(context.Background(), id(0), w).Dot
}

func TestAnOrderlyRestartKeepsTheIncarnation(t *testing.T) {
	simulate(t, 3, lan, func(c *cluster) {
		before := c.writeOnFirst()
		for range 3 {
			c.stop(id(0))
			if after := c.restartAndWrite(); after.Replica != before.Replica {
				t.Errorf("it wrote %v, and then %v", before, after)
			}
		}
	})
}

func TestADotThatOnlyAClientHasSeenIsNotReusedAfterARollback(t *testing.T) {
	for name, end := range map[string]func(*cluster, p2p.NodeID){"crash": (*cluster).crash, "stop": (*cluster).stop} {
		t.Run("to the last "+name, func(t *testing.T) {
			simulate(t, 3, lan, func(c *cluster) {
				c.takesOne.Store(true)
				c.writeOnFirst()
				c.settle()
				end(c, id(0))
				old := c.nodes[id(0)].db.Clone()
				c.start(id(0))
				c.settle()
				time.Sleep(5 * time.Second) // virtual time, for all that a start asks of the others
				c.net.Partition([]p2p.NodeID{id(0)}, []p2p.NodeID{id(1), id(2)})
				lost := c.writeOnFirst()
				c.crash(id(0))
				c.net.Heal()
				c.nodes[id(0)].db = old
				c.start(id(0))
				c.settle()
				time.Sleep(5 * time.Second)
				if c.writeOnFirst() == lost {
					t.Errorf("two writes have the dot %v", lost)
				}
			})
		})
	}
}
