package replica_test

import (
	"context"
	"slices"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/store"
	"grapevine/store/replica"
)

// othersRead is a router that prefers this node for writes and others for reads.
type othersRead struct {
	replica.Router
	self p2p.NodeID
}

func (r othersRead) Order(op replica.Op, candidates []replica.Candidate) []p2p.NodeID {
	order := slices.DeleteFunc(r.Router.Order(op, candidates), func(node p2p.NodeID) bool { return node == r.self })
	if op == replica.OpWrite {
		return append([]p2p.NodeID{r.self}, order...)
	}
	return append(order, r.self)
}

// Fan-out, streams and caches depend on the writes applied on their node, and would treat rows that
// another owner lacks as deleted.
func TestOwnerReadsLocallyRegardlessOfRouterOrder(t *testing.T) {
	simulate(t, 3, simnet.Options{MinDelay: time.Millisecond, MaxDelay: 2 * time.Millisecond}, func(c *cluster) {
		c.settle()
		c.crash(id(0))
		c.routes = func(r replica.Router) replica.Router { return othersRead{r, id(0)} }
		c.start(id(0))
		c.settle()
		time.Sleep(time.Second) // until its refusals to serve have expired
		for _, other := range []p2p.NodeID{id(1), id(2)} {
			c.nodes[other].db.Slow(300 * time.Millisecond)
		}
		k := key(7, "k")
		ctx := store.WithRequest(context.Background(), &store.Request{Durability: 1})
		if receipt, err := c.on(id(0)).Write(ctx, put(k, "v")); err != nil || receipt.Copies != 1 {
			t.Fatalf("the write is not this node's alone: %+v, %v", receipt, err)
		}
		everybody := context.Background() // without a session, which would see its own write
		if _, err := c.on(id(0)).Get(everybody, k); err != nil {
			t.Errorf("by key: %v", err)
		}
		list := store.Range{Slot: k.Slot, Family: k.Family, Limit: 1}
		if found, err := c.on(id(0)).Scan(everybody, list); err != nil || len(found) != 1 {
			t.Errorf("by range: %v, %v", found, err)
		}
		if n, err := c.on(id(0)).Count(everybody, list); err != nil || n != 1 {
			t.Errorf("counted: %d, %v", n, err)
		}
		if n, err := c.on(id(0)).CountMany(everybody, []store.Range{list}); err != nil || n[0] != 1 {
			t.Errorf("counted with others: %d, %v", n, err)
		}
	})
}

// With five nodes, none owns all partitions: each counts some ranges itself and asks
// others for the rest.
func TestCountManyPreservesOrderOnAnyNode(t *testing.T) {
	simulate(t, 5, simnet.Options{MinDelay: time.Millisecond, MaxDelay: 2 * time.Millisecond}, func(c *cluster) {
		c.settle()
		var ranges []store.Range
		var want []int
		for slot := range 40 {
			k := key(slot*store.Slots/40, "")
			for n := range slot % 4 {
				c.write(context.Background(), id(slot%5), put(key(int(k.Slot), string(rune('a'+n))), "v"))
			}
			ranges = append(ranges, store.Range{Slot: k.Slot, Family: k.Family, Limit: 2})
			want = append(want, min(slot%4, 2))
		}
		c.settle()
		for i := range 5 {
			if got, err := c.on(id(i)).CountMany(context.Background(), ranges); err != nil || !slices.Equal(got, want) {
				t.Errorf("node %d: %v, %v; want %v", i, got, err, want)
			}
		}
	})
}

// A consumer of the log reads the rows that a change names, and may do so through a cache.
func TestCachesAreInvalidatedBeforeChangeIsVisibleInLog(t *testing.T) {
	simulate(t, 1, simnet.Options{}, func(c *cluster) {
		c.settle()
		s, looked := c.on(id(0)), false
		checkLog := func(p2p.NodeID) {
			looked = true
			if early, err := s.Changes(context.Background(), s.Last(), 10); err != nil || len(early) > 0 {
				t.Errorf("the log has %v, %v", early, err)
			}
		}
		c.invalidated.Store(&checkLog)
		c.write(context.Background(), id(0), put(key(7, "k"), "v"))
		if !looked {
			t.Error("the caches were not told")
		}
	})
}

func TestWriteRejectsDuplicateKeys(t *testing.T) {
	simulate(t, 1, simnet.Options{}, func(c *cluster) {
		c.settle()
		for sorts, fine := range map[string]bool{"abc": true, "cab": true, "abb": false, "aba": false} {
			var w store.Write
			for _, sort := range sorts {
				w.Mutations = append(w.Mutations, put(key(7, string(sort)), "v").Mutations...)
			}
			if _, err := c.on(id(0)).Write(context.Background(), w); (err == nil) != fine {
				t.Errorf("keys %s: %v", sorts, err)
			}
		}
	})
}
