package badgerdb

import (
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"grapevine/store"
)

// The keys begin alike for longer than an abbreviation, in several places, and end in zeros.
func TestABufferOrdersKeysHoweverMuchTheyShare(t *testing.T) {
	t.Parallel()
	keys := rapid.Custom(func(t *rapid.T) string {
		parts := rapid.SliceOfN(rapid.SampledFrom([]string{"\x00", "\xff", "a", "aaaaaaaaa"}), 0, 5)
		return "head" + strings.Join(parts.Draw(t, "parts"), "")
	})
	rapid.Check(t, func(t *rapid.T) {
		b, written := newBuffer(1, nil), map[string]bool{}
		for _, key := range rapid.SliceOfN(keys, 1, 60).Draw(t, "written") {
			at := len(b.data)
			b.data, written[key] = appendOp(b.data, store.BatchOp{Key: []byte(key)}), true
			c, from := cursor{layer: b.add(at, len(b.data)), step: 1}, keys.Draw(t, "from")
			var got []string
			for c.seek([]byte(from)); c.valid(); c.next() {
				got = append(got, string(b.key(c.now())))
			}
			want := slices.DeleteFunc(slices.Sorted(maps.Keys(written)), func(key string) bool { return key < from })
			if _, found := c.get([]byte(from)); found != written[from] || !slices.Equal(got, want) {
				t.Fatalf("from %q, which is found %v: %q, want %q", from, found, got, want)
			}
		}
	})
}

func TestTheMemoryOfABufferIsUsedAgainWhenNoViewHasIt(t *testing.T) {
	t.Parallel()
	db, filling := opened(t, t.TempDir()), -time.Hour
	next := func(key string) *byte {
		db.journal.begun = time.Now().Add(-filling)
		turnSlowly(t, db)()
		puts(t, db, key)
		return &db.journal.data[0]
	}
	puts(t, db, "a")
	first := next("b")
	if next("c"); next("d") != first {
		t.Error("the third large buffer is not in the memory of the first")
	}
	must(t, db.View(func(old store.Snapshot) error {
		next("e")
		next("f")
		var keys string
		err := old.Scan(nil, nil, false, func(key, _ []byte) bool { keys += string(key); return true })
		if keys != "abcd" {
			t.Errorf("an old view has %q", keys)
		}
		return err
	}))
	if got := keysOf(t, opened(t, copyOf(t, db.dir))); got != "abcdef" {
		t.Errorf("after a crash there is %q", got)
	}
	filling = loadedWithin
	if next("g"); db.spare != nil {
		t.Error("an engine that fills its buffers slowly keeps a second")
	}
	filling = 0
	next("h")
	if db.Shed(); db.spare != nil {
		t.Error("a calm engine keeps a second buffer")
	}
}
