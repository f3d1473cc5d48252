package text

import (
	"strings"
	"testing"
)

func TestStemIsCachedPerWordAndLanguage(t *testing.T) {
	t.Parallel()
	var place stemEntry
	for _, c := range [][2]string{{"running", "run"}, {"happy", "happi"}, {"l'école", "ecol"}, {"ёлки", "елк"}, {"a", "a"}, {"fuß", "fuss"}} {
		word, stem := c[0], newTerm(c[1], 0)
		place.put("en", word, stem)
		place.put("en", strings.Repeat("long", 16), newTerm("long", 0)) // too long to cache
		if got, known := place.get("en", word); !known || got != stem {
			t.Errorf("%s has the stem %v, want %v", word, got, stem)
		}
		for code, other := range map[string]string{"de": word, Unknown: word, "en": word + "s"} {
			if got, known := place.get(code, other); known {
				t.Errorf("%s in %s has the stem %v", other, code, got)
			}
		}
	}
}
