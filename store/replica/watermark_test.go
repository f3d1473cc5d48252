package replica_test

import (
	"fmt"
	"maps"
	"slices"
	"sync"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/watermark"
)

// sourcesOf returns the sources of a node, each with a slot that it publishes.
func sourcesOf(c *cluster, subscriber p2p.NodeID) map[p2p.NodeID]int {
	place, seen, slots := c.on(subscriber).Ring(), map[string]bool{}, map[p2p.NodeID]int{}
	for slot := 0; slot < 1<<16; slot += 1 << (16 - c.bits) {
		owners := place.Owners(place.PartitionOf(store.Slot(slot)))
		set := fmt.Sprint(slices.Sorted(slices.Values(owners))) // its first partition decides the source
		if !seen[set] && !slices.Contains(owners, subscriber) {
			slots[owners[0]] = slot
		}
		seen[set] = true
	}
	return slots
}

// pollWhileAllWrite keeps all sources of a reader's node busy, while the reader follows the watermark. It fails if a
// write reaches that node below the watermark, and returns how often the node has asked each peer once it was busy.
func pollWhileAllWrite(c *cluster, reader p2p.NodeID) map[p2p.NodeID]int {
	const warmUp, busyTime = 3 * time.Second, 2 * time.Second
	ctx, marks, began := c.t.Context(), c.on(reader).Watermarks(), time.Now()
	c.on(reader).Follow(ctx)
	var mu sync.Mutex
	asked, arrived, written := map[p2p.NodeID]int{}, map[store.Key]bool{}, map[store.Key]time.Time{}
	c.calling.Store(new(func(from, to p2p.NodeID, protocol string) {
		mu.Lock()
		defer mu.Unlock()
		if from == reader && protocol == "replica/watermark" && time.Since(began) > warmUp {
			asked[to]++
		}
	}))
	c.listening.Store(new(func(at p2p.NodeID, e store.Event) {
		mu.Lock()
		defer mu.Unlock()
		for _, row := range e.Rows {
			arrived[row.Key] = arrived[row.Key] || at == reader
		}
	}))
	var writers sync.WaitGroup
	defer writers.Wait()
	nodes := c.running()
	for _, slot := range sourcesOf(c, reader) {
		writers.Go(func() {
			for i := 0; time.Since(began) < warmUp+busyTime+time.Second; i++ {
				n := nodes[1+i%(len(nodes)-1)]
				k, span := key(slot, fmt.Sprint(n.id, i)), n.store.Watermarks().Begin(watermark.Writing)
				mu.Lock()
				written[k] = time.Now()
				mu.Unlock()
				_, err := n.store.Write(ctx, put(k, "new"))
				if span.End(); err != nil {
					c.t.Errorf("write on %s: %v", n.id, err)
				}
				time.Sleep(45 * time.Millisecond)
			}
		})
	}
	var mark time.Time
	for time.Since(began) < warmUp+busyTime {
		time.Sleep(10 * time.Millisecond)
		mark = marks.Await(ctx, watermark.Posts, time.Now().Add(-time.Millisecond), false)
		mu.Lock()
		maps.DeleteFunc(written, func(k store.Key, at time.Time) bool {
			if at.Before(mark) && !arrived[k] {
				c.t.Errorf("%s is still on its way, %s below the watermark", k.Sort, mark.Sub(at))
			}
			return at.Before(mark)
		})
		mu.Unlock()
	}
	if lag := time.Since(mark); lag > 500*time.Millisecond {
		c.t.Errorf("the watermark is %s behind", lag)
	}
	mu.Lock()
	defer mu.Unlock()
	return maps.Clone(asked)
}

func TestABusySourceIsNotAskedForItsWork(t *testing.T) {
	simulateBits(t, 6, 6, lan, func(c *cluster) {
		reader := id(0)
		sources := slices.Sorted(maps.Keys(sourcesOf(c, reader)))
		asked := pollWhileAllWrite(c, reader)
		for _, n := range c.running()[1:] {
			if isAsked := asked[n.id] > 0; isAsked == slices.Contains(sources, n.id) {
				c.t.Errorf("%s is asked %d times; the sources are %v", n.id, asked[n.id], sources)
			}
		}
	})
}

// readOwnWrites has the nodes write in turn for a second, and each writer wait for the watermark to pass its write.
func readOwnWrites(c *cluster, nodes []*node) {
	const writes = 200
	var writers sync.WaitGroup
	waits := make([]time.Duration, writes)
	for i := range writes {
		time.Sleep(time.Second / writes)
		n, ctx := nodes[i%len(nodes)], c.t.Context()
		writers.Go(func() {
			if _, err := n.store.Write(ctx, put(key(i*997%(1<<16), "row"), "new")); err != nil {
				c.t.Errorf("write on %s: %v", n.id, err)
			}
			written := time.Now()
			n.store.Watermarks().Await(ctx, watermark.Posts, written, true)
			waits[i] = time.Since(written)
		})
	}
	writers.Wait()
	if longest := slices.Max(waits); longest > time.Second {
		c.t.Errorf("a reader has waited %s for its own write", longest)
	}
}

// Its disk is slow, so it still has batches to apply when it ceases to own their partitions.
func TestALeavingNodeDoesNotHoldTheWatermarkBack(t *testing.T) {
	simulate(t, 5, lan, func(c *cluster) {
		leaver := c.nodes[id(4)]
		leaver.db.Slow(20 * time.Millisecond)
		if err := leaver.store.Leave(); err != nil {
			c.t.Fatal(err)
		}
		readOwnWrites(c, c.running()[:4])
	})
}

func TestAnOwnerWithAFullDiskDoesNotHoldTheWatermarkBack(t *testing.T) {
	simulate(t, 3, lan, func(c *cluster) {
		c.nodes[id(2)].db.Fill(true)
		readOwnWrites(c, c.running()[:2])
	})
}
