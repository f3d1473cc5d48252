package text

import (
	"math/bits"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/blevesearch/snowballstem"
	"github.com/blevesearch/snowballstem/dutch"
	"github.com/blevesearch/snowballstem/english"
	"github.com/blevesearch/snowballstem/french"
	"github.com/blevesearch/snowballstem/german"
	"github.com/blevesearch/snowballstem/italian"
	"github.com/blevesearch/snowballstem/portuguese"
	"github.com/blevesearch/snowballstem/russian"
	"github.com/blevesearch/snowballstem/spanish"
	"github.com/blevesearch/snowballstem/swedish"

	"grapevine/services/platform/text"
)

// language is a language with a stemmer.
type language struct {
	code   string
	stem   func(*snowballstem.Env) bool
	common map[string]bool // words that distinguish it from others in its script
}

func set(words string) map[string]bool {
	m := map[string]bool{}
	for _, w := range strings.Fields(words) {
		m[w] = true
	}
	return m
}

// latin lists the languages in Latin script that are recognized, with their most frequent
// words.
var latin = []language{
	{"en", english.Stem, set("the and of to is in it that you for on with this was are be have not at but what do from they we i my your can will just so an if there when who how all would about")},
	{"de", german.Stem, set("der die das und ist nicht ich ein eine zu den mit es im von auf für sich dem auch wir wie hat sind bei aus oder wenn nur noch werden war sie als mir dass kann über")},
	{"fr", french.Stem, set("le les et est des une du en que qui dans pour pas sur je il elle nous vous au avec ce ne sont mais plus ou par tout être cette aux leur c'est j'ai très comme")},
	{"es", spanish.Stem, set("el los las y es que una por con para se del lo no más pero su al como está muy yo todo esta mi cuando hay sin sobre también porque son fue ser este")},
	{"it", italian.Stem, set("il gli e è che di per non una sono con mi ma lo ho più come della del nel ci anche questo al alla dei delle ha se cosa perché molto")},
	{"pt", portuguese.Stem, set("o os as e é que não uma um do da em para com por mais dos das no na se como mas foi ao ele ela são você muito já também isso está eu")},
	{"nl", dutch.Stem, set("de het een en van is dat niet ik te op voor met zijn er maar om aan ook naar dan wat nog wel deze bij uit kan geen je hij werd heeft door")},
	{"sv", swedish.Stem, set("och att det är en som på för med av inte den jag till har ett om vi så var men de kan man när från ska eller hur nu mycket också mig")},
}

// commonTable is a sparse hash table of words, keyed by Hash, with linear probing.
type commonTable [1024]commonWord

type commonWord struct {
	hash uint64
	in   uint16 // a bit for each language of latin in which it is common
}

// of returns the entry that holds a word, or where it would be inserted.
func (t *commonTable) of(hash uint64) *commonWord {
	for at := hash; ; at++ {
		if w := &t[at%uint64(len(t))]; w.in == 0 || w.hash == hash {
			return w
		}
	}
}

var commonWords = func() (t commonTable) {
	for i, l := range latin {
		for s := range l.common {
			w := t.of(Hash(s))
			w.hash, w.in = Hash(s), w.in|1<<i
		}
	}
	return t
}()

var russianLanguage = language{code: "ru", stem: russian.Stem}

// scripts maps scripts to the language most often written in them.
var scripts = []struct {
	table *unicode.RangeTable
	code  string
}{
	{unicode.Hiragana, "ja"}, {unicode.Katakana, "ja"}, {unicode.Hangul, "ko"}, {unicode.Han, "zh"},
	{unicode.Cyrillic, "ru"}, {unicode.Greek, "el"}, {unicode.Arabic, "ar"}, {unicode.Hebrew, "he"},
	{unicode.Thai, "th"}, {unicode.Devanagari, "hi"},
}

// Unknown is the ISO 639-2 code of an undetermined language.
const Unknown = "und"

// Language returns the ISO 639-1 code of a text's language, or Unknown if the text is too
// short or too mixed.
func Language(s string) string { return languageOf(s, words(s)) }

