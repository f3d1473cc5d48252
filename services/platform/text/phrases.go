package text

import (
	"strings"
	"unicode"
)

// Phrases finds words, sequences of words and addresses in texts, as whole words and in any
// spelling that Word treats as equal. The zero Phrases finds nothing.
type Phrases struct{ given, spaced []string }

// NewPhrases prepares phrases. The scheme and www of an address are ignored.
func NewPhrases(phrases []string) (p Phrases) {
	for _, given := range phrases {
		phrase := strings.ToLower(strings.TrimSpace(given))
		for _, prefix := range []string{"https://", "http://", "www."} {
			phrase = strings.TrimPrefix(phrase, prefix)
		}
		if s := tokens(strings.TrimSuffix(phrase, "/")); s != " " {
			p.given, p.spaced = append(p.given, given), append(p.spaced, s)
		}
	}
	return p
}

// Len returns the number of phrases, excluding those with nothing to match.
func (p Phrases) Len() int { return len(p.spaced) }

// In reports whether any of the texts contains one of the phrases.
func (p Phrases) In(texts ...string) bool {
	_, found := p.Find(texts...)
	return found
}

// Find returns a phrase that one of the texts contains, as it was given to NewPhrases.
func (p Phrases) Find(texts ...string) (phrase string, found bool) {
	if p.Len() == 0 {
		return "", false
	}
	for _, t := range texts {
		t = tokens(t)
		for i, phrase := range p.spaced {
			if strings.Contains(t, phrase) {
				return p.given[i], true
			}
		}
	}
	return "", false
}

// apostrophes end a word here, so that Ada also matches Ada's.
var apostrophes = strings.NewReplacer("'", " ", "’", " ")

// tokens returns a text with one space around each word. A symbol counts as a word, and so does
// each letter of a script that is written without spaces.
func tokens(s string) string {
	var b strings.Builder
	within := false
	for _, r := range Word(apostrophes.Replace(s)) {
		if unicode.IsSpace(r) {
			within = false
			continue
		}
		joins := unicode.In(r, unicode.Letter, unicode.Digit, unicode.Mark) &&
			!unicode.In(r, unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul, unicode.Thai, unicode.Lao, unicode.Khmer, unicode.Myanmar)
		if !within || !joins {
			b.WriteByte(' ')
		}
		b.WriteRune(r)
		within = joins
	}
	b.WriteByte(' ')
	return b.String()
}
