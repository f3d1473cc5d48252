package replica_test

import (
	"context"
	"fmt"
	"slices"
	"testing"

	"grapevine/store"
)

func TestWriteToManyRowsOfOneListChangesExactlyThose(t *testing.T) {
	simulate(t, 3, lan, func(c *cluster) {
		// Every step-th of 200 keys is removed, last first. A third of them never existed.
		for slot, step := range []int{1, 2, 7, 20} {
			var puts, removals store.Write
			var want []string
			for i := range 200 {
				k := store.Key{Slot: store.Slot(slot), Family: unstamped, Sort: fmt.Sprintf("%03d", i)}
				if i%3 != 0 {
					puts.Mutations = append(puts.Mutations, store.Mutation{Key: k, Op: store.Put})
				}
				if i%step == 0 && i != 100 {
					removals.Mutations = append(removals.Mutations, store.Mutation{Key: k, Op: store.Remove})
				} else if i%3 != 0 {
					want = append(want, k.Sort)
				}
			}
			slices.Reverse(removals.Mutations)
			c.write(everywhere(), id(0), puts)
			c.write(everywhere(), id(1), removals)
			for node := range 3 {
				left, err := c.on(id(node)).Scan(context.Background(), store.Range{Slot: store.Slot(slot), Family: unstamped, Limit: 200})
				if err != nil || !slices.EqualFunc(left, want, func(e store.Entry, sort string) bool { return e.Key.Sort == sort }) {
					t.Errorf("with step %d, node %d has %d rows instead of %d: %v", step, node, len(left), len(want), err)
				}
			}
		}
		c.settle()
	})
}
