package replica_test

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/store"
)

// readAll reads the rows in one batch and counts them in another, with an absent row after each.
func (c *cluster) readAll(ctx context.Context, on p2p.NodeID, written map[store.Key]string) {
	c.t.Helper()
	var ks []store.Key
	var rs []store.Range
	for _, k := range slices.SortedFunc(maps.Keys(written), store.Key.Compare) {
		ks = append(ks, k, key(int(k.Slot), "absent"))
	}
	for _, k := range ks {
		rs = append(rs, store.Range{Slot: k.Slot, Family: k.Family, Prefix: k.Sort, Limit: 10})
	}
	rows, err := c.on(on).GetMany(ctx, ks)
	if err != nil {
		c.t.Fatal(err)
	}
	counts, err := c.on(on).CountMany(ctx, rs)
	if err != nil {
		c.t.Fatal(err)
	}
	for i, k := range ks {
		if birth, _ := rows[i].Last(); string(birth.Value) != written[k] || counts[i] != 1-i%2 {
			c.t.Fatalf("%v is %.20q and counts as %d, want %.20q", k, birth.Value, counts[i], written[k])
		}
	}
}

// readsBy returns how many reads of any kind a node has sent to each peer.
func (c *cluster) readsBy(from p2p.NodeID, during func()) map[p2p.NodeID]int64 {
	c.net.ResetTraffic()
	during()
	reads := map[p2p.NodeID]int64{}
	for flow, volume := range c.net.Traffic() {
		if flow.From == from && slices.Contains([]string{"replica/read", "replica/lookup/2", "replica/renew/6", "replica/fill/6"}, flow.Protocol) {
			reads[flow.To] += volume.Messages
		}
	}
	return reads
}

func TestBatchReadSendsOneRequestEachToFewPeers(t *testing.T) {
	t.Parallel()
	simulateBits(t, 6, 6, lan, func(c *cluster) {
		written := c.fill(200, "v")
		c.settle()
		ks := slices.Collect(maps.Keys(written))
		reads := c.readsBy(id(0), func() {
			if _, err := c.on(id(0)).GetMany(c.t.Context(), ks); err != nil {
				t.Fatal(err)
			}
		})
		// Any three of the five peers together have every partition that this node lacks.
		if len(reads) > 3 || slices.Max(slices.Collect(maps.Values(reads))) > 1 {
			t.Errorf("asked %v", reads)
		}
		c.readAll(c.t.Context(), id(0), written)
		c.readAll(quorum(), id(0), written)
	})
}

func TestBatchReadFailsOverWhenPeerHangsOrCrashes(t *testing.T) {
	t.Parallel()
	for name, fail := range map[string]func(*cluster, p2p.NodeID){"hangs": (*cluster).hang, "is gone": (*cluster).crash} {
		for peer := 1; peer < 6; peer++ {
			simulateBits(t, 6, 6, noFailureDetection, func(c *cluster) {
				written := c.fill(200, "v")
				c.settle()
				fail(c, id(peer))
				fail(c, id(peer%5+1))
				began := time.Now()
				if c.readAll(c.t.Context(), id(0), written); time.Since(began) > time.Second/2 {
					t.Errorf("%s %s: the reads took %v", id(peer), name, time.Since(began))
				}
			})
		}
	}
}

func TestABatchMayBeLargerThanAMessage(t *testing.T) {
	t.Parallel()
	simulateBits(t, 6, 4, lan, func(c *cluster) {
		written := c.fill(64, strings.Repeat("v", 200<<10))
		c.settle()
		c.readAll(c.t.Context(), id(0), written)
	})
}

func TestNonOwnerHandlesOversizedReads(t *testing.T) {
	t.Parallel()
	simulate(t, 4, lan, func(c *cluster) {
		ctx := c.t.Context()
		away, owners, _ := c.away()
		slot, ks, many := int(away.Slot), []store.Key{key(int(away.Slot), strings.Repeat("k", store.MaxSort+1))}, store.Write{}
		for i := range 7 { // more than a message holds
			ks = append(ks, key(slot, fmt.Sprint("large", i)))
			c.write(ctx, owners[0], put(ks[i+1], strings.Repeat("v", 200<<10)))
		}
		for i := range 5000 { // more than one request may ask for
			if many.Mutations = append(many.Mutations, put(key(slot, fmt.Sprint("small", i)), "").Mutations...); i%1000 == 999 {
				c.write(ctx, owners[0], many)
				many = store.Write{}
			}
		}
		c.settle()
		for _, ctx := range []context.Context{ctx, store.WithRequest(ctx, &store.Request{Brief: true})} {
			if _, err := c.on(id(0)).Get(ctx, ks[0]); !errors.Is(err, store.ErrNotFound) {
				t.Errorf("a key that is too long: %v", err)
			}
			if rows, err := c.on(id(0)).GetMany(ctx, ks); err != nil || len(rows) != 8 || rows[0].Exists() || !rows[7].Exists() {
				t.Errorf("%d rows, %v", len(rows), err)
			}
			for limit, want := range map[int]int{6: 6, 4500: 4500, store.Slots: 5007} {
				found, err := c.on(id(0)).Scan(ctx, store.Range{Slot: away.Slot, Family: away.Family, Limit: limit})
				if err != nil || len(slices.CompactFunc(found, func(a, b store.Entry) bool { return a.Key == b.Key })) != want {
					t.Errorf("a scan of up to %d rows: %d, %v", limit, len(found), err)
				}
			}
		}
	})
}

func TestBatchReadSeesSessionWrites(t *testing.T) {
	t.Parallel()
	simulateBits(t, 6, 6, noFailureDetection, func(c *cluster) {
		k, owners, _ := c.away()
		written := c.fill(50, "v")
		c.settle()
		c.net.Partition(owners[:1], owners[1:])
		ctx, _ := session(1, "")
		c.write(ctx, owners[0], put(k, "on one owner"))
		written[k] = "on one owner"
		for range 10 {
			c.readAll(ctx, id(0), written)
		}
	})
}
