package text

import "strings"

// Keywords finds which of a set of keywords occur in texts, in any spelling that Word treats as
// equal. The zero value is empty.
type Keywords struct{ all []keyword }

type keyword struct {
	given, sought string
	whole         bool
}

// Add adds a keyword. If whole is set, it matches as in Phrases; otherwise it also matches inside
// words.
func (k *Keywords) Add(given string, whole bool) {
	if !whole {
		if sought := collapsed(given); sought != "" {
			k.all = append(k.all, keyword{given, sought, false})
		}
		return
	}
	for _, sought := range NewPhrases([]string{given}).spaced {
		k.all = append(k.all, keyword{given, sought, true})
	}
}

// Searchable is a text that is prepared for Keywords.In.
type Searchable struct{ plain, tokens string }

// NewSearchable prepares texts. No keyword is found across two of them.
func NewSearchable(texts ...string) (s Searchable) {
	for _, t := range texts {
		s.plain, s.tokens = s.plain+collapsed(t)+"\n", s.tokens+tokens(t)+"\n"
	}
	return s
}

// In returns the keywords that occur in a text, as they were given.
func (k Keywords) In(s Searchable) (found []string) {
	for _, w := range k.all {
		if w.whole && strings.Contains(s.tokens, w.sought) || !w.whole && strings.Contains(s.plain, w.sought) {
			found = append(found, w.given)
		}
	}
	return found
}

// collapsed folds a text and reduces each run of white space to one space.
func collapsed(s string) string { return strings.Join(strings.Fields(Word(s)), " ") }
