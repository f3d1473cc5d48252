package memo_test

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"grapevine/store"
	"grapevine/store/memo"
)

// fixture is a store of numbers with a cache. An ID is a digit, which is its slot, and a letter.
type fixture struct {
	cache    *memo.Cache
	rows     map[store.Key]int
	versions map[store.Slot]uint64 // 1 unless set
	computed int
}

func newFixture(t rapid.TB, bytes uint64) *fixture {
	f := &fixture{rows: map[store.Key]int{}, versions: map[store.Slot]uint64{}}
	var err error
	f.cache, err = memo.NewCache(memo.Config{
		Store: f, Bytes: bytes,
		SlotOf: func(id string) (uint16, bool) { return uint16(key(0, id+"0").Slot), id != "" },
		IDOf:   func(k store.Key) string { id, _, _ := strings.Cut(k.Sort, "/"); return id },
	})
	if err != nil {
		t.Fatal(err)
	}
	return f
}

func key(family store.Family, sort string) store.Key {
	return store.Key{Slot: store.Slot(sort[0] - '0'), Family: family, Sort: sort}
}

func (f *fixture) Versions(_ context.Context, slots []store.Slot) []uint64 {
	all := make([]uint64, len(slots))
	for i, slot := range slots {
		var set bool
		if all[i], set = f.versions[slot]; !set {
			all[i] = 1
		}
	}
	return all
}

func (f *fixture) read(ctx context.Context, k store.Key) int {
	memo.Observe(ctx, []store.Key{k}, store.RowRead)
	return f.rows[k]
}

func (f *fixture) write(k store.Key) {
	f.rows[k]++
	f.cache.Invalidate([]store.Key{k})
}

// memo returns a memo of a function, whose calls are counted.
func (f *fixture) memo(compute func(ctx context.Context, id string) int) *memo.Memo[int] {
	return memo.New(f.cache, memo.Func[int]{
		Name: "numbers", Size: func(int) int { return 8 },
		Compute: memo.Each(func(ctx context.Context, id string) (int, error) {
			f.computed++
			return compute(ctx, id), nil
		}),
	})
}

// cached reports whether a memo answers without computing.
func (f *fixture) cached(m *memo.Memo[int], id string) bool {
	before := f.computed
	_, err := m.Get(context.Background(), id)
	return err == nil && f.computed == before
}

func TestMemoAlwaysReturnsWhatItWouldCompute(t *testing.T) {
	ids := rapid.SampledFrom([]string{"1a", "1b", "2a"})
	keys := rapid.Custom(func(t *rapid.T) store.Key {
		sort := rapid.SampledFrom([]string{"1a", "1a/x", "1b", "1b/x", "1shared", "2a", "2a/x", "2shared", "3other"}).Draw(t, "sort")
		return key(store.Family(rapid.IntRange(1, 3).Draw(t, "family")), sort)
	})
	rapid.Check(t, func(t *rapid.T) {
		f := newFixture(t, 1<<20)
		var during func()
		// What it reads depends on what it has read.
		compute := func(ctx context.Context, id string) int {
			n := f.read(ctx, key(1, id))
			if n%2 == 1 {
				n += 100 * f.read(ctx, key(2, id+"/x"))
			}
			if n%3 == 2 {
				n += 10_000 * f.read(ctx, key(3, id[:1]+"shared"))
			}
			if n%5 == 3 {
				n += 1_000_000 * f.read(ctx, key(1, "3other"))
			}
			if write := during; write != nil {
				during = nil
				write()
			}
			return n
		}
		m := f.memo(compute)
		version := uint64(1)
		t.Repeat(map[string]func(*rapid.T){
			"write": func(t *rapid.T) { f.write(keys.Draw(t, "key")) },
			"miss a change": func(t *rapid.T) {
				k := keys.Draw(t, "key")
				f.rows[k]++
				version++
				f.versions[k.Slot] = version * uint64(rapid.IntRange(0, 1).Draw(t, "tracked"))
			},
			"write during a computation": func(t *rapid.T) {
				k := keys.Draw(t, "key")
				during = func() { f.write(k) }
				_, _ = m.Get(context.Background(), ids.Draw(t, "id"))
				during = nil
			},
			"read": func(t *rapid.T) {
				asked := rapid.SliceOfN(ids, 0, 4).Draw(t, "ids")
				got, err := m.GetMany(context.Background(), asked)
				for i, id := range asked {
					if want := compute(context.Background(), id); err != nil || got[i] != want {
						t.Fatalf("%s is %v, %v; want %d", id, got, err, want)
					}
				}
			},
		})
	})
}

