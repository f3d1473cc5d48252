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

// source is one of the terms of a leaf.
type source struct {
	Postings
	weight float64 // of an occurrence
}

// asWritten is the additional weight of a word that occurs exactly as in the query.
const asWritten = 0.25

// sources returns the terms of a leaf. Those of a phrase are its words, in order.
func (l *leaf) sources(snap Snapshot) (all []source) {
	switch l.kind {
	case wordLeaf:
		for _, stem := range l.stems {
			all = append(all, source{snap.Postings(fieldStem, stem), 1})
		}
		for _, form := range l.words[0].forms() {
			all = append(all, source{snap.Postings(fieldWord, form), asWritten})
		}
	case phraseLeaf:
		for _, w := range l.words {
			all = append(all, source{snap.Postings(fieldWord, w.folded), 1})
		}
	case tagLeaf:
		all = append(all, source{snap.Postings(fieldTag, l.tag), 1})
	case prefixLeaf, fuzzyLeaf:
		for _, c := range expand(snap, l) {
			all = append(all, source{c.list, math.Ldexp(1, -c.off)})
		}
	}
	return all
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

// expand returns the best words that match a prefix or a fuzzy word.
func expand(snap Snapshot, l *leaf) (best []candidate) {
	fit := candidates(snap, l)
	slices.SortFunc(fit, compareCandidates)
	for _, c := range fit {
		if len(best) == maxExpansion && compareCandidates(best[maxExpansion-1], c) < 0 {
			break // neither this nor any later candidate is better
		}
		c.list = snap.Postings(fieldWord, c.term)
		c.n = c.list.Count()
		at, _ := slices.BinarySearchFunc(best, c, compareCandidates)
		best = slices.Insert(best, at, c)
		best = best[:min(len(best), maxExpansion)]
	}
	return best
}

// candidates returns the words that match a prefix or a fuzzy word.
func candidates(snap Snapshot, l *leaf) (fit []candidate) {
	asked := l.words[0].folded
	prefix := asked
	if l.kind == fuzzyLeaf {
		prefix = asked[:len(asked)-len(strings.TrimLeftFunc(asked, first()))] // typing errors are rarely in the first letter
	}
	considered, spell := 0, newSpeller(asked, l.edits)
	snap.Terms(fieldWord, prefix, func(term string, list Postings) bool {
		considered++
		off := 0
		if l.kind == fuzzyLeaf {
			off = spell.distance(term)
		}
		if off <= l.edits {
			fit = append(fit, candidate{term: term, off: off, n: list.Size()})
		}
		return considered < maxConsidered || l.kind == fuzzyLeaf && considered < 10*maxConsidered
	})
	return fit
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
