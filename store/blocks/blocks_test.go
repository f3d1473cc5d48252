package blocks_test

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/store"
	"grapevine/store/blocks"
	"grapevine/store/ring"
)

// cluster has nodes in virtual time, whose rows are always equal.
type cluster struct {
	*testing.T
	net   *simnet.Network
	nodes []*member

	mu   sync.Mutex
	view *ring.View
	now  *ring.Ring      // of view
	used []store.BlockID // ascending

	takesOne bool // as with --min-copies 1
}

type member struct {
	*blocks.Store
	id   p2p.NodeID
	disk blocks.Disk
	stop func()
}

func inCluster(t *testing.T, nodes int, test func(*cluster)) {
	t.Parallel()
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{T: t, net: simnet.New(simnet.Options{}), view: ring.NewView(ring.Cluster{ID: "test", PartitionBits: 4, Copies: 3})}
		defer c.net.Close()
		for i := range nodes {
			c.nodes = append(c.nodes, &member{id: p2p.NodeID(fmt.Sprintf("node-%c", 'a'+i)), disk: new(blocks.Memory)})
			c.set(i, ring.Active)
		}
		for i := range nodes {
			c.start(i)
			defer func() { c.nodes[i].stop() }()
		}
		time.Sleep(10 * time.Second)
		test(c)
	})
}

func (c *cluster) set(i int, state ring.State) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.view = c.view.Clone()
	c.view.Set(ring.Member{Node: c.nodes[i].id, Replica: 1, State: state, Weight: 100, Epoch: 1})
	c.now = ring.New(c.view)
}

// stay makes a leaving node active again.
func (c *cluster) stay(i int) {
	c.nodes[i].Stay()
	c.mu.Lock()
	c.view = c.view.Clone()
	c.view.Set(ring.Member{Node: c.nodes[i].id, Replica: 1, State: ring.Active, Weight: 100, Epoch: 2})
	c.now = ring.New(c.view)
	c.mu.Unlock()
}

func (c *cluster) ring() *ring.Ring {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.now
}

func (c *cluster) uses(from store.BlockID, limit int) ([]store.BlockID, bool, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	i, _ := slices.BinarySearchFunc(c.used, from, compare)
	rest := c.used[i:]
	return slices.Clone(rest[:min(limit, len(rest))]), len(rest) > limit, nil
}

// confirms is the rule of rows for a default write. The tests ask for other durabilities only where they fail.
func (c *cluster) confirms(ctx context.Context, copies int, isOpen bool) bool {
	isSmall := len(c.ring().Ranked(0)) <= 2
	return store.RequestOf(ctx) == nil && copies > 0 && (c.takesOne || isSmall && !isOpen)
}

func compare(a, b store.BlockID) int { return bytes.Compare(a[:], b[:]) }

func (c *cluster) start(i int) {
	m := c.nodes[i]
	net := c.net.Join(m.id, p2p.Addrs{})
	m.Store = blocks.New(blocks.Config{
		Disk: m.disk, Transport: net.Transport(), Ring: c.ring, Alive: net.Members().Alive, Used: c.uses,
		Confirms: c.confirms,
		Serves:   func(store.Partition) bool { return true },
		Order:    func(nodes []p2p.NodeID) []p2p.NodeID { return nodes },
	})
	ctx, cancel := context.WithCancel(context.Background())
	var runs sync.WaitGroup
	runs.Go(func() { m.Run(ctx) })
	runs.Go(func() { m.Scrub(ctx) })
	m.stop = func() { cancel(); runs.Wait() }
}

// put stores blocks and makes rows reference them.
func (c *cluster) put(ctx context.Context, at, number int) (ids []store.BlockID) {
	c.Helper()
	for i := range number {
		data := make([]byte, 1000)
		rand.NewChaCha8([32]byte{byte(i), byte(i >> 8), byte(at)}).Read(data)
		id, err := c.nodes[at].Put(ctx, data)
		if err != nil {
			c.Fatal(err)
		}
		ids = append(ids, id)
	}
	c.use(ids)
	return ids
}

