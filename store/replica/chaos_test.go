package replica_test

import (
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/store"
	"grapevine/store/memdb"
	"grapevine/testnet/testenv"
)

// chaos is a random schedule of all kinds of faults and changes to a cluster, with a record of the
// acknowledged writes that must survive.
type chaos struct {
	*cluster
	rng         *rand.Rand
	next        int // the number of nodes ever started
	ackedWrites []*ackedWrite
	shared      []*shared
}

// ackedWrite is an acknowledged write to a row that nothing else writes.
type ackedWrite struct {
	key     store.Key
	token   string // of the session that wrote it
	copies  int    // minus the disks lost since
	removed bool
	unsure  bool // it may have been removed
}

// shared is a row that all nodes edit, a different field each time.
type shared struct {
	key    store.Key
	copies []int // of each edit, 0 if it was not acknowledged
}

// TestChaosLosesNoAcknowledgedWrite checks that writes acknowledged with k copies survive the loss
// of k-1 disks, that removed rows stay removed, and that concurrent edits of a row do not replace
// each other.
func TestChaosLosesNoAcknowledgedWrite(t *testing.T) {
	for seed := range testenv.Seeds(60) {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			t.Parallel()
			runChaos(t, uint64(seed))
		})
	}
}

func runChaos(t *testing.T, seed uint64) {
	faulty := simnet.Options{
		Seed: seed, MinDelay: 100 * time.Microsecond, MaxDelay: 30 * time.Millisecond, Loss: 0.2, Duplicate: 0.2,
	}
	simulate(t, 3+int(seed%3), faulty, func(c *cluster) {
		s := &chaos{cluster: c, rng: rand.New(rand.NewPCG(seed, 3)), next: len(c.nodes)}
		for i := range 3 {
			k := key(s.rng.IntN(1<<16), fmt.Sprint("shared-", i))
			c.write(context.Background(), id(0), put(k, ""))
			s.shared = append(s.shared, &shared{key: k})
		}
		c.settle()
		for step := range 200 {
			s.randomAction(step)
		}
		s.idle()
		s.verify()
	})
}

// startDown starts all nodes that are down.
func (s *chaos) startDown() {
	for _, n := range slices.Sorted(maps.Keys(s.nodes)) {
		if !s.nodes[n].up {
			s.start(n)
		}
	}
}

// safe is the number of copies of a write that has reached all owners: no number of lost
// disks exhausts it.
const safe = 1 << 20

// idle ends all faults and waits until the cluster has settled.
func (s *chaos) idle() {
	s.t.Helper()
	s.net.Heal()
	s.startDown()
	s.eventually("whoever leaves has left", func() error {
		for _, n := range s.running() {
			select {
			case <-n.store.Left():
				s.lost() // few owners may have been reachable when it left
				s.crash(n.id)
				delete(s.nodes, n.id)
			default:
				if !n.store.Active() {
					return fmt.Errorf("%s is in a ring of %v", n.id, n.store.RingView())
				}
			}
		}
		return nil
	})
	s.settle()
	for _, f := range s.ackedWrites {
		if f.copies > 0 {
			f.copies = safe
		}
	}
	for _, c := range s.shared {
		for i := range c.copies {
			if c.copies[i] > 0 {
				c.copies[i] = safe
			}
		}
	}
}

func (s *chaos) randomAction(step int) {
	up := s.running()
	n := up[s.rng.IntN(len(up))]
	switch roll := s.rng.IntN(200); {
	case roll < 6 && len(up) > 1:
		s.crash(n.id)
	case roll < 14:
		s.startDown()
	case roll < 26:
		s.cutSome(up)
	case roll < 36:
		s.net.Heal()
	case roll < 50:
		time.Sleep(time.Duration(s.rng.IntN(6000)) * time.Millisecond)
	case roll < 53 && len(up) > 2:
		s.loseDisk(n)
	case roll < 56 && s.next < 8:
		s.start(id(s.next))
		s.next++
	case roll < 58 && s.active() > 3:
		s.leave(n)
	case roll < 61:
		s.forgetSome(n)
	case roll < 63:
		s.idle()
	case roll < 100:
		s.edit(n)
	case roll < 130 && len(s.ackedWrites) > 0:
		s.remove(n)
	default:
		s.put(n, step)
	}
}

