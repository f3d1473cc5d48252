package replica_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/store"
	"grapevine/store/memdb"
)

// TestSnapshotIncludesLastRow varies where a page reaches the size limit of one commit: rows with
// long keys are larger in the engine than in a page.
func TestSnapshotIncludesLastRow(t *testing.T) {
	for rows := 148; rows < 158; rows++ {
		simulate(t, 3, lan, func(c *cluster) {
			written := map[store.Key]string{}
			for i := range rows {
				k := key(1, strings.Repeat("x", store.MaxSort-4)+fmt.Sprintf("%04d", i))
				c.write(context.Background(), id(0), put(k, "v"))
				written[k] = "v"
			}
			c.quiet()
			c.crash(id(2))
			c.nodes[id(2)].db = memdb.New()
			c.start(id(2))
			c.settle()
			c.serves(written)
		})
	}
}

// interruptSnapshot writes several pages of rows, and calls afterPruning when no node logs them any more. The third
// node then begins a snapshot from the first, which crashes. The second returns with a disk from before the pruning,
// and sends what it logs.
func (c *cluster) interruptSnapshot(afterPruning func()) (written map[store.Key]string) {
	written = map[store.Key]string{}
	for i := range 120 {
		k, v := key(0, fmt.Sprintf("b-%03d", i)), strings.Repeat("v", 20<<10)
		c.write(context.Background(), id(0), put(k, v))
		written[k] = v
	}
	writes := c.on(id(0)).Status()[0].Writes
	awaitWrites := func(node p2p.NodeID) {
		c.eventually(fmt.Sprint(node, " has these writes"), func() error {
			if c.on(node).Status()[0].Writes < writes {
				return errors.New("not yet")
			}
			return nil
		})
	}
	awaitWrites(id(1))
	old := c.nodes[id(1)].db.Clone() // it has all of this in its log
	c.quiet()
	afterPruning()
	c.quiet()
	c.crash(id(1))
	c.crash(id(2))
	c.nodes[id(2)].db = memdb.New()
	time.Sleep(2 * time.Second)
	c.start(id(2))
	for taken := int64(0); taken == 0; time.Sleep(200 * time.Microsecond) {
		for _, p := range c.on(id(2)).Status() {
			if p.Transfer != nil && p.Transfer.Snapshot {
				taken = p.Transfer.Rows
			}
		}
	}
	c.crash(id(0))
	c.nodes[id(1)].db = old
	c.start(id(1))
	awaitWrites(id(2))
	return written
}

// TestRemovedRowStaysRemovedDuringSnapshot interrupts a snapshot after a row that was removed
// earlier. A node that missed the removal sends the row's birth before the snapshot resumes.
func TestRemovedRowStaysRemovedDuringSnapshot(t *testing.T) {
	simulate(t, 3, lan, func(c *cluster) {
		ctx := context.Background()
		first := key(0, "a")
		c.write(ctx, id(0), put(first, "old"))
		rest := c.interruptSnapshot(func() { c.write(ctx, id(0), remove(first)) })
		c.start(id(0))
		c.settle()
		for n := range 3 {
			if got := c.value(ctx, id(n), first); got != "" {
				t.Errorf("node %d brings it back as %q", n, got)
			}
		}
		c.serves(rest)
	})
}

func TestAnInterruptedSnapshotEndsWhenItsWritesComeFromALog(t *testing.T) {
	simulate(t, 3, lan, func(c *cluster) {
		written := c.interruptSnapshot(func() {})
		c.eventually("the change feed can read the copy", func() error {
			if _, _, ok := c.on(id(2)).Copy(0); !ok {
				return errors.New("not yet")
			}
			return nil
		})
		c.start(id(0))
		c.settle()
		c.serves(written)
		c.quiet() // its log is pruned again
	})
}

func TestAnInterruptedSnapshotEndsWhenItsWritesAreOnNoDisk(t *testing.T) {
	simulate(t, 3, lan, func(c *cluster) {
		written := c.interruptSnapshot(func() { c.write(context.Background(), id(0), put(key(0, "z"), "lost")) })
		c.nodes[id(0)].db = memdb.New()
		c.start(id(0))
		c.settle()
		c.serves(written)
		c.quiet()
		if _, _, ok := c.on(id(2)).Copy(0); !ok {
			t.Error("the change feed cannot read the copy")
		}
	})
}

// A node that has clients pauses after each page. Maintenance runs during some of those pauses.
func TestABusyNodeTakesOneSnapshotOfEachPartition(t *testing.T) {
	const bits, filled = 6, 63
	simulateBits(t, bits, 3, lan, func(c *cluster) {
		empty := c.nodes[id(2)].db.Clone()
		for p := 1; p <= filled; p++ { // one page each; the node serves the first partition at once
			c.write(c.t.Context(), id(0), put(key(p<<(16-bits), "k"), "v"))
		}
		c.quiet()
		var pages atomic.Int64
		count := func(_, _ p2p.NodeID, protocol string) {
			if strings.HasPrefix(protocol, "replica/snapshot/call") {
				pages.Add(1)
			}
		}
		c.calling.Store(&count)
		c.crash(id(2))
		c.nodes[id(2)].db = empty
		c.net.SetAll(simnet.Conditions{MinDelay: 100 * time.Millisecond, MaxDelay: 120 * time.Millisecond})
		c.start(id(2))
		c.eventually("it has every partition", func() error {
			c.write(c.t.Context(), id(2), put(key(0, "busy"), "v"))
			if _, _, ok := c.on(id(2)).Copy(filled); !ok {
				return errors.New("not yet")
			}
			return nil
		})
		c.settle()
		if got := pages.Load(); got != filled {
			t.Errorf("it asked for %d pages of %d partitions", got, filled)
		}
	})
}

// TestSnapshotFinishesWhileRowsAreReplaced uses rows that each mark a birth that the snapshot makes
// known, and that together are too large for one commit.
func TestSnapshotFinishesWhileRowsAreReplaced(t *testing.T) {
	simulate(t, 3, lan, func(c *cluster) {
		empty := c.nodes[id(2)].db.Clone() // except for the ring view
		written := map[store.Key]string{}
		for i := range 400 {
			k := key(0, fmt.Sprintf("k-%03d", i))
			c.write(context.Background(), id(0), put(k, "old"))
			written[k] = strings.Repeat("v", 3<<10)
		}
		c.quiet()
		c.crash(id(2))
		c.nodes[id(2)].db = empty
		time.Sleep(2 * time.Second)
		c.start(id(2))
		c.net.CutOneWay(id(2), id(0)) // it receives writes and cannot request any
		c.net.CutOneWay(id(2), id(1))
		for k, v := range written {
			c.write(context.Background(), id(0), put(k, v))
		}
		c.net.Heal()
		c.settle()
		c.serves(written)
		c.quiet()
	})
}
