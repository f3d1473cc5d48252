package wire

import (
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"grapevine/store"
)

func TestPackedAndUnpackedKeysRoundTrip(t *testing.T) {
	t.Parallel()
	rapid.Check(t, func(t *rapid.T) {
		var keys []store.Key
		part := rapid.SampledFrom([]string{"", "a", "b", "abcdefgh", strings.Repeat("a", store.MaxSort/3)})
		for _, parts := range rapid.SliceOf(rapid.SliceOfN(part, 0, 3)).Draw(t, "sorts") {
			keys = append(keys, store.Key{Slot: store.Slot(len(keys)), Family: store.Family(len(parts)), Sort: strings.Join(parts, "")})
		}
		for _, written := range []*KeyList{Packed(), new(KeyList)} {
			got, rest, err := Packed().ConsumeAll(append(written.AppendAll(nil, keys), "rest"...))
			if err != nil || !slices.Equal(got, keys) || string(rest) != "rest" {
				t.Fatalf("packed %v: %v and %q, %v", written.Packs, got, rest, err)
			}
		}
	})
}
