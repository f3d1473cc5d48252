// Package text normalizes user input so that it can be compared regardless of keyboard, system or
// spelling habits.
//
// Two spellings are the same name if Name returns the same for both, and the same search word if
// Word does. Both functions accept any text and are idempotent. The original input is what is
// stored and shown; the normalized forms are only for comparison.
package text

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// Name returns the normalized form of a user-chosen name, such as a hashtag. It removes differences
// of case, width and composition, unifies look-alike letters and digits from different keyboards,
// and drops invisible characters. Accents are kept, because they distinguish names.
func Name(s string) string {
	if ascii(s) {
		return strings.ToLower(s)
	}
	// Folding may undo the composition, and composition may produce characters that fold.
	s = norm.NFKC.String(cases.Fold().String(norm.NFKC.String(s)))
	if unified := unify(s); unified != s {
		return unify(unified) // a letter and its accent compose once the invisible characters between them are gone
	}
	return s
}

// unify replaces look-alike characters, and drops invisible ones.
func unify(s string) string {
	before := ' '
	s = strings.Map(func(r rune) rune {
		if r = canonicalRune(r); before == 'i' && r == '\u0307' {
			return -1 // the dot that İ keeps in lower case
		}
		if r >= 0 {
			before = r
		}
		return r
	}, s)
	return norm.NFKC.String(yiddish.Replace(s))
}

// Word returns the normalized form of a search word. It is like Name, but also removes accents,
// vowel points and apostrophes, and replaces letters that many keyboards lack with their usual
// substitutes.
func Word(s string) string {
	if ascii(s) {
		return strings.ReplaceAll(strings.ToLower(s), "'", "")
	}
	s = norm.NFD.String(Name(s))
	return norm.NFC.String(replaced.Replace(strings.Map(stripAccent, s)))
}

func ascii(s string) bool {
	for i := range len(s) {
		if s[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

// canonicalRune returns the representative of a set of look-alike characters, or a negative value
// for an invisible one.
func canonicalRune(r rune) rune {
	switch r {
	case 'ı': // lower-case I on a Turkish keyboard
		return 'i'
	case 'ș': // Romanian: a comma below, or a cedilla on older keyboards
		return 'ş'
	case 'ț':
		return 'ţ'
	case 'ک', 'ڪ': // map the Persian keyboard's letters to the Arabic keyboard's
		return 'ك'
	case 'ی', 'ى':
		return 'ي'
	case 'ہ', 'ە':
		return 'ه'
	case 'ـ': // stretches a word
		return -1
	case '’', '‘', 'ʼ', 'ʻ', 'ʹ', '′', '׳':
		return '\''
	}
	switch {
	case r < utf8.RuneSelf:
		return r
	case unicode.Is(unicode.Cherokee, r): // cases.Fold swaps its two cases
		return unicode.ToLower(r)
	case unicode.Is(unicode.Nd, r):
		return '0' + digit(r)
	case invisible(r) && !unicode.IsSpace(r):
		return -1
	}
	return r
}

// digit returns the value of a decimal digit of any script. Unicode encodes each script's digits
// consecutively, starting at zero.
func digit(r rune) rune {
	before := rune(0)
	for unicode.Is(unicode.Nd, r-before-1) {
		before++
	}
	return before % 10
}

// yiddish replaces ligatures that are one character on some keyboards and two on others.
var yiddish = strings.NewReplacer("װ", "וו", "ױ", "וי", "ײ", "יי")

// stripAccent removes the accents and points that many people omit. The vowels of Indic scripts are
// marks too, but not accents.
func stripAccent(r rune) rune {
	switch {
	case r == '\'':
		return -1
	case unicode.Is(unicode.Mn, r) && unicode.In(r, unicode.Inherited, unicode.Arabic, unicode.Hebrew, unicode.Syriac, unicode.Cyrillic, unicode.Greek, unicode.Latin):
		return -1
	}
	return r
}

// replaced maps letters without a removable accent to their common alternative spellings.
var replaced = strings.NewReplacer("æ", "ae", "œ", "oe", "ø", "o", "đ", "d", "ð", "d", "þ", "th", "ł", "l", "ħ", "h", "ŧ", "t", "ə", "e",
	"ٱ", "ا", "ة", "ه", "ۃ", "ه", "ے", "ي", "ھ", "ه", "ґ", "г",
	"ہ", "ه", "ە", "ه", // as in canonicalRune, for what is left of ۂ and ۀ
)
