package text

import (
	"slices"
	"testing"

	"pgregory.net/rapid"
)

func TestAPlainAddressIsFoundWhereTheRegularExpressionFindsIt(t *testing.T) {
	t.Parallel()
	words := rapid.StringMatching(`\(?https://[aZ0./_?=&%-]{0,12}[()é,:]?[aZ0]?`)
	rapid.Check(t, func(t *rapid.T) {
		for _, word := range rapid.SliceOfN(words, 20, 20).Draw(t, "words") {
			if got, want := findAddress(word), address().FindStringIndex(word); !slices.Equal(got, want) {
				t.Fatalf("in %q it is at %v, want %v", word, got, want)
			}
		}
	})
}