func (c *cluster) use(ids []store.BlockID) {
	c.mu.Lock()
	c.used = append(c.used, ids...)
	slices.SortFunc(c.used, compare)
	c.mu.Unlock()
	for _, m := range c.nodes {
		_ = m.Changed(c.Context(), ids) // an unreachable node catches up in a later pass
	}
}

// holders returns which nodes have a block.
func (c *cluster) holders(id store.BlockID) (ids []p2p.NodeID) {
	for _, m := range c.nodes {
		if m.disk.Has(id) {
			ids = append(ids, m.id)
		}
	}
	slices.Sort(ids)
	return ids
}

// checkPlacement checks that the owners have the blocks and that no other node does.
func (c *cluster) checkPlacement(ids []store.BlockID) {
	c.Helper()
	r := c.ring()
	for _, id := range ids {
		owners := slices.Sorted(slices.Values(r.Owners(r.PartitionOf(id.Slot()))))
		if got := c.holders(id); !slices.Equal(got, owners) {
			c.Errorf("block %s is on %v, and its owners are %v", id, got, owners)
		}
	}
}

func TestBlockIsOnTwoOwnersAfterPutAndAllOnceReferenced(t *testing.T) {
	inCluster(t, 5, func(c *cluster) {
		request := &store.Request{}
		id, err := c.nodes[0].Put(store.WithRequest(c.Context(), request), []byte("hello"))
		if err != nil {
			c.Fatal(err)
		}
		if copies, _ := request.Copies(); copies != 2 || len(c.holders(id)) != 2 {
			c.Errorf("%d copies were acknowledged, and %v have the block", copies, c.holders(id))
		}
		c.use([]store.BlockID{id})
		c.checkPlacement([]store.BlockID{id})
		for _, m := range c.nodes {
			if data, err := m.Get(c.Context(), id); err != nil || string(data) != "hello" {
				c.Errorf("%s reads %q, %v", m.id, data, err)
			}
		}
		if _, err := c.nodes[0].Get(c.Context(), store.BlockID{1}); !errors.Is(err, store.ErrNotFound) {
			c.Errorf("a block that never was: %v", err)
		}
	})
}

func TestPutStoresRequestedCopiesOrFails(t *testing.T) {
	inCluster(t, 3, func(c *cluster) {
		all := store.WithRequest(c.Context(), &store.Request{Durability: store.All})
		if id := c.put(all, 0, 1)[0]; len(c.holders(id)) != 3 {
			c.Errorf("all owners were to have it, and %v do", c.holders(id))
		}
		c.net.Crash("node-c")
		time.Sleep(time.Minute)
		if _, err := c.nodes[0].Put(all, []byte("x")); !errors.Is(err, store.ErrUnavailable) {
			c.Errorf("with an owner away: %v", err)
		}
		c.put(c.Context(), 0, 1)
		if _, err := c.nodes[0].Put(c.Context(), make([]byte, store.MaxBlock+1)); !errors.Is(err, store.ErrTooLarge) {
			c.Errorf("a block that is too large: %v", err)
		}
	})
}

func TestOtherNodesHoldBlockUntilOwnersReturn(t *testing.T) {
	inCluster(t, 6, func(c *cluster) {
		here, there := []p2p.NodeID{"node-a", "node-b"}, []p2p.NodeID{"node-c", "node-d", "node-e", "node-f"}
		c.net.Partition(here, there)
		time.Sleep(time.Minute)
		ids := c.put(c.Context(), 0, 40)
		for _, id := range ids {
			if _, err := c.nodes[1].Get(c.Context(), id); err != nil {
				c.Error(err)
			}
		}
		c.net.Heal()
		time.Sleep(3 * time.Hour)
		c.checkPlacement(ids)
	})
}

