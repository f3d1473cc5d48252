package rowcache_test

import (
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"grapevine/crdt"
	"grapevine/crdt/causal"
	"grapevine/store"
	"grapevine/store/rowcache"
)

// fixture holds the rows of one family in one slot, and a cache of them.
type fixture struct {
	cache    *rowcache.Cache
	rows     map[string]crdt.Row
	position uint64
}

func newFixture(t rapid.TB, bytes uint64) *fixture {
	c, err := rowcache.New(bytes)
	if err != nil {
		t.Fatal(err)
	}
	return &fixture{cache: c, rows: map[string]crdt.Row{}}
}

// set writes a row, or removes it if value is empty.
func (w *fixture) set(key, value string) {
	if delete(w.rows, key); value != "" {
		w.rows[key] = crdt.Row{Births: []crdt.Birth{{Dot: causal.Dot{Replica: 1, Seq: 1}, Value: []byte(value)}}}
	}
	w.position++
	w.cache.Apply(store.Key{Sort: key}, func() crdt.Row { return w.rows[key] }, 0, w.position)
}

func (w *fixture) read(r store.Read) rowcache.Result {
	keys, result := slices.Sorted(maps.Keys(w.rows)), rowcache.Result{HasLast: true}
	if len(keys) > 0 {
		result.Last = keys[len(keys)-1]
	}
	if r.Reverse {
		slices.Reverse(keys)
	}
	for _, k := range keys {
		selected := strings.HasPrefix(k, r.Prefix) && (r.After == "" || k != r.After && k < r.After == r.Reverse) && result.Count < r.Limit
		if r.Kind == store.ReadRow {
			selected = k == r.Prefix
		}
		if selected {
			result.Entries = append(result.Entries, store.Entry{Key: store.Key{Sort: k}, Row: w.rows[k]})
			result.Count++
		}
	}
	return result
}

func (w *fixture) fill(r store.Read) { w.cache.Begin(r, 0).End(w.read(r), w.position) }

func (w *fixture) has(r store.Read) bool {
	_, ok := w.cache.Answer(r, 0)
	return ok
}

func get(key string) store.Read { return store.RowRead(store.Key{Sort: key}) }

func newest(prefix string, limit int) store.Read {
	return store.Read{Kind: store.ReadRange, Range: store.Range{Prefix: prefix, Reverse: true, Limit: limit}}
}

func TestCacheAnswersMatchStore(t *testing.T) {
	keys := rapid.Custom(func(t *rapid.T) string {
		return string(rapid.SliceOfN(rapid.SampledFrom([]byte{0, 'a', 'b', 0xff}), 0, 3).Draw(t, "key"))
	})
	reads := rapid.Custom(func(t *rapid.T) store.Read {
		kind := rapid.SampledFrom([]store.ReadKind{store.ReadRow, store.ReadRange, store.ReadCount}).Draw(t, "kind")
		if kind == store.ReadRow {
			return get(keys.Draw(t, "key"))
		}
		return store.Read{Kind: kind, Range: store.Range{
			Prefix: keys.Draw(t, "prefix"), After: keys.Draw(t, "after"),
			Reverse: rapid.Bool().Draw(t, "reverse"), Limit: rapid.IntRange(1, 4).Draw(t, "limit"),
		}}
	})
	rapid.Check(t, func(t *rapid.T) {
		w := newFixture(t, 1<<20)
		var asked []store.Read
		var underWay []func()
		t.Repeat(map[string]func(*rapid.T){
			"put":    func(t *rapid.T) { w.set(keys.Draw(t, "key"), fmt.Sprint(w.position)) },
			"remove": func(t *rapid.T) { w.set(keys.Draw(t, "key"), "") },
			"read": func(t *rapid.T) {
				r := reads.Draw(t, "read")
				if w.fill(r); !w.has(r) {
					t.Fatalf("%+v is not cached after it was read", r)
				}
				asked = append(asked, r, reads.Draw(t, "another"))
			},
			"begin a slow read": func(t *rapid.T) {
				r := reads.Draw(t, "read")
				fill, result, position := w.cache.Begin(r, 0), w.read(r), w.position
				asked, underWay = append(asked, r), append(underWay, func() { fill.End(result, position) })
			},
			"end the slow reads": func(*rapid.T) {
				for _, end := range underWay {
					end()
				}
				underWay = nil
			},
			"": func(t *rapid.T) {
				for _, r := range asked {
					got, ok := w.cache.Answer(r, 0)
					want := w.read(r).Answer()
					same := [...]bool{
						store.ReadRow: reflect.DeepEqual(got.Row, want.Row), store.ReadRange: reflect.DeepEqual(got.Entries, want.Entries),
						store.ReadCount: got.Count == want.Count,
					}
					if ok && !same[r.Kind] {
						t.Fatalf("%+v is answered %+v, want %+v", r, got, want)
					}
				}
			},
		})
	})
}

func TestAppendedRowsAreCachedBeforeFirstRead(t *testing.T) {
	w := newFixture(t, 1<<20)
	w.set("post1", "old")
	w.set("post2", "old")
	w.fill(get("post1"))
	w.set("post3", "new")
	if !w.has(get("post3")) || !w.has(newest("post4/", 10)) {
		t.Error("a new row, or the absence of rows below it, is not known")
	}
	if w.has(get("post2")) || w.has(get("post4")) {
		t.Error("a row that was never read, or one whose change may be on its way, counts as absent")
	}
	if _, ok := w.cache.Answer(get("post1"), 1); ok {
		t.Error("a row of another version is served")
	}
}

func TestRowsThatChangeOftenAndAreNotReadAreDropped(t *testing.T) {
	w := newFixture(t, 1<<20)
	w.fill(get("k"))
	for i := range 1000 {
		if w.set("k", fmt.Sprint(i)); !w.has(get("k")) {
			t.Fatal("a row that is read was dropped")
		}
	}
	for range 100 {
		w.set("k", "unread")
	}
	if w.has(get("k")) {
		t.Error("the row is still served")
	}
}

func TestUnreadTimelineGrowthIsLimited(t *testing.T) {
	w, misses := newFixture(t, 1<<20), 0
	for i := range 1000 {
		if w.set(fmt.Sprintf("home/%04d", i), "entry"); !w.has(newest("home/", 20)) {
			w.fill(newest("home/", 20))
			misses++
		}
	}
	if bytes := w.cache.Stats().Bytes; bytes > 30_000 || misses > 20 {
		t.Errorf("%d bytes and %d misses for 1000 reads of 20 rows", bytes, misses)
	}
}
