package text

import (
	"encoding/binary"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"grapevine/services/platform/text"
)

// maxWord is the maximum length of a word in characters; the rest is ignored.
const maxWord = 64

// word is a word of a text. In a script without spaces it is a pair of adjacent
// characters, or the last character of a run. A sign such as an emoji is a word too.
type word struct {
	folded     string   // for comparison, without an elided article
	also       []string // alternative spellings, such as loreal for L'Oréal and mueller for Müller
	compound   string   // joined with the hyphenated words after it, such as email for e-mail; empty if none
	parts      int      // number of words in compound
	lower      string   // in lower case, for stemming; empty for a pair
	hash       uint64   // of lower
	start, end int      // byte offsets in the text
	at         uint32   // position; a sign has that of the next word
	run        bool     // in a script without spaces
	last       bool     // the last character of a run, alone
}

// forms returns all spellings under which a word is found.
func (w *word) forms() []string { return append([]string{w.folded}, w.others()...) }

// written returns the folded form, which for most words is the one in lower case.
func (w *word) written() Term {
	if w.folded == w.lower {
		return Term{w.lower, w.hash, w.at}
	}
	return newTerm(w.folded, w.at)
}

// others returns the forms besides the folded one.
func (w *word) others() (out []string) {
	if len(w.also) == 0 && w.compound == "" {
		return nil
	}
	for _, other := range append(w.also, w.compound) {
		if other != "" && other != w.folded && !slices.Contains(out, other) {
			out = append(out, other)
		}
	}
	return out
}

// words splits a text into words, in order. It accepts any text.
func words(typed string) []word { return wordsIn(nil, typed) }

// wordsIn is like words, but reuses the buffer of an earlier result.
func wordsIn(buf []word, typed string) []word {
	s, from := composed(typed)
	out := split(buf[:0], s)
	join(s, out)
	for i := range out {
		w := &out[i]
		w.hash = Hash(w.lower)
		w.start, w.end = from.span(w.start, w.end)
	}
	return out
}

func split(out []word, s string) []word {
	at := uint32(0)
	for i := 0; i < len(s); {
		if c := s[i]; c < utf8.RuneSelf && alphanumerics[c] == 0 {
			i++
			continue
		}
		if lower := asciiWord(s[i:]); lower != "" {
			out = append(out, word{})
			w := &out[len(out)-1]
			w.folded, w.lower, w.start, w.end, w.at = lower, lower, i, i+len(lower), at
			i, at = w.end, at+1
			continue
		}
		switch r, size := utf8.DecodeRuneInString(s[i:]); {
		case unspaced(r):
			end := i + span(s[i:], func(r rune) bool { return unspaced(r) || attached(r) })
			out, at = appendRun(out, s, i, end, at)
			i = end
		case letter(r):
			end := wordEnd(s, i)
			out, at = append(out, spaced(s, i, end, at)), at+1
			i = end
		case sign(r):
			if next, more := utf8.DecodeRuneInString(s[i+size:]); flag(r) && flag(next) {
				size += more // a flag is two letters
			}
			if folded := text.Word(s[i : i+size]); folded != "" {
				out = append(out, word{folded: folded, lower: folded, start: i, end: i + size, at: at})
			}
			i += size
		default:
			i += size
		}
	}
	return out
}

// alphanumerics has the letters and digits of ASCII in lower case, and 0 for other bytes.
var alphanumerics = func() (lower [256]byte) {
	for r := range rune(utf8.RuneSelf) {
		if letter(r) {
			lower[r] = byte(unicode.ToLower(r))
		}
	}
	return lower
}()

// asciiWord returns the word at the start of s in lower case if it has only alphanumerics, and ""
// otherwise. This is the fast path for most words.
func asciiWord(s string) string {
	n, capitals := 0, byte(0)
	for ; n < len(s) && alphanumerics[s[n]] != 0; n++ {
		capitals |= alphanumerics[s[n]] ^ s[n]
	}
	switch {
	case n > maxWord || n < len(s) && (s[n] >= utf8.RuneSelf || s[n] == '\'' || s[n] == '`'):
		return ""
	case capitals != 0:
		return strings.ToLower(s[:n])
	default:
		return s[:n]
	}
}

// join sets the compound form of words that may be written joined, separately or with a hyphen.
func join(s string, ws []word) {
	for i := 0; i < len(ws); {
		next := i + 1
		whole := ws[i].folded
		for next < len(ws) && s[ws[next].start-1] != ' ' && joined(s, &ws[next-1], &ws[next]) {
			whole += ws[next].folded
			next++
		}
		if parts := next - i; parts > 1 && len(whole) <= maxWord {
			ws[i].compound, ws[i].parts = whole, parts
		}
		i = next
	}
}

