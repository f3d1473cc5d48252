package replica_test

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"grapevine/p2p"
	"grapevine/p2p/simnet"
	"grapevine/store"
	"grapevine/store/replica"
	"grapevine/store/transact"
	"grapevine/testnet/testenv"
)

// request returns the context of a client's request without a session.
func request() context.Context { return brief("") }

// increment adds one to the number in a row, and returns the number that it had.
func increment(rows store.Rows, k store.Key) (had int, err error) {
	err = transact.Run(request(), k.Slot, func(tx context.Context) error {
		found, err := rows.GetMany(tx, []store.Key{k})
		if err != nil {
			return err
		}
		birth, _ := found[0].Last()
		had, _ = strconv.Atoi(string(birth.Value))
		_, err = rows.Write(tx, put(k, strconv.Itoa(had+1)))
		return err
	})
	return had, err
}

// shelf is a range of rows with room for three.
type shelf struct {
	rows store.Rows
	of   store.Range
}

const shelfRoom = 3

// add adds a row unless the shelf is full, and returns how many it had.
func (s shelf) add(name string) (had int, err error) {
	err = transact.Run(request(), s.of.Slot, func(tx context.Context) (err error) {
		if had, err = s.rows.Count(tx, s.of); err == nil && had < shelfRoom {
			_, err = s.rows.Write(tx, put(key(int(s.of.Slot), s.of.Prefix+name), "v"))
		}
		return err
	})
	return had, err
}

// take removes the first row, if there is one, and returns how many the shelf had.
func (s shelf) take() (had int, err error) {
	err = transact.Run(request(), s.of.Slot, func(tx context.Context) error {
		all, err := s.rows.Scan(tx, s.of)
		if had = len(all); had > 0 {
			_, err = s.rows.Write(tx, remove(all[0].Key))
		}
		return err
	})
	return had, err
}

// TestTransactionsOfAPartitionAreLinearizable has clients on all nodes validate rows, counts and ranges at once.
func TestTransactionsOfAPartitionAreLinearizable(t *testing.T) {
	type state struct{ counter, shelved int }
	model := porcupine.Model{
		Init: func() any { return state{} },
		Step: func(before, op, had any) (bool, any) {
			s := before.(state)
			switch op {
			case "increment":
				return had == s.counter, state{s.counter + 1, s.shelved}
			case "add":
				return had == s.shelved, state{s.counter, min(s.shelved+1, shelfRoom)}
			default:
				return had == s.shelved, state{s.counter, max(s.shelved-1, 0)}
			}
		},
	}
	for seed := range testenv.Seeds(4) {
		t.Run(fmt.Sprint("seed-", seed), func(t *testing.T) {
			t.Parallel()
			var mu sync.Mutex
			var history []porcupine.Operation
			var clock atomic.Int64
			simulate(t, 5, simnet.Options{Seed: uint64(seed), MinDelay: 100 * time.Microsecond, MaxDelay: 2 * time.Millisecond}, func(c *cluster) {
				counter, _, _ := c.away()
				var clients sync.WaitGroup
				for client := range 10 {
					rows, random := c.on(id(client%5)), rand.New(rand.NewPCG(uint64(seed), uint64(client)))
					s := shelf{rows, store.Range{Slot: counter.Slot, Family: counter.Family, Prefix: "shelf/", Limit: 100}}
					clients.Go(func() {
						for i := range 15 {
							op := porcupine.Operation{ClientId: client, Input: []string{"increment", "add", "take"}[random.IntN(3)], Call: clock.Add(1)}
							var err error
							switch op.Input {
							case "increment":
								op.Output, err = increment(rows, counter)
							case "add":
								op.Output, err = s.add(fmt.Sprint(client, "-", i))
							default:
								op.Output, err = s.take()
							}
							if op.Return = clock.Add(1); err != nil {
								c.t.Errorf("%s: %v", op.Input, err)
							}
							mu.Lock()
							history = append(history, op)
							mu.Unlock()
						}
					})
				}
				clients.Wait()
			})
			if !porcupine.CheckOperations(model, history) {
				t.Errorf("no order explains %+v", history)
			}
		})
	}
}

func TestATransactionThatAlwaysConflictsEndsAsOverloaded(t *testing.T) {
	t.Parallel()
	simulate(t, 5, lan, func(c *cluster) {
		k, owners, _ := c.away()
		began, result := time.Now(), key(int(k.Slot), "result")
		err := transact.Run(request(), k.Slot, func(tx context.Context) error {
			c.value(tx, id(0), k)
			c.write(everywhere(), owners[1], put(k, "changed"))
			_, _ = c.on(id(0)).Write(tx, put(result, "v")) // an ignored conflict counts too
			return nil
		})
		if !errors.Is(err, store.ErrConflict) || !errors.Is(err, store.ErrOverloaded) || time.Since(began) > 10*time.Second {
			t.Errorf("after %s: %v", time.Since(began), err)
		}
		if c.value(quorum(), id(0), result) != "" {
			t.Error("it has written")
		}
	})
}

