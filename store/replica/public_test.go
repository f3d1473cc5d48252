package replica_test

import (
	"fmt"
	"slices"
	"testing"

	"grapevine/crdt"
	"grapevine/p2p/simnet"
	"grapevine/store"
)

func TestPublicIndexIncludesRowsWrittenByAnyBuild(t *testing.T) {
	t.Parallel()
	simulate(t, 1, simnet.Options{}, func(c *cluster) {
		isPublic := func(_ store.Family, row crdt.Row) bool { return string(row.Births[0].Value) == "public" }
		var want []store.Key
		for round, public := range []func(store.Family, crdt.Row) bool{nil, isPublic, nil, isPublic} {
			c.public = public
			c.crash(id(0))
			c.start(id(0))
			c.settle()
			of := func(name string) store.Key {
				return store.Key{Slot: store.Slot(round << 14), Family: indexed, Sort: fmt.Sprint(round, name)}
			}
			for _, w := range []store.Write{put(of("a"), "private"), put(of("b"), "public"), put(of("c"), "public"), remove(of("b"))} {
				c.write(c.t.Context(), id(0), w)
			}
			want = append(want, of("c"))
			found, _, err := c.on(id(0)).ScanIndex(c.t.Context(), store.IndexRange{Family: indexed, Public: true, Limit: len(want)})
			if public != nil && (err != nil || !slices.Equal(keysOfEntries(found), want)) {
				t.Errorf("round %d: found %v, want %v: %v", round, keysOfEntries(found), want, err)
			}
		}
	})
}
