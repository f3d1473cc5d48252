// Package text compares what people typed, whatever keyboard, system or hand it came from.
//
// Two spellings are the same name if Name gives the same for both, and the same word in a
// search if Word does. Both accept any text, and give what they gave when they are called
// again on their own result. What was typed is what is kept and shown; these forms are for
// comparing alone.
package text

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"golang.org/x/text/cases"
	"golang.org/x/text/unicode/norm"
)

// Name returns the form in which names are compared that people give to things, such as
// hashtags. It has no differences of case, width and composition, none between letters
// and digits that look alike and lie on different keyboards, and nothing that cannot be
// seen. Accents stay: they tell names apart.
func Name(s string) string {
	if ascii(s) {
		return strings.ToLower(s)
	}
	// Folding may undo the composition, and composition may give what folds.
	s = cases.Fold().String(norm.NFKC.String(s))
	before := ' '
	s = strings.Map(func(r rune) rune {
		if r = sameKey(r); before == 'i' && r == '\u0307' {
			return -1 // the dot that İ keeps in lower case
		}
		if r >= 0 {
			before = r
		}
		return r
	}, norm.NFKC.String(s))
	return norm.NFKC.String(yiddish.Replace(s))
}

// Word returns the form in which the words of a search are compared: as Name, and without
// accents, vowel points and apostrophes, and without letters that many people replace
// because their keyboard lacks them.
func Word(s string) string {
	if ascii(s) {
		return strings.ReplaceAll(strings.ToLower(s), "'", "")
	}
	s = norm.NFD.String(Name(s))
	return norm.NFC.String(replaced.Replace(strings.Map(bare, s)))
}

func ascii(s string) bool {
	for i := range len(s) {
		if s[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}

// sameKey returns the character that stands for all that are written alike, and a negative
// one for what is not seen.
func sameKey(r rune) rune {
	switch r {
	case 'ı': // the small letter of the I that English has, where the keyboard is Turkish
		return 'i'
	case 'ș': // Romanian: a comma below, or a cedilla on older keyboards
		return 'ş'
	case 'ț':
		return 'ţ'
	case 'ک', 'ڪ': // the Persian keyboard has these, the Arabic one those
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
	case unicode.Is(unicode.Nd, r):
		return '0' + digit(r)
	case unseen(r) && !unicode.IsSpace(r):
		return -1
	}
	return r
}

// digit returns the value of a decimal digit of any script. Unicode has those of a script in
// a row, from zero on.
func digit(r rune) rune {
	before := rune(0)
	for unicode.Is(unicode.Nd, r-before-1) {
		before++
	}
	return before % 10
}

// yiddish replaces what is one character on some keyboards and two on others.
var yiddish = strings.NewReplacer("װ", "וו", "ױ", "וי", "ײ", "יי")

// bare removes the accents and points that many people leave out. The vowels of Indic
// scripts are marks too, but no accents.
func bare(r rune) rune {
	switch {
	case r == '\'':
		return -1
	case unicode.Is(unicode.Mn, r) && unicode.In(r, unicode.Inherited, unicode.Arabic, unicode.Hebrew, unicode.Syriac, unicode.Cyrillic, unicode.Greek, unicode.Latin):
		return -1
	}
	return r
}

// replaced has the letters without a removable accent that have another common spelling.
var replaced = strings.NewReplacer("æ", "ae", "œ", "oe", "ø", "o", "đ", "d", "ð", "d", "þ", "th", "ł", "l", "ħ", "h", "ŧ", "t", "ə", "e",
	"ٱ", "ا", "ة", "ه", "ۃ", "ه", "ے", "ي", "ھ", "ه", "ґ", "г")