func languageOf(s string, ws []word) string {
	if code := scriptOf(s); code != "" {
		return code
	}
	var votes [len16]int
	total := 0
	for n := range ws {
		w := &ws[n]
		if w.run {
			continue
		}
		total++
		for in := commonWords.of(w.hash).in; in != 0; in &= in - 1 {
			votes[bits.TrailingZeros16(in)]++
		}
	}
	best, second := 0, -1
	for i := 1; i < len(latin); i++ {
		if votes[i] > votes[best] {
			best, second = i, best
		} else if second < 0 || votes[i] > votes[second] {
			second = i
		}
	}
	// One common word suffices for a short text; a long one must have more.
	if n := votes[best]; n == 0 || n == votes[second] || n*12 < total {
		return Unknown
	}
	return latin[best].code
}

// len16 is the maximum number of languages in Latin script.
const len16 = 16

// scriptOf returns the language of a text's dominant script, or "" for Latin and for scripts used
// by many languages. Any kana makes a text Japanese.
func scriptOf(s string) string {
	if ascii(s) {
		return ""
	}
	counts := map[string]int{}
	letters, ukrainian := 0, false
	for _, r := range s {
		if !unicode.IsLetter(r) {
			continue
		}
		letters++
		for _, sc := range scripts {
			if unicode.Is(sc.table, r) {
				counts[sc.code]++
				break
			}
		}
		ukrainian = ukrainian || strings.ContainsRune("іїєґІЇЄҐ", r)
	}
	if counts["ja"] > 0 {
		counts["ja"] += counts["zh"]
	}
	for _, sc := range scripts {
		if counts[sc.code]*2 > letters {
			if sc.code == "ru" && ukrainian {
				return "uk"
			}
			return sc.code
		}
	}
	return ""
}

// stem returns the stem of a word in a language. If the language is unknown, ASCII words
// are stemmed as English.
func (w *word) stem(code string) string { return w.stemTerm(code).Text }

func (w *word) stemTerm(code string) Term {
	if code == Unknown && ascii(w.lower) {
		code = "en"
	}
	// A query word is stemmed in every language, and each stem needs its own cache entry.
	at := w.hash
	for i := range len(code) {
		at = 31*at + uint64(code[i])
	}
	place := &stemCache[at%uint64(len(stemCache))]
	if stem, known := place.get(code, w.lower); known {
		return stem
	}
	l := lookUp(code)
	if l == nil {
		return w.written()
	}
	env := snowballstem.NewEnv(w.bare())
	l.stem(env)
	stem := newTerm(text.Word(env.Current()), 0)
	place.put(code, w.lower, stem)
	return stem
}

// stemCache holds recently stemmed words, by hash. A few thousand words make up most of any text.
var stemCache [8192]stemEntry

// stemEntry fills one CPU cache line. As strings, its parts would be scattered among a busy node's
// garbage, and each would keep a heap page from being released.
type stemEntry struct {
	mu        sync.Mutex
	hash      uint64 // of the stem
	code      [2]byte
	shared    uint8 // length of the prefix shared by the word and the stem
	word, end uint8 // end offsets in data of the word and of the rest of the stem
	data      [43]byte
}

func (s *stemEntry) get(code, word string) (stem Term, known bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if string(s.code[:]) != code || string(s.data[:s.word]) != word {
		return stem, false
	}
	if stem = (Term{Text: word[:s.shared], Hash: s.hash}); s.end > s.word {
		stem.Text += string(s.data[s.word:s.end])
	}
	return stem, true
}

func (s *stemEntry) put(code, word string, stem Term) {
	shared := 0
	for shared < min(len(word), len(stem.Text)) && word[shared] == stem.Text[shared] {
		shared++
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if data := word + stem.Text[shared:]; len(data) <= len(s.data) {
		s.hash, s.shared, s.word, s.end = stem.Hash, uint8(shared), uint8(len(word)), uint8(copy(s.data[:], data))
		copy(s.code[:], code)
	}
}

func lookUp(code string) *language {
	if code == russianLanguage.code {
		return &russianLanguage
	}
	for i := range latin {
		if latin[i].code == code {
			return &latin[i]
		}
	}
	return nil
}

// stems returns the distinct stems under which a query's word may be indexed: in the
// given language, or in all if code is empty.
func (w *word) stems(code string) []string {
	if code != "" {
		return []string{w.stem(code)}
	}
	out := []string{w.folded}
	add := func(stem string) {
		if !slices.Contains(out, stem) {
			out = append(out, stem)
		}
	}
	if scriptOf(w.lower) == russianLanguage.code {
		add(w.stem(russianLanguage.code))
		return out
	}
	for _, l := range latin {
		add(w.stem(l.code))
	}
	return out
}
