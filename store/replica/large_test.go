package replica_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/store"
)

// withEdge runs a test on an edge node and three nodes that own every partition.
func withEdge(t *testing.T, test func(c *cluster, edge p2p.NodeID)) {
	t.Helper()
	simulate(t, 3, simnet.Options{}, func(c *cluster) {
		c.edges = map[p2p.NodeID]bool{id(3): true}
		<-c.start(id(3)).store.Serving()
		test(c, id(3))
	})
}

// largeRows writes 100 rows of an indexed family in one slot, which fill three messages.
func (c *cluster) largeRows() (keys []store.Key) {
	ctx := store.WithRequest(c.t.Context(), &store.Request{Durability: store.All})
	for n := range 100 {
		keys = append(keys, store.Key{Slot: 7, Family: indexed, Sort: fmt.Sprintf("%03d", n)})
		c.write(ctx, id(0), put(keys[n], strings.Repeat("x", 30_000)))
	}
	return keys
}

func keysOfEntries(entries []store.Entry) (keys []store.Key) {
	for _, e := range entries {
		keys = append(keys, e.Key)
	}
	return keys
}

func TestAnIndexScanReturnsMoreRowsThanFitIntoAMessage(t *testing.T) {
	t.Parallel()
	withEdge(t, func(c *cluster, edge p2p.NodeID) {
		keys := c.largeRows()
		for _, r := range []store.IndexRange{{}, {Reverse: true}, {KeysOnly: true}} {
			r.Family, r.Limit = indexed, 90
			want := slices.Clone(keys)
			if r.Reverse {
				slices.Reverse(want)
			}
			c.net.ResetTraffic()
			found, coverage, err := c.on(edge).ScanIndex(c.t.Context(), r)
			if err != nil || coverage.Answered != coverage.Asked || !slices.Equal(keysOfEntries(found), want[:r.Limit]) {
				t.Errorf("%+v: %d rows, %+v, %v", r, len(found), coverage, err)
			}
			if sent := c.bytesTo(edge, "replica/read"); r.KeysOnly != (sent < 30_000) {
				t.Errorf("%+v: the replies have %d bytes", r, sent)
			}
		}
	})
}

func TestScanUnseenReturnsLargeRowsOnNonOwner(t *testing.T) {
	t.Parallel()
	withEdge(t, func(c *cluster, edge p2p.NodeID) {
		keys := c.largeRows()
		news, _, err := c.on(edge).ScanUnseen(c.t.Context(), store.Range{Slot: 7, Family: indexed, Limit: 200}, causal.NewVector())
		if err != nil || !slices.Equal(keysOfEntries(news), keys) {
			t.Errorf("%d of %d rows: %v", len(news), len(keys), err)
		}
	})
}

func TestABatchMayHaveMoreKeysThanFitIntoAMessage(t *testing.T) {
	t.Parallel()
	withEdge(t, func(c *cluster, edge p2p.NodeID) {
		var keys []store.Key
		var ranges []store.Range
		for n := range 1200 { // adjacent keys share neither a prefix nor a suffix
			k := key(7, strings.Repeat(fmt.Sprintf("%d%04d%d", n%2, n, n%2), store.MaxSort/6))
			keys, ranges = append(keys, k), append(ranges, store.Range{Slot: k.Slot, Family: k.Family, Prefix: k.Sort, Limit: 1})
		}
		const present = 1100
		c.write(store.WithRequest(c.t.Context(), &store.Request{Durability: store.All}), id(0), put(keys[present], "v"))
		rows, err := c.on(edge).GetMany(c.t.Context(), keys)
		if err != nil || len(rows) != len(keys) || slices.IndexFunc(rows, crdt.Row.Exists) != present {
			t.Errorf("%d of %d rows: %v", len(rows), len(keys), err)
		}
		counts, err := c.on(edge).CountMany(c.t.Context(), ranges)
		if err != nil || len(counts) != len(ranges) || slices.Index(counts, 1) != present {
			t.Errorf("%d of %d counts: %v", len(counts), len(ranges), err)
		}
	})
}

// A batch of jobs is one small write, and each job may get a large result afterwards.
func TestCatchUpHandlesWriteWhoseRowsExceedMessageLimit(t *testing.T) {
	t.Parallel()
	simulate(t, 3, simnet.Options{}, func(c *cluster) {
		var batch store.Write
		for n := range 100 {
			batch.Mutations = append(batch.Mutations, put(key(7, fmt.Sprint(n)), "small").Mutations...)
		}
		c.write(c.t.Context(), id(0), batch)
		c.settle()
		c.crash(id(2))
		c.write(c.t.Context(), id(0), batch) // it also ends births that the absent owner has
		for _, m := range batch.Mutations {
			c.write(c.t.Context(), id(0), edit(m.Key, 1, strings.Repeat("x", 16_000)))
		}
		for _, n := range []p2p.NodeID{id(0), id(1)} { // so that they do not resend any batch
			c.crash(n)
		}
		for n := range 3 {
			c.start(id(n))
		}
		c.settle()
	})
}

func TestAChangeThatCameWithAnInterruptedFetchReachesTheOtherOwner(t *testing.T) {
	t.Parallel()
	simulate(t, 3, lan, func(c *cluster) {
		c.takesOne.Store(true)
		changed := key(0, "a")
		c.crash(id(2))
		c.write(c.t.Context(), id(0), put(changed, "old"))
		for n := range 120 { // many pages
			c.write(c.t.Context(), id(0), put(key(0, fmt.Sprint("b-", n)), strings.Repeat("v", 20<<10)))
		}
		time.Sleep(time.Second)
		c.crash(id(1))
		c.write(c.t.Context(), id(0), put(changed, "new"))
		c.crash(id(0)) // so that it resends no batch
		c.start(id(0))
		c.start(id(2))
		for c.on(id(2)).Status()[0].Rows == 0 {
			time.Sleep(200 * time.Microsecond)
		}
		c.crash(id(0)) // the first page had the new value, but not its dot
		c.start(id(1))
		c.serves(map[store.Key]string{changed: "new"})
	})
}
