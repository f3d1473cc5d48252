package text_test

import (
	"strings"
	"testing"

	"grapevine/services/platform/text"
)

func TestLengthIsNoMoreThanAnAppCounts(t *testing.T) {
	t.Parallel()
	path := "/" + strings.Repeat("a", 100)
	for s, want := range map[string]int{
		"tea":                                   3,
		"e\u0301🇹🇼👩\u200d🔬":                     3,
		"see https://example.org" + path + " !": 29,
		"(HTTP://example.org" + path + "|茶)":    24,
		"example.org" + path:                    23,
		"http://a.io":                           11,
		"@ada@social.example.org, @bob":         10,
		"ada@example.org":                       15,
	} {
		if got := text.Length(s); got != want {
			t.Errorf("%q counts as %d, want %d", s, got, want)
		}
	}
}
