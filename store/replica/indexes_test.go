package replica_test

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"time"

	"grapevine/p2p/simnet"
	"grapevine/store"
	"grapevine/store/index"
)

const valueIndex, rowCount store.Family = 153, 154

// byValue lists and counts the rows that key names, unless a row in recent hides them. All clusters of these
// tests have it, and check it whenever they settle.
func byValue(version byte) *index.Set {
	in := func(f store.Family, k store.Key) store.Key { return store.Key{Slot: k.Slot, Family: f, Sort: k.Sort} }
	set := &index.Set{Version: version, Sources: func(r store.Range) []index.Source {
		return []index.Source{{Range: store.Range{Slot: r.Slot, Family: indexed, Limit: 100}, IsSample: r.Family == rowCount}, {Range: store.Range{Slot: r.Slot, Family: recent, Limit: 100}}}
	}}
	set.Dependents[recent] = func(k store.Key) []store.Key { return []store.Key{in(indexed, k)} }
	set.Rules[indexed] = []index.Rule{func(e store.Entry, get index.Get, out *index.Changes) {
		if last, _ := e.Row.Last(); len(e.Key.Sort) < 100 && !get(in(recent, e.Key)).Exists() {
			out.List(valueIndex, fmt.Sprintf("%d %.8s %s", version, last.Value, e.Key.Sort))
			out.Count(rowCount, "all", 0)
		}
	}}
	return set
}

func (c *cluster) wantIndex(slot store.Slot, count int, first ...string) {
	c.t.Helper()
	time.Sleep(2 * time.Second) // for the change stream
	for _, n := range c.running() {
		ctx := store.WithRequest(c.t.Context(), &store.Request{Brief: true})
		found, err := n.store.ScanMany(ctx, store.Range{Slot: slot, Family: valueIndex, Limit: 2}, store.Range{Slot: slot, Family: rowCount, Limit: 1})
		if err != nil || !slices.EqualFunc(found[0], first, func(e store.Entry, sort string) bool { return e.Key.Sort == sort }) || index.CountsOf(found[1][0].Row).At(0) != count {
			c.t.Fatalf("%s: %v, %v; want %q and %d", n.id, found, err, first, count)
		}
	}
}

func putMany(slot, from, to int, value string) (w store.Write) {
	for i := from; i < to; i++ {
		w.Mutations = append(w.Mutations, put(key(slot, fmt.Sprintf("k%04d", i)), value).Mutations...)
	}
	return w
}

func TestEveryNodeReadsCurrentIndexesWhetherStoredOrComputed(t *testing.T) {
	t.Parallel()
	for _, computed := range []bool{false, true} {
		simulate(t, 5, simnet.Options{}, func(c *cluster) {
			ctx := context.Background()
			c.unused.Store(computed)
			c.write(ctx, id(0), putMany(1, 0, 3, "b"))
			c.wantIndex(1, 3, "1 b k0000", "1 b k0001")
			c.write(ctx, id(1), put(key(1, "k0002"), "a"))
			c.write(ctx, id(2), put(store.Key{Slot: 1, Family: recent, Sort: "k0000"}, ""))
			c.wantIndex(1, 2, "1 a k0002", "1 b k0001")
			c.write(ctx, id(3), remove(key(1, "k0002")))
			c.wantIndex(1, 1, "1 b k0001")
			c.write(ctx, id(0), putMany(2, 0, 357, "c"))
			c.wantIndex(2, 357, "1 c k0000", "1 c k0001")
			if _, err := c.on(id(0)).Write(ctx, put(store.Key{Family: rowCount}, "")); err == nil {
				c.t.Error("an index can be written")
			}
		})
	}
}

func TestIndexesAreRebuiltThroughWritesCrashesAndMoves(t *testing.T) {
	t.Parallel()
	simulate(t, 3, simnet.Options{}, func(c *cluster) {
		ctx, restart := context.Background(), func() {
			for i := range 3 {
				c.crash(id(i))
				c.start(id(i)).db.Slow(100 * time.Millisecond)
			}
		}
		for slot := 0; slot < store.Slots; slot += store.Slots / 8 {
			c.write(ctx, id(0), putMany(slot, 0, 1500, "b"))
		}
		c.settle()
		c.derives = byValue(2)
		restart()
		c.start(id(3))
		steps := 0
		for ; !c.on(id(0)).HasIndexes(); steps++ {
			c.eventually("a write succeeds", func() error {
				_, err := c.on(id(steps%3)).Write(ctx, putMany(steps%8*store.Slots/8, 100+steps, 110+steps, fmt.Sprint("c", steps)))
				return err
			})
			if steps%10 == 9 { // a build that began again each time would never end
				restart()
			}
		}
		if steps < 10 {
			c.t.Errorf("only %d writes have met the build", steps)
		}
		c.settle()
		c.wantIndex(0, 1500, "2 b k0000", "2 b k0001")
	})
}

// olderEngine loses what a release without indexes would not write.
type olderEngine struct{ store.Engine }

func (e olderEngine) Commit(ctx context.Context, b *store.Batch) error {
	b.Ops = slices.DeleteFunc(b.Ops, func(op store.BatchOp) bool { return op.Key[0] == 'x' || string(op.Key) == "mderived" })
	return e.Engine.Commit(ctx, b)
}

func TestIndexesAreRebuiltAfterAReleaseWithoutThemHasWritten(t *testing.T) {
	t.Parallel()
	simulate(t, 1, simnet.Options{}, func(c *cluster) {
		restart := func(engines func(store.Engine) store.Engine) bool {
			c.crash(id(0))
			c.engines = engines
			return c.start(id(0)).store.HasIndexes()
		}
		c.write(c.t.Context(), id(0), putMany(1, 0, 3, "b"))
		if !restart(func(e store.Engine) store.Engine { return olderEngine{e} }) {
			c.t.Error("a mere restart builds the indexes again")
		}
		c.settle()
		c.write(c.t.Context(), id(0), remove(key(1, "k0000")))
		restart(nil)
		c.wantIndex(1, 2, "1 b k0001", "1 b k0002")
	})
}