func TestALostDiskIsFilledAgain(t *testing.T) {
	inCluster(t, 4, func(c *cluster) {
		ids := c.put(c.Context(), 0, 300)
		c.nodes[1].stop()
		c.net.Crash("node-b")
		c.nodes[1].disk = new(blocks.Memory)
		time.Sleep(time.Minute)
		c.start(1)
		time.Sleep(time.Minute)
		c.checkPlacement(ids)
	})
}

func TestADamagedBlockIsFetchedAgain(t *testing.T) {
	inCluster(t, 3, func(c *cluster) {
		ids := c.put(c.Context(), 0, 2)
		c.nodes[0].disk.(*blocks.Memory).Damage(ids[0])
		if data, err := c.nodes[0].Get(c.Context(), ids[0]); err != nil || store.BlockIDOf(data) != ids[0] {
			c.Errorf("a reader gets other content, or %v", err)
		}
		c.nodes[1].disk.(*blocks.Memory).Damage(ids[1]) // nobody reads it
		time.Sleep(26 * time.Hour)
		c.checkPlacement(ids)
		for i, id := range ids {
			if _, err := c.nodes[i].disk.Get(id); err != nil {
				c.Error(err)
			}
		}
	})
}

// badSector is a disk whose reads fail while failing is set. Writing a block clears it.
type badSector struct {
	blocks.Disk
	failing atomic.Bool
}

func (b *badSector) Get(id store.BlockID) ([]byte, error) {
	if b.failing.Load() {
		return nil, syscall.EIO
	}
	return b.Disk.Get(id)
}

func (b *badSector) Put(id store.BlockID, data []byte, reserve uint64) error {
	b.failing.Store(false)
	return b.Disk.Put(id, data, reserve)
}

// withBadSector restarts the first node with such a disk.
func (c *cluster) withBadSector() *badSector {
	disk := &badSector{Disk: c.nodes[0].disk}
	c.nodes[0].stop()
	c.net.Crash("node-a")
	c.nodes[0].disk = disk
	c.start(0)
	time.Sleep(time.Minute)
	return disk
}

func TestUnreadableOnlyCopyIsUnavailableNotLost(t *testing.T) {
	inCluster(t, 1, func(c *cluster) {
		disk := c.withBadSector()
		id := c.put(c.Context(), 0, 1)[0]
		disk.failing.Store(true)
		if _, err := c.nodes[0].Get(c.Context(), id); !errors.Is(err, store.ErrUnavailable) || errors.Is(err, store.ErrNotFound) {
			c.Errorf("while reads fail: %v", err)
		}
		time.Sleep(time.Minute)
		disk.failing.Store(false)
		time.Sleep(time.Hour)
		if missing := c.nodes[0].Missing(); missing != 0 {
			c.Errorf("%d blocks count as missing", missing)
		}
		if _, err := c.nodes[0].Get(c.Context(), id); err != nil {
			c.Errorf("afterwards: %v", err)
		}
	})
}

func TestABlockThatStaysUnreadableIsReplacedFromAnotherNode(t *testing.T) {
	inCluster(t, 3, func(c *cluster) {
		disk := c.withBadSector()
		id := c.put(c.Context(), 0, 1)[0]
		disk.failing.Store(true)
		if _, err := c.nodes[0].Get(c.Context(), id); err != nil {
			c.Error(err)
		}
		time.Sleep(time.Minute)
		if _, err := disk.Get(id); err != nil {
			c.Errorf("a minute later: %v", err)
		}
	})
}

