package replica_test

import (
	"context"
	"errors"
	"testing"
	"time"

	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/store"
	"grapevine/store/transact"
)

// writing returns the context of a client's request that may write.
func writing() context.Context {
	return store.WithRequest(context.Background(), &store.Request{Writes: true})
}

// delay sets the delay of all messages that a node sends to some others.
func (c *cluster) delay(from p2p.NodeID, by time.Duration, to ...p2p.NodeID) {
	for _, other := range to {
		c.net.SetLink(from, other, simnet.Conditions{MinDelay: by, MaxDelay: by})
	}
}

// survives checks that a row outlives the disk of a node, after all faults have ended.
func (c *cluster) survives(lost p2p.NodeID, k store.Key, want string) {
	c.t.Helper()
	c.crash(lost)
	c.net.Heal()
	c.replaceDisk(lost)
	c.settle()
	if got := c.value(quorum(), lost, k); got != want {
		c.t.Errorf("without the disk of %s the row is %q, want %q", lost, got, want)
	}
}

func TestAnyNodeHoldsTheSecondCopyWhileTheOtherOwnersAreSlow(t *testing.T) {
	for name, wait := range map[string]store.Wait{"an ordinary write": store.WaitCopies, "to all owners": store.WaitAll} {
		t.Run(name, func(t *testing.T) {
			simulate(t, 4, noFailureDetection, func(c *cluster) {
				k, owners, _ := c.away()
				c.hang(owners[1])
				c.hang(owners[2])
				w := put(k, "v")
				w.Wait = wait
				if got := c.write(context.Background(), owners[0], w); got.Copies != 2 {
					t.Errorf("%d copies", got.Copies)
				}
			})
		})
	}
}

func TestAWriteSurvivesItsCoordinatorAfterTheOtherOwnersHaveJustFailed(t *testing.T) {
	simulate(t, 5, lan, func(c *cluster) {
		k, owners, others := c.away()
		c.net.Partition([]p2p.NodeID{owners[0], others[1]}, []p2p.NodeID{owners[1], owners[2], others[0]})
		c.write(context.Background(), owners[0], put(k, "v"))
		c.survives(owners[0], k, "v")
	})
}

func TestASlowLinkGivesASlowWriteWithTwoCopies(t *testing.T) {
	for _, nodes := range []int{2, 3} {
		simulate(t, nodes, lan, func(c *cluster) {
			c.delay(id(0), 2*time.Second, id(1), id(2))
			if got := c.write(context.Background(), id(0), put(key(1, "k"), "v")); got.Copies < 2 {
				t.Errorf("%d copies on %d nodes", got.Copies, nodes)
			}
		})
	}
}

func TestAWriteThatGetsNoSecondCopyFails(t *testing.T) {
	simulate(t, 3, lan, func(c *cluster) {
		c.net.Partition([]p2p.NodeID{id(0)}, []p2p.NodeID{id(1), id(2)})
		errs, _ := c.writeMany([]store.Write{put(key(1, "background"), "v")})
		if !errors.Is(errs[0], store.ErrDurability) {
			t.Errorf("before the node has noticed that it is alone: %v", errs[0])
		}
	})
}

func TestANodeThatIsAloneRefusesBeforeItWrites(t *testing.T) {
	simulate(t, 3, lan, func(c *cluster) {
		kept, k := key(1, "kept"), store.Key{Slot: 1, Family: syncing, Sort: "k"}
		c.write(writing(), id(0), put(kept, "v"))
		c.settle()
		c.net.Partition([]p2p.NodeID{id(0)}, []p2p.NodeID{id(1), id(2)})
		time.Sleep(10 * time.Second)
		_, err := c.on(id(0)).Write(writing(), put(k, "v"))
		errs, _ := c.writeMany([]store.Write{put(k, "v")})
		if !errors.Is(err, store.ErrAlone) || !errors.Is(errs[0], store.ErrAlone) {
			t.Errorf("a client's write: %v; a background write: %v", err, errs[0])
		}
		if c.value(request(), id(0), k) != "" || c.value(request(), id(0), kept) != "v" {
			t.Error("it has stored the write, or serves no reads")
		}
		once, _ := session(1, "")
		for _, w := range []store.Write{put(k, "v"), remove(k)} { // the second waits for all owners
			if got := c.write(once, id(0), w); got.Copies != 1 {
				t.Errorf("with a durability of 1: %d copies", got.Copies)
			}
		}
		c.takesOne.Store(true)
		c.write(writing(), id(0), put(k, "v"))
	})
}