func TestOnlyChangesToWhatWasReadInvalidateAValue(t *testing.T) {
	f := newFixture(t, 1<<20)
	m := f.memo(func(ctx context.Context, id string) int { return f.read(ctx, key(1, id+"/x")) })
	f.cached(m, "1a")
	f.write(key(1, "1b/x"))
	f.write(key(2, "1a/x"))
	if !f.cached(m, "1a") {
		t.Error("a change to another ID or family has invalidated the value")
	}
	if f.write(key(1, "1a/x")); f.cached(m, "1a") || !f.cached(m, "1a") {
		t.Error("after a change, the value is not computed exactly once")
	}
}

func TestValueIsNotCachedIfChangesCouldBeMissed(t *testing.T) {
	f := newFixture(t, 1<<20)
	inner := f.memo(func(ctx context.Context, id string) int { return f.read(ctx, key(1, id)) })
	f.versions[2] = 0
	for name, c := range map[string]struct {
		id      string
		compute func(context.Context, string) int
	}{
		"an untracked slot": {"2a", func(context.Context, string) int { return 0 }},
		"an untracked read": {"1a", func(ctx context.Context, _ string) int { memo.Untracked(ctx); return 0 }},
		"another slot":      {"1a", func(ctx context.Context, _ string) int { return f.read(ctx, key(1, "3a")) }},
		"another memo":      {"1a", func(ctx context.Context, id string) int { n, _ := inner.Get(ctx, id); return n }},
	} {
		m := f.memo(c.compute)
		if f.cached(m, c.id); f.cached(m, c.id) {
			t.Errorf("a value from %s is cached", name)
		}
	}
}

func TestUntrackedRequestIsToldOfChangesThatWereSeen(t *testing.T) {
	f := newFixture(t, 1<<20)
	m := memo.New(f.cache, memo.Func[int]{
		Name: "numbers", Size: func(int) int { return 8 },
		Compute: memo.Each(func(ctx context.Context, id string) (int, error) {
			f.computed++
			return f.read(ctx, key(1, id)), nil
		}),
		Tolerates: func(context.Context, int) bool { return true },
	})
	f.versions[1] = 0
	if f.cached(m, "1a") || !f.cached(m, "1a") {
		t.Error("the value is not computed exactly once")
	}
	if f.write(key(1, "1a")); f.cached(m, "1a") {
		t.Error("the value is served after a change")
	}
}

func TestFailuresAreNotCached(t *testing.T) {
	failure := errors.New("unreachable")
	m := memo.New(newFixture(t, 1<<20).cache, memo.Func[int]{
		Name: "numbers", Size: func(int) int { return 8 },
		Compute: memo.Each(func(context.Context, string) (int, error) { return 7, failure }),
	})
	if _, err := m.Get(t.Context(), "1a"); !errors.Is(err, failure) {
		t.Error(err)
	}
	failure = nil
	if n, err := m.Get(t.Context(), "1a"); n != 7 || err != nil {
		t.Error(n, err)
	}
}

func TestTablesShareOneLimit(t *testing.T) {
	const limit = 100_000
	f := newFixture(t, limit)
	for _, name := range []string{"first", "second"} {
		table := memo.NewTable(f.cache, name, func(s string) int { return len(s) })
		for i := range 1000 {
			table.Put(fmt.Sprint(i/2), strings.Repeat("x", 1000))
		}
	}
	first, second := f.cache.Stats()["first"], f.cache.Stats()["second"]
	if bytes := first.Bytes + second.Bytes; bytes > limit || bytes < limit/2 || first.Evictions == 0 || first.Entries+second.Entries > 100 {
		t.Errorf("%+v and %+v", first, second)
	}
}
