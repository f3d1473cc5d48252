package replica_test

import (
	"context"
	"fmt"
	"maps"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/store"
	"grapevine/store/memdb"
)

func anyFamily(store.Family) bool { return true }

// stages are the Config.Stages of all nodes. They make progress only when a test saves their cursors.
var stages = []store.Stage{{Consumer: "first", Reads: anyFamily}, {Consumer: "second", Reads: anyFamily}}

// finish makes a stage finish all changes on the running nodes.
func (c *cluster) finish(stage int) {
	c.settle()
	for _, n := range c.running() {
		if err := n.store.SaveCursor(context.Background(), stages[stage].Consumer, n.store.Last()); err != nil {
			c.t.Fatal(err)
		}
	}
}

// replaceDisk restarts a node with an empty disk, and waits until it has caught up.
func (c *cluster) replaceDisk(node p2p.NodeID) {
	if c.nodes[node].up {
		c.crash(node)
	}
	c.nodes[node].db = memdb.New()
	c.start(node)
	c.settle()
}

// expectWork checks the rows that a node's log leaves to the stages, and how many are done with each.
func (c *cluster) expectWork(node p2p.NodeID, want map[string]int) {
	c.t.Helper()
	changes, err := c.on(node).Changes(context.Background(), 0, 1<<20)
	got := map[string]int{}
	for _, change := range changes {
		for _, k := range change.Keys {
			if change.Done < len(stages) {
				got[k.Sort] = change.Done
			}
		}
	}
	if err != nil || !maps.Equal(got, want) {
		c.t.Errorf("%s has the work %v, want %v: %v", node, got, want, err)
	}
}

func TestOnlyUnfinishedWorkMovesWithAPartition(t *testing.T) {
	for _, by := range []string{"snapshot", "dots"} {
		t.Run(by, func(t *testing.T) {
			simulate(t, 3, lan, func(c *cluster) {
				if by == "dots" {
					c.crash(id(2))
					time.Sleep(2 * time.Second)
				}
				ctx := context.Background()
				c.write(ctx, id(0), put(key(1, "finished"), "v"))
				c.write(ctx, id(0), put(key(1, "removed"), "v"))
				c.finish(0)
				c.finish(1)
				c.write(ctx, id(0), put(key(1, "half"), "v"))
				c.finish(0)
				c.write(ctx, id(0), put(key(1, "new"), "v"))
				c.write(ctx, id(0), remove(key(1, "removed")))
				time.Sleep(15 * time.Second) // longer than batches are pushed, or stable dots are logged
				want := map[string]int{"half": 1, "new": 0, "removed": 0}
				for _, n := range []int{2, 1, 0} { // in the end, no disk has seen the writes themselves
					c.replaceDisk(id(n))
					c.expectWork(id(n), want)
				}
				c.crash(id(0))
				c.start(id(0))
				c.expectWork(id(0), want)
			})
		})
	}
}

func TestRowsFromOwnersThatReportNoProgressCountAsUnfinished(t *testing.T) {
	simulate(t, 3, lan, func(c *cluster) {
		c.lacking = map[p2p.NodeID]string{id(0): "progress", id(1): "progress"}
		for node := range c.lacking {
			c.crash(node)
			c.start(node)
		}
		c.settle()
		c.write(context.Background(), id(2), put(key(1, "row"), "v"))
		c.finish(0)
		c.finish(1)
		c.quiet()
		c.replaceDisk(id(2))
		c.expectWork(id(2), map[string]int{"row": 0})
	})
}

func TestReturningOwnerInheritsNoProgress(t *testing.T) {
	simulate(t, 3, lan, func(c *cluster) {
		c.crash(id(2))
		time.Sleep(2 * time.Second)
		c.write(context.Background(), id(0), put(key(1, "missed"), "v"))
		c.finish(0)
		c.finish(1)
		time.Sleep(15 * time.Second) // longer than batches are pushed
		c.start(id(2))
		c.settle()
		c.expectWork(id(2), map[string]int{"missed": 0})
	})
}

// countingEngine counts the entries that are read, and the bytes that are written.
type countingEngine struct {
	store.Engine
	reads, written *atomic.Int64
}

type countingSnapshot struct {
	store.Snapshot
	reads *atomic.Int64
}

func (e countingEngine) View(fn func(store.Snapshot) error) error {
	return e.Engine.View(func(s store.Snapshot) error { return fn(countingSnapshot{s, e.reads}) })
}

func (e countingEngine) Commit(ctx context.Context, b *store.Batch) error {
	for _, op := range b.Ops {
		e.written.Add(int64(len(op.Key) + len(op.Value)))
	}
	return e.Engine.Commit(ctx, b)
}

func (s countingSnapshot) Get(key []byte) ([]byte, bool, error) {
	s.reads.Add(1)
	return s.Snapshot.Get(key)
}

func (s countingSnapshot) Scan(prefix, from []byte, reverse bool, fn func(key, value []byte) bool) error {
	return s.Snapshot.Scan(prefix, from, reverse, func(key, value []byte) bool {
		s.reads.Add(1)
		return fn(key, value)
	})
}

func TestNewCopyReadsNoRowsAndWritesLittleElse(t *testing.T) {
	simulate(t, 2, lan, func(c *cluster) {
		const rows = 4000
		for slot := range 8 {
			var w store.Write
			for i := range rows / 8 {
				k := store.Key{Slot: store.Slot(slot), Family: unstamped, Sort: fmt.Sprintf("%x", uint64(i)*0x9e3779b97f4a7c15)}
				w.Mutations = append(w.Mutations, store.Mutation{Key: k, Op: store.Put})
			}
			c.write(context.Background(), id(0), w)
		}
		c.finish(0)
		c.finish(1)
		c.quiet()
		var reads, written atomic.Int64
		c.engines = func(e store.Engine) store.Engine { return countingEngine{e, &reads, &written} }
		joined := c.start(id(2)).store
		for !joined.Active() {
			time.Sleep(10 * time.Millisecond)
		}
		if stored := joined.Status()[0].Bytes; reads.Load() > rows/20 || written.Load() > stored*11/10 {
			t.Errorf("%d entries read and %d bytes written, for %d rows of %d bytes", reads.Load(), written.Load(), rows, stored)
		}
		c.settle()
	})
}

func TestNodesThatJoinAtOnceInstallFewViews(t *testing.T) {
	simulate(t, 1, lan, func(c *cluster) {
		const nodes = 24 // each changes the ring twice
		for i := 1; i < nodes; i++ {
			c.start(id(i))
		}
		c.settle()
		announced := 0
		for flow, volume := range c.net.Traffic() {
			if flow.Protocol == "ring" {
				announced += int(volume.Messages)
			}
		}
		if each := announced / nodes / (nodes - 1); each > nodes*3/4 {
			t.Errorf("a node installs and announces %d views", each)
		}
	})
}