// joined reports whether the separator between two words commonly makes them one word: a hyphen,
// the Persian half-space, the quotes within a Hebrew abbreviation, or the dots in U.S.A.
func joined(s string, a, b *word) bool {
	if a.run || b.run || a.at == b.at {
		return false
	}
	switch s[a.end:b.start] {
	case "-", "‐", "‑", "\u200C":
		return true
	case "\"", "״":
		r, _ := utf8.DecodeRuneInString(b.folded)
		return unicode.Is(unicode.Hebrew, r)
	case ".":
		return utf8.RuneCountInString(a.folded) == 1 && utf8.RuneCountInString(b.folded) == 1
	}
	return false
}

// span returns the length in bytes of the prefix of s whose characters are all in a set.
func span(s string, in func(rune) bool) int {
	for i, r := range s {
		if !in(r) {
			return i
		}
	}
	return len(s)
}

// wordEnd returns the end of the word that begins at i. An apostrophe between letters is
// part of the word.
func wordEnd(s string, i int) int {
	within := func(r rune) bool { return (letter(r) || attached(r)) && !unspaced(r) }
	for {
		i += span(s[i:], within)
		r, size := utf8.DecodeRuneInString(s[i:])
		if !strings.ContainsRune("'’‘`′", r) {
			return i
		}
		if next, _ := utf8.DecodeRuneInString(s[i+size:]); !unicode.IsLetter(next) || unspaced(next) {
			return i
		}
		i += size
	}
}

func letter(r rune) bool { return unicode.IsLetter(r) || unicode.IsNumber(r) }

// attached reports whether a character belongs to the one before it, as accents and soft
// hyphens do.
func attached(r rune) bool {
	return r >= utf8.RuneSelf && r != '\u200C' && unicode.In(r, unicode.M, unicode.Cf)
}

// firstSign is the first arrow. Earlier symbols, such as ©, are not searched for.
const firstSign = '←'

func sign(r rune) bool { return r >= firstSign && unicode.In(r, unicode.So, unicode.Sm) }

func flag(r rune) bool { return r >= '🇦' && r <= '🇿' }

// withoutSpaces lists the scripts written without spaces, and Hangul, whose words are
// compounds without spaces.
var withoutSpaces = []*unicode.RangeTable{
	unicode.Han, unicode.Hiragana, unicode.Katakana, unicode.Hangul, unicode.Bopomofo,
	unicode.Thai, unicode.Lao, unicode.Khmer, unicode.Myanmar, unicode.Tibetan,
}

func unspaced(r rune) bool {
	if r < 0x0E00 { // the first of Thai
		return false
	}
	return r == 'ー' || unicode.IsLetter(r) && unicode.In(r, withoutSpaces...)
}

func spaced(s string, start, end int, at uint32) word {
	w := word{lower: strings.ReplaceAll(text.Name(cut(s[start:end])), "`", "'"), start: start, end: end, at: at}
	bare := w.bare()
	if w.folded = text.Word(bare); bare != w.lower {
		w.also = append(w.also, text.Word(w.lower))
	}
	if ascii(bare) {
		return w
	}
	if plain := spelledOut.Replace(bare); plain != bare {
		w.also = append(w.also, text.Word(plain))
	}
	return w
}

// spelledOut transliterates letters as people do on keyboards that lack them.
var spelledOut = strings.NewReplacer("ä", "ae", "ö", "oe", "ü", "ue", "ø", "oe", "å", "aa")

// articles lists the French and Italian words that are elided before a vowel and written
// together with the next word.
var articles = set("l d j m t s n c qu jusqu lorsqu puisqu quoiqu un all dall dell nell sull")

// bare returns the word in lower case without an elided article.
func (w *word) bare() string {
	if article, rest, ok := strings.Cut(w.lower, "'"); ok && articles[article] {
		return rest
	}
	return w.lower
}

// cut truncates a word to maxWord characters.
func cut(s string) string {
	n := 0
	for i := range s {
		if n++; n > maxWord {
			return s[:i]
		}
	}
	return s
}

// appendRun splits a run of a script without spaces into overlapping pairs of characters,
// each at the position of its first, and the last character alone. So any text of two
// characters or more can be found as a phrase of pairs, and any single character as the
// beginning of a pair or as the last.
func appendRun(out []word, s string, start, end int, at uint32) ([]word, uint32) {
	var bounds []int // start of each character, with its combining marks
	for i, r := range s[start:end] {
		if i == 0 || !attached(r) {
			bounds = append(bounds, start+i)
		}
	}
	bounds = append(bounds, end)
	for i := range len(bounds) - 1 {
		to, last := end, i == len(bounds)-2
		if !last {
			to = bounds[i+2]
		}
		out = append(out, word{
			folded: text.Name(s[bounds[i]:to]),
			start:  bounds[i], end: to, at: at, run: true, last: last,
		})
		at++
	}
	return out, at
}

func ascii(s string) bool {
	for len(s) >= 8 && binary.LittleEndian.Uint64([]byte(s[:8]))&0x8080808080808080 == 0 {
		s = s[8:]
	}
	for i := range len(s) {
		if s[i] >= utf8.RuneSelf {
			return false
		}
	}
	return true
}