func TestOnlyChangesToWhatATransactionReadMakeItRunAgain(t *testing.T) {
	t.Parallel()
	simulate(t, 5, lan, func(c *cluster) {
		k, owners, _ := c.away()
		in := func(sort string) store.Key { return key(int(k.Slot), sort) }
		c.write(everywhere(), owners[0], put(k, "v"))
		c.write(everywhere(), owners[0], put(in("a/1"), "v"))
		for _, step := range []struct {
			name      string
			meanwhile store.Write
			runs      int
		}{
			{"another row", put(in("b/1"), "v"), 1},
			{"a field of the row", edit(k, 1, "v"), 2},
			{"the row that was absent", put(in("absent"), "v"), 2},
			{"a new row in the range", put(in("a/2"), "v"), 2},
			{"a field in the range", edit(in("a/1"), 1, "v"), 2},
			{"a removal in the range", remove(in("a/1")), 2},
		} {
			runs := 0
			err := transact.Run(request(), k.Slot, func(tx context.Context) error {
				_, unread := c.on(id(0)).GetMany(tx, []store.Key{k, in("absent")})
				_, unscanned := c.on(id(0)).Scan(tx, store.Range{Slot: k.Slot, Family: k.Family, Prefix: "a/", Limit: 10})
				if runs++; runs == 1 {
					c.write(everywhere(), owners[2], step.meanwhile)
				}
				_, err := c.on(id(0)).Write(tx, put(in("result"), step.name))
				return errors.Join(unread, unscanned, err)
			})
			if err != nil || runs != step.runs {
				t.Errorf("%s: %d runs, %v", step.name, runs, err)
			}
		}
	})
}

func TestTheNextOwnerCatchesUpBeforeItDecides(t *testing.T) {
	for name, wait := range map[string]time.Duration{"in place of a silent coordinator": 0, "after its death": 3 * time.Second} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			simulate(t, 5, lan, func(c *cluster) {
				k, owners, _ := c.away()
				// The second owner misses an acknowledged write, and cannot fetch it until it is asked to decide.
				apart := func(from p2p.NodeID) {
					c.net.SetLink(from, owners[1], simnet.Conditions{MinDelay: time.Hour, MaxDelay: time.Hour})
				}
				for _, n := range c.running() {
					if n.id != owners[1] {
						apart(n.id)
					}
				}
				if _, err := increment(c.on(owners[0]), k); err != nil {
					t.Fatal(err)
				}
				c.crash(owners[0])
				time.Sleep(wait)
				c.net.ClearFaults()
				if had, err := increment(c.on(owners[1]), k); had != 1 || err != nil {
					t.Errorf("it read %d, %v", had, err)
				}
			})
		})
	}
}

func TestEachSideOfASplitDecidesForItself(t *testing.T) {
	t.Parallel()
	simulate(t, 5, lan, func(c *cluster) {
		k, owners, others := c.away()
		sides := [][]p2p.NodeID{{owners[0], owners[1], others[0]}, {owners[2], others[1]}}
		c.net.Partition(sides...)
		time.Sleep(5 * time.Second)
		of := store.Range{Slot: k.Slot, Family: k.Family, Prefix: "shelf/", Limit: 100}
		var clients sync.WaitGroup
		for i := range 20 {
			node := slices.Concat(sides...)[i%5]
			clients.Go(func() {
				if _, err := (shelf{c.on(node), of}).add(strconv.Itoa(i)); err != nil {
					t.Errorf("%s: %v", node, err)
				}
			})
		}
		clients.Wait()
		c.net.Heal()
		c.settle()
		if n, err := c.on(id(0)).Count(quorum(), of); n != 2*shelfRoom || err != nil {
			t.Errorf("%d rows, %v", n, err)
		}
	})
}

// trusting is a router that probes no peer before a write.
type trusting struct{ replica.Router }

func (trusting) Heard(p2p.NodeID) bool { return true }

func TestAWriteThatItsClientGaveUpDoesNotGoToAnotherOwner(t *testing.T) {
	t.Parallel()
	simulate(t, 5, lan, func(c *cluster) {
		k, owners, _ := c.away()
		c.crash(owners[0])
		c.routes = func(r replica.Router) replica.Router { return trusting{r} }
		c.start(owners[0])
		c.settle()
		ctx, giveUp := context.WithCancel(request())
		giveUp()
		if _, err := c.on(owners[0]).Write(ctx, store.Write{Mutations: put(k, "v").Mutations}); err == nil {
			t.Error("it succeeded")
		}
		if c.settle(); c.value(quorum(), id(0), k) != "" {
			t.Error("another owner has written it")
		}
	})
}