func (s *chaos) cutSome(up []*node) {
	other := up[s.rng.IntN(len(up))]
	switch n := up[s.rng.IntN(len(up))]; s.rng.IntN(4) {
	case 0:
		s.net.Cut(n.id, other.id)
	case 1:
		s.net.CutOneWay(n.id, other.id)
	default:
		var sides [2][]p2p.NodeID
		for _, n := range slices.Sorted(maps.Keys(s.nodes)) {
			side := s.rng.IntN(2)
			sides[side] = append(sides[side], n)
		}
		s.net.Partition(sides[0], sides[1])
	}
}

// lost records the loss of a disk, as if it had a copy of every write.
func (s *chaos) lost() {
	for _, f := range s.ackedWrites {
		f.copies--
	}
	for _, c := range s.shared {
		for i := range c.copies {
			c.copies[i]--
		}
	}
}

// loseDisk restarts a node with an empty disk or an older state of its disk.
func (s *chaos) loseDisk(n *node) {
	s.lost()
	s.crash(n.id)
	if s.rng.IntN(2) == 0 {
		n.db = memdb.New()
	} else {
		n.db = n.db.Rollback(s.rng.Uint64N(40))
	}
	time.Sleep(time.Duration(s.rng.IntN(3000)) * time.Millisecond)
	s.start(n.id)
}

// active returns the number of active members.
func (s *chaos) active() (active int) {
	for _, n := range s.running() {
		if n.store.Active() {
			active++
		}
	}
	return active
}

// leave makes a node leave if it can within a limited time.
func (s *chaos) leave(n *node) {
	if n.store.Leave() != nil {
		return
	}
	select {
	case <-n.store.Left():
		s.lost() // few owners may have been reachable
		s.crash(n.id)
		delete(s.nodes, n.id)
	case <-time.After(time.Duration(s.rng.IntN(20000)) * time.Millisecond):
	}
}

func (s *chaos) forgetSome(by *node) {
	for _, other := range slices.Sorted(maps.Keys(s.nodes)) {
		if by.store.Forget(other) == nil {
			return
		}
	}
}

func (s *chaos) put(n *node, step int) {
	f := &ackedWrite{key: key(s.rng.IntN(1<<16), fmt.Sprint("fact-", step))}
	ctx, request := session(store.Default, "")
	receipt, err := n.store.Write(ctx, put(f.key, "v"))
	if err == nil {
		f.copies, f.token = receipt.Copies, request.Token()
		s.ackedWrites = append(s.ackedWrites, f)
	}
}

func (s *chaos) remove(n *node) {
	f := s.ackedWrites[s.rng.IntN(len(s.ackedWrites))]
	if f.removed || f.unsure || f.copies < 1 {
		return
	}
	ctx, _ := session(store.Default, f.token)
	w := remove(f.key)
	w.Mutations[0].If = store.IfExists
	receipt, err := n.store.Write(ctx, w)
	if err != nil {
		f.unsure = true
		return
	}
	f.removed, f.copies = true, min(f.copies, receipt.Copies)
}

func (s *chaos) edit(n *node) {
	c := s.shared[s.rng.IntN(len(s.shared))]
	receipt, err := n.store.Write(context.Background(), edit(c.key, uint8(len(c.copies)), "v"))
	if err != nil {
		receipt.Copies = 0
	}
	c.copies = append(c.copies, receipt.Copies)
}

func (s *chaos) verify() {
	s.t.Helper()
	ctx := context.Background()
	for _, n := range s.running() {
		for _, f := range s.ackedWrites {
			got := s.value(ctx, n.id, f.key)
			if f.copies > 0 && !f.unsure && (got == "") != f.removed {
				s.t.Errorf("%s reads %v as %q; removed %v, on %d copies", n.id, f.key, got, f.removed, f.copies)
			}
		}
		for _, c := range s.shared {
			row, err := n.store.Get(ctx, c.key)
			for field, copies := range c.copies {
				if _, edited := row.Field(uint8(field)); err != nil || copies > 0 && !edited {
					s.t.Errorf("%s lacks field %d of %v, on %d copies, %v", n.id, field, c.key, copies, err)
				}
			}
		}
	}
}
