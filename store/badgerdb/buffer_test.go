package badgerdb

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"grapevine/store"
)

// The keys have several common prefixes that are longer than an abbreviation, and end in zeros.
func TestBufferOrdersKeysWithLongCommonPrefixes(t *testing.T) {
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
				got = append(got, string(b.key(c.current())))
			}
			want := slices.DeleteFunc(slices.Sorted(maps.Keys(written)), func(key string) bool { return key < from })
			if _, found := c.get([]byte(from)); found != written[from] || !slices.Equal(got, want) {
				t.Fatalf("from %q, which is found %v: %q, want %q", from, found, got, want)
			}
		}
	})
}

// The heads include the smallest and largest possible, and those of keys shorter than a head.
func TestABufferIsScannedAcrossItsRunsInBothDirections(t *testing.T) {
	t.Parallel()
	random := rand.New(rand.NewPCG(1, 2))
	key := func() string {
		if random.IntN(40) > 0 {
			return string([]byte{1, 1, byte(1 + random.IntN(254)), byte(random.Int()), 1})
		}
		key := make([]byte, 1+random.IntN(6))
		for i := range key {
			key[i] = "\x00\x01\xff"[random.IntN(3)]
		}
		return string(key)
	}
	for _, size := range []int{1, 200, 3000} {
		b, written := newBuffer(1, nil), map[string]bool{}
		for range size {
			k := key()
			b.data, written[k] = appendOp(b.data, store.BatchOp{Key: []byte(k)}), true
		}
		l, all := b.add(0, len(b.data)), slices.Sorted(maps.Keys(written))
		for _, step := range []int{1, -1} {
			for range 200 {
				from, prefix := key(), all[random.IntN(len(all))]
				from, prefix = from[:random.IntN(len(from)+1)], prefix[:random.IntN(len(prefix)+1)]
				c, got := cursor{layer: l, prefix: []byte(prefix), step: step}, []string{}
				for c.seek([]byte(from)); c.valid(); c.next() {
					got = append(got, string(b.key(c.current())))
				}
				want := slices.DeleteFunc(slices.Clone(all), func(k string) bool {
					return !strings.HasPrefix(k, prefix) || from != "" && strings.Compare(from, k) == step
				})
				if !slices.Equal(got, want) {
					t.Fatalf("%d keys with %q from %q by %d, want %d of %d", len(got), prefix, from, step, len(want), size)
				}
			}
			slices.Reverse(all)
		}
	}
}

// BenchmarkBuffer fills a buffer with three rows for each post, of authors in few or in all slots.
func BenchmarkBuffer(b *testing.B) {
	for _, slots := range []int{64, store.Slots} {
		b.Run(fmt.Sprint(slots, " slots"), func(b *testing.B) {
			var data []byte
			random, posts := rand.New(rand.NewPCG(1, 2)), 0
			for ; len(data) < bufferBytes; posts++ {
				slot := random.IntN(slots)
				for family := range byte(3) {
					key := fmt.Appendf([]byte{'d', byte(slot >> 8), byte(slot), family}, "%026d/%010d%016x", slot, posts, random.Uint64())
					data = appendOp(data, store.BatchOp{Key: key, Value: make([]byte, 128)})
				}
			}
			b.ReportAllocs()
			for b.Loop() {
				newBuffer(1, data).add(0, len(data))
			}
			b.ReportMetric(float64(b.Elapsed())/float64(b.N*posts), "ns/post")
		})
	}
}
