package text

import (
	"cmp"
	"math"
	"slices"
	"strings"
	"unicode/utf8"
)

// Limits on the expansion of a prefix or fuzzy word: terms considered, and terms used.
const (
	maxConsidered = 10_000
	maxExpansion  = 64
)

// sources holds the postings of the terms of a leaf.
type sources struct {
	postings  []Postings
	weights   []float64 // weight of an occurrence of each
	documents uint64    // approximate number of documents that match the leaf
}

func (s *sources) close() error {
	var first error
	for _, p := range s.postings {
		if err := p.Close(); err != nil && first == nil {
			first = err
		}
	}
	return first
}

// asWritten is the additional weight of a word that occurs exactly as in the query.
const asWritten = 0.25

func (q *Query) sources(snap Snapshot, l *leaf) (*sources, error) {
	s := &sources{}
	var err error
	switch l.kind {
	case wordLeaf:
		err = s.addWord(snap, l)
	case phraseLeaf:
		err = s.addPhrase(snap, l)
	case tagLeaf:
		err = s.add(snap, fieldTag, l.tag, 1)
	case prefixLeaf, fuzzyLeaf:
		err = s.expand(snap, l)
	}
	return s, err
}

func (s *sources) add(snap Snapshot, field, term string, weight float64) error {
	p, err := snap.Postings(field, term)
	if err != nil {
		return err
	}
	n := p.Count()
	if n == 0 {
		return p.Close()
	}
	s.postings, s.weights = append(s.postings, p), append(s.weights, weight)
	if weight >= 1 {
		s.documents += n
	}
	return nil
}

func (s *sources) addWord(snap Snapshot, l *leaf) error {
	for _, stem := range l.stems {
		if err := s.add(snap, fieldStem, stem, 1); err != nil {
			return err
		}
	}
	for _, form := range l.words[0].forms() {
		if err := s.add(snap, fieldWord, form, asWritten); err != nil {
			return err
		}
	}
	return nil
}

// addPhrase adds the postings of each word, in order and even if empty: a phrase needs
// all of its words.
func (s *sources) addPhrase(snap Snapshot, l *leaf) error {
	fewest := ^uint64(0)
	for _, w := range l.words {
		p, err := snap.Postings(fieldWord, w.folded)
		if err != nil {
			return err
		}
		s.postings, s.weights = append(s.postings, p), append(s.weights, 1)
		fewest = min(fewest, p.Count())
	}
	s.documents = fewest
	if l.compound == "" {
		return nil
	}
	n, err := count(snap, fieldWord, l.compound)
	s.documents += n
	return err
}

// candidate is a word that matches a prefix or a fuzzy word.
type candidate struct {
	term string
	off  int    // edits
	n    uint64 // documents that have it; an upper bound while list is nil
	list Postings
}

// compareCandidates puts the fewest edits first, then the most frequent.
func compareCandidates(a, b candidate) int {
	return cmp.Or(a.off-b.off, cmp.Compare(b.n, a.n), strings.Compare(a.term, b.term))
}

// expand adds the best words that match a prefix or a fuzzy word.
func (s *sources) expand(snap Snapshot, l *leaf) error {
	fit, err := candidates(snap, l)
	if err != nil {
		return err
	}
	slices.SortFunc(fit, compareCandidates)
	var best []candidate
	for _, c := range fit {
		full := len(best) == maxExpansion
		if full && compareCandidates(best[maxExpansion-1], c) < 0 {
			break // neither this nor any later candidate is better
		}
		if c.list, err = snap.Postings(fieldWord, c.term); err != nil {
			break
		}
		c.n = c.list.Count()
		at, _ := slices.BinarySearchFunc(best, c, compareCandidates)
		if best = slices.Insert(best, at, c); full {
			err = best[maxExpansion].list.Close()
			best = best[:maxExpansion]
		}
		if err != nil {
			break
		}
	}
	for _, c := range best {
		// Sums of powers of two are exact, and so the same in any order.
		s.postings, s.weights = append(s.postings, c.list), append(s.weights, math.Ldexp(1, -c.off))
		s.documents += c.n
	}
	return err
}

// candidates returns the words that match a prefix or a fuzzy word.
func candidates(snap Snapshot, l *leaf) (fit []candidate, err error) {
	asked := l.words[0].folded
	prefix := asked
	if l.kind == fuzzyLeaf {
		prefix = asked[:len(asked)-len(strings.TrimLeftFunc(asked, first()))] // typing errors are rarely in the first letter
	}
	considered, spell := 0, newSpeller(asked, l.edits)
	err = snap.Terms(fieldWord, prefix, func(term string, n uint64) bool {
		considered++
		off := 0
		if l.kind == fuzzyLeaf {
			off = spell.distance(term)
		}
		if off <= l.edits {
			fit = append(fit, candidate{term: term, off: off, n: n})
		}
		return considered < maxConsidered || l.kind == fuzzyLeaf && considered < 10*maxConsidered
	})
	return fit, err
}

// first returns a function that returns true only for the first call.
func first() func(rune) bool {
	n := 0
	return func(rune) bool { n++; return n == 1 }
}

// speller computes the edit distance of many words to one, and reuses its memory.
type speller struct {
	word               []rune
	most               int
	other              []rune
	before, last, next []int
}

func newSpeller(word string, most int) *speller { return &speller{word: []rune(word), most: most} }

// distance returns the number of edits (insertion, removal, replacement, or exchange of
// neighbours) between the word and b, or any number greater than most if there are more
// than that (restricted Damerau-Levenshtein distance).
func (s *speller) distance(b string) int {
	if d := len(s.word) - utf8.RuneCountInString(b); d > s.most || -d > s.most {
		return s.most + 1
	}
	s.other = append(s.other[:0], []rune(b)...)
	x, y := s.word, s.other
	s.before, s.last, s.next = resize(s.before, len(y)), resize(s.last, len(y)), resize(s.next, len(y))
	before, last, next := s.before, s.last, s.next
	for j := range last {
		last[j] = j
	}
	for i := 1; i <= len(x); i++ {
		next[0] = i
		least := i
		for j := 1; j <= len(y); j++ {
			cost := 1
			if x[i-1] == y[j-1] {
				cost = 0
			}
			next[j] = min(last[j]+1, next[j-1]+1, last[j-1]+cost)
			if i > 1 && j > 1 && x[i-1] == y[j-2] && x[i-2] == y[j-1] {
				next[j] = min(next[j], before[j-2]+1)
			}
			least = min(least, next[j])
		}
		if least > s.most {
			return s.most + 1
		}
		before, last, next = last, next, before
	}
	return last[len(y)]
}

// resize returns a row with n+1 elements, and reuses the given one if possible.
func resize(row []int, n int) []int {
	if cap(row) <= n {
		return make([]int, n+1)
	}
	return row[:n+1]
}