func TestBlockIsDeletedADayAfterLastReference(t *testing.T) {
	inCluster(t, 3, func(c *cluster) {
		ids := c.put(c.Context(), 0, 2)
		time.Sleep(26 * time.Hour)
		c.checkPlacement(ids)
		c.mu.Lock()
		c.used = []store.BlockID{ids[0]}
		c.mu.Unlock()
		for _, m := range c.nodes {
			if err := m.Changed(c.Context(), ids); err != nil {
				c.Fatal(err)
			}
		}
		time.Sleep(20 * time.Hour)
		c.checkPlacement(ids)
		c.net.Partition([]p2p.NodeID{"node-a", "node-b"}, []p2p.NodeID{"node-c"}) // the isolated node may know of a reference
		time.Sleep(20 * time.Hour)
		c.checkPlacement(ids)
		c.net.Heal()
		time.Sleep(3 * time.Hour)
		c.checkPlacement(ids[:1])
		if got := c.holders(ids[1]); len(got) > 0 {
			c.Errorf("%v still have the block that nothing uses", got)
		}
	})
}

func TestBlocksMoveWhenNodesJoinAndLeave(t *testing.T) {
	inCluster(t, 5, func(c *cluster) {
		c.set(4, ring.Gone)
		ids := c.put(c.Context(), 0, 200)
		time.Sleep(time.Minute)

		c.set(4, ring.Joining)
		waitFor(c.T, func() bool { return c.nodes[4].Ready(c.ring()) })
		c.set(4, ring.Active)
		for _, id := range ids {
			if r := c.ring(); r.Owns("node-e", r.PartitionOf(id.Slot())) && !c.nodes[4].disk.Has(id) {
				c.Errorf("node-e counts as an owner of %s and lacks it", id)
			}
		}

		c.set(0, ring.Leaving)
		next := c.view.Clone()
		next.Set(ring.Member{Node: "node-a", Replica: 1, State: ring.Gone, Weight: 100, Epoch: 1})
		waitFor(c.T, func() bool { return c.nodes[0].HandedOver(ring.New(next), false) })
		c.set(0, ring.Gone)
		waitFor(c.T, func() bool { return c.nodes[0].HandedOver(c.ring(), true) })
		time.Sleep(time.Hour)
		c.checkPlacement(ids)
	})
}

func TestANodeThatStaysKeepsItsShareOfTheBlocks(t *testing.T) {
	inCluster(t, 5, func(c *cluster) {
		ids := c.put(c.Context(), 0, 200)
		c.set(0, ring.Leaving)
		next := c.view.Clone()
		next.Set(ring.Member{Node: "node-a", Replica: 1, State: ring.Gone, Weight: 100, Epoch: 1})
		waitFor(c.T, func() bool { return c.nodes[0].HandedOver(ring.New(next), false) })
		c.stay(0)
		c.set(4, ring.Gone) // node-a gets more partitions
		time.Sleep(2 * time.Hour)
		c.checkPlacement(ids)
	})
}

// waitFor waits until a condition holds, in virtual time.
func waitFor(t *testing.T, holds func() bool) {
	t.Helper()
	for began := time.Now(); !holds(); time.Sleep(50 * time.Millisecond) {
		if time.Since(began) > time.Hour {
			t.Fatal("it never holds")
		}
	}
}

// full is a disk without space.
type full struct{ blocks.Disk }

func (full) Put(store.BlockID, []byte, uint64) error { return store.ErrNoSpace }

func TestUploadsAreRefusedIfTooFewNodesCanTakeThem(t *testing.T) {
	inCluster(t, 2, func(c *cluster) {
		c.net.Join("node-c", p2p.Addrs{}) // it has not finished starting
		c.nodes[1].stop()
		c.nodes[1].disk = full{c.nodes[1].disk}
		c.net.Crash("node-b")
		c.start(1)
		time.Sleep(time.Minute)
		if _, err := c.nodes[0].Put(c.Context(), []byte("x")); !errors.Is(err, store.ErrNoSpace) {
			c.Errorf("with a full disk: %v", err)
		}
		c.nodes = append(c.nodes, &member{id: "node-c"})
		c.set(2, ring.Active)
		c.net.Crash("node-b")
		if _, err := c.nodes[0].Put(c.Context(), []byte("x")); !errors.Is(err, store.ErrUnavailable) {
			c.Errorf("with a node that is starting: %v", err)
		}
	})
}
