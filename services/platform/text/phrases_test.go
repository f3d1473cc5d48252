package text_test

import (
	"testing"

	"grapevine/services/platform/text"
)

func TestAPhraseIsFoundAsWholeWordsInAnySpelling(t *testing.T) {
	for phrase, c := range map[string]struct{ in, notIn []string }{
		"cat":                       {[]string{"A CAT!", "#cat", "the cat’s toy", "ｃａｔ", "c\u200bat", "cät"}, []string{"category", "bobcat", "c a t"}},
		"buy  now":                  {[]string{"Buy\nnow"}, []string{"buy nowhere", "now buy"}},
		"#ad":                       {[]string{"nice #AD"}, []string{"an ad", "#ada"}},
		"https://www.spam.example/": {[]string{"spam.example", "http://a.SPAM.example/x"}, []string{"nospam.example", "spam example"}},
		"ネタバレ":                      {[]string{"これはネタバレです"}, []string{"ネタ"}},
		"🍆":                         {[]string{"a🍆b"}, []string{"🍅"}},
		" \u200b":                   {nil, []string{"", "any text"}},
	} {
		p := text.NewPhrases([]string{phrase})
		for _, s := range c.in {
			if !p.In("another text", s) {
				t.Errorf("%q is not found in %q", phrase, s)
			}
		}
		if p.In(c.notIn...) {
			t.Errorf("%q is found in one of %q", phrase, c.notIn)
		}
	}
}
