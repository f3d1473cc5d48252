package replica_test

import (
	"context"
	"errors"
	"testing"

	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/store"
)

func TestEdgeNodeForwardsRequestsAndStaysOutOfRing(t *testing.T) {
	t.Parallel()
	simulate(t, 3, simnet.Options{}, func(c *cluster) {
		ctx, edge := context.Background(), id(3)
		before := c.on(id(0)).Ring().Digest()
		c.edges = map[p2p.NodeID]bool{edge: true}
		c.start(edge)
		c.settle()
		if receipt := c.write(ctx, edge, put(key(1, "a"), "written at the edge")); receipt.Copies < 2 { // both others may answer at once
			t.Errorf("%d copies", receipt.Copies)
		}
		c.write(ctx, id(1), put(key(1, "b"), "written at an owner"))
		c.settle() // without a session, the third owner may not have it yet
		for sort, want := range map[string]string{"a": "written at the edge", "b": "written at an owner"} {
			if got := c.value(ctx, edge, key(1, sort)); got != want {
				t.Errorf("the edge reads %q", got)
			}
		}
		c.settle()
		if after := c.on(id(0)).Ring().Digest(); after != before {
			t.Error("the ring has changed")
		}

		c.crash(edge)
		c.write(ctx, id(2), put(key(1, "c"), "while the edge is away"))
		c.settle()
		c.eventually("no log waits for the edge", func() error {
			if logged := c.on(id(0)).Totals().LogEntries; logged > 0 {
				return errors.New("it does")
			}
			return nil
		})

		c.start(edge)
		c.settle()
		for i := range 3 {
			c.crash(id(i))
		}
		if _, err := c.on(edge).Write(ctx, put(key(1, "d"), "for nobody")); !errors.Is(err, store.ErrUnavailable) {
			t.Errorf("a write that no owner can take: %v, want ErrUnavailable", err)
		}
		if kept := c.on(edge).Totals(); kept.Hints+kept.Moved > 0 {
			t.Errorf("the edge keeps %+v", kept)
		}
	})
}