func TestARingOfTwoConfirmsWithOneCopyWhenTheOtherNodeHasCrashed(t *testing.T) {
	simulate(t, 2, lan, func(c *cluster) {
		c.crash(id(1))
		if got := c.write(context.Background(), id(0), put(key(1, "k"), "v")); got.Copies != 1 {
			t.Errorf("%d copies", got.Copies)
		}
	})
}

// TestARepeatedRequestConfirmsItsFirstAttempt leaves a write on its coordinator alone, and repeats the request when
// only a node that is no owner can be reached.
func TestARepeatedRequestConfirmsItsFirstAttempt(t *testing.T) {
	write := func(op store.Op, condition store.Condition, ok error) func(store.Rows, store.Key) error {
		return func(rows store.Rows, k store.Key) error {
			m := store.Mutation{Key: k, Op: op, If: condition, Value: []byte("again")}
			_, err := rows.Write(writing(), store.Write{Mutations: []store.Mutation{m}})
			if errors.Is(err, ok) {
				return nil
			}
			return err
		}
	}
	decide := func(rows store.Rows, k store.Key) error {
		return transact.Run(writing(), k.Slot, func(tx context.Context) error {
			_, err := rows.GetMany(tx, []store.Key{k})
			return err
		})
	}
	read := func(read func(context.Context, store.Rows, store.Key) error) func(store.Rows, store.Key) error {
		return func(rows store.Rows, k store.Key) error {
			ctx := store.WithRequest(context.Background(), &store.Request{Brief: true})
			_ = read(ctx, rows, k) // which fills the caches
			return read(store.ConfirmReads(ctx, k.Slot), rows, k)
		}
	}
	get := read(func(ctx context.Context, rows store.Rows, k store.Key) error {
		_, err := rows.GetMany(ctx, []store.Key{{Slot: k.Slot ^ 1, Family: k.Family}, k})
		return err
	})
	scan := read(func(ctx context.Context, rows store.Rows, k store.Key) error {
		_, err := rows.Scan(ctx, store.Range{Slot: k.Slot, Family: k.Family, Limit: 10})
		return err
	})
	for name, test := range map[string]struct {
		first  string // the value of the first attempt, or "" if it removes the row
		repeat func(store.Rows, store.Key) error
	}{
		"a put that finds its row":            {"first", write(store.Put, store.IfAbsent, store.ErrExists)},
		"a removal that changes nothing":      {"", write(store.Remove, store.Always, nil)},
		"a removal that finds no row":         {"", write(store.Remove, store.IfExists, store.ErrNotFound)},
		"a transaction that finds the row":    {"first", decide},
		"a transaction that finds it removed": {"", decide},
		"a confirmed read that finds the row": {"first", get},
		"a confirmed scan that finds it gone": {"", scan},
	} {
		for _, via := range []string{"the coordinator", "another node"} {
			t.Run(name+" through "+via, func(t *testing.T) {
				simulate(t, 4, lan, func(c *cluster) {
					k, owners, others := c.away()
					c.write(writing(), owners[0], put(k, "old"))
					c.settle()
					c.net.Partition(owners[:1], append(others, owners[1:]...))
					first := remove(k)
					if test.first != "" {
						first = put(k, test.first)
					}
					if _, err := c.on(owners[0]).Write(context.Background(), first); !errors.Is(err, store.ErrDurability) {
						t.Fatalf("the first attempt: %v", err)
					}
					time.Sleep(time.Minute)
					if err := test.repeat(c.on(owners[0]), k); !errors.Is(err, store.ErrUnavailable) {
						t.Errorf("while the node is alone: %v", err)
					}

					c.net.Heal()
					c.net.Partition([]p2p.NodeID{owners[0], others[0]}, owners[1:])
					time.Sleep(time.Minute)
					asked := owners[0]
					if via == "another node" {
						asked = others[0]
					}
					if err := test.repeat(c.on(asked), k); err != nil {
						t.Fatalf("with a second node: %v", err)
					}
					c.survives(owners[0], k, test.first)
				})
			})
		}
	}
}
