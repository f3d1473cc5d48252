package social_test

import (
	"strings"
	"testing"

	"grapevine/services/social"
)

func TestAcceptedLanguagesAreOrderedAndBounded(t *testing.T) {
	t.Parallel()
	for header, want := range map[string]social.Languages{
		"": "", "*": "", ";;;,\x00,=": "", "DE-at": "de-AT",
		"en;q=0.5, fr-CH, ja;q=0.5, fr;q=0.9, *;q=0.1": "fr-CH,fr,en,ja",
		"de;q=0, es":                 "es",
		"nonsense!, de;q=much, ar":   "ar",
		strings.Repeat("de,", 10000): "de,de,de,de,de,de,de,de",
	} {
		if got := social.AcceptedLanguages(header); got != want {
			t.Errorf("%.50q: got %q, want %q", header, got, want)
		}
	}
}
