package text

import "slices"

// clause is a query or a part of it. It judges the document that a matcher is at, whose length is
// given. Both methods return false if the document does not match.
type clause interface {
	// bound returns the greatest score that the document can have, if it has every term that the
	// matcher has not ruled out. It does not increase with the length.
	bound(length float64) (float64, bool)
	// score returns the exact score. The matcher must have looked up all terms.
	score(document uint64, length float64) (float64, bool)
}

// rating returns the score for a weighted number of occurrences. A nil rating scores 0.
type rating func(occurrences, length float64) float64

func (r rating) of(occurrences, length float64) (float64, bool) {
	if r == nil || occurrences == 0 {
		return 0, occurrences > 0
	}
	return r(occurrences, length), true
}

// anyOf matches documents that contain any of its terms, which count as one term for scoring.
// Weights are small multiples of 1/4, so their sums are exact, and the same in any order.
type anyOf struct {
	terms []*cursor
	most  float64 // the sum of the weights of the cursors that the matcher has not ruled out
	rating

	last struct{ most, length, bound float64 } // a step changes only one clause of a query
}

func (c *anyOf) bound(length float64) (float64, bool) {
	if l := &c.last; l.most != c.most || l.length != length {
		l.most, l.length = c.most, length
		l.bound, _ = c.of(c.most, length)
	}
	return c.last.bound, c.most > 0
}

func (c *anyOf) score(document uint64, length float64) (float64, bool) {
	occurrences := 0.0
	for _, t := range c.terms {
		if t.at == document {
			occurrences += t.weight * float64(t.Occurrences())
		}
	}
	return c.of(occurrences, length)
}

// inOrder matches documents that contain the words of a phrase in sequence. It occurs at most as
// often as its first word, which has the rating. It can occur more often than the others, because
// consecutive signs share a position.
type inOrder struct {
	words        []*anyOf // of one term each
	offsets      []uint32 // of each word from the first
	starts, next []uint32 // buffers for positions
}

func (c *inOrder) bound(length float64) (float64, bool) {
	for _, w := range c.words[1:] {
		if w.most == 0 {
			return 0, false
		}
	}
	return c.words[0].bound(length)
}

func (c *inOrder) score(_ uint64, length float64) (float64, bool) {
	if _, hasAll := c.bound(length); !hasAll {
		return 0, false
	}
	c.starts = c.words[0].terms[0].Positions(c.starts[:0])
	for i, w := range c.words[1:] {
		c.next = w.terms[0].Positions(c.next[:0])
		c.starts = slices.DeleteFunc(c.starts, func(start uint32) bool {
			_, follows := slices.BinarySearch(c.next, start+c.offsets[i+1])
			return !follows
		})
	}
	return c.words[0].of(float64(len(c.starts)), length)
}

// someOf matches documents that at least min of kids match, and none of not. Scores are added in the
// order of kids, so that sums are equal on all nodes, and equal to their bounds where these are exact.
type someOf struct {
	min       int
	kids, not []clause
}

func (c *someOf) bound(length float64) (float64, bool) {
	sum, n := 0.0, 0
	for _, kid := range c.kids {
		if score, ok := kid.bound(length); ok {
			sum, n = sum+score, n+1
		}
	}
	return sum, n >= c.min
}

func (c *someOf) score(document uint64, length float64) (float64, bool) {
	for _, kid := range c.not {
		if _, ok := kid.score(document, length); ok {
			return 0, false
		}
	}
	sum, n := 0.0, 0
	for _, kid := range c.kids {
		if score, ok := kid.score(document, length); ok {
			sum, n = sum+score, n+1
		}
	}
	return sum, n >= c.min
}

// builder builds the clauses of a query, and a cursor for each of their terms.
type builder struct {
	q       *Query
	snap    Snapshot
	stats   Statistics
	cursors []*cursor
}

// query returns the clause for the whole query, without the posts of some authors.
func (b *builder) query(scored bool, without []string) clause {
	all := &someOf{}
	for i, whole := range b.q.whole {
		all.kids = append(all.kids, b.user(whole, b.q.users[i], scored))
	}
	for _, f := range b.q.filters {
		all.kids = append(all.kids, b.anyOf(nil, b.term(f.field, f.term, 1)))
	}
	if b.q.root != nil {
		all.kids = append(all.kids, b.node(b.q.root, scored))
	}
	var authors []source
	for _, author := range without {
		authors = append(authors, b.term(fieldAuthor, author, 1))
	}
	all.min, all.not = len(all.kids), []clause{b.anyOf(nil, authors...)}
	return all
}

func (b *builder) node(n *node, scored bool) clause {
	if n.leaf != nil {
		return b.leaf(n.leaf, scored)
	}
	c := &someOf{min: n.min}
	for _, kid := range n.kids {
		c.kids = append(c.kids, b.node(kid, scored))
	}
	for _, kid := range n.not {
		c.not = append(c.not, b.node(kid, false))
	}
	return c
}

func (b *builder) leaf(l *leaf, scored bool) clause {
	var r rating
	if scored {
		r = newBM25(b.stats, slices.Index(b.q.leafs, l)).of
	}
	terms := l.sources(b.snap)
	if l.kind != phraseLeaf {
		return b.anyOf(r, terms...)
	}
	c := &inOrder{words: []*anyOf{b.anyOf(r, terms[0])}, offsets: []uint32{0}}
	for i, w := range l.words[1:] {
		c.words, c.offsets = append(c.words, b.anyOf(nil, terms[i+1])), append(c.offsets, w.at-l.words[0].at)
	}
	if l.compound == "" {
		return c
	}
	return &someOf{min: 1, kids: []clause{c, b.anyOf(r, b.term(fieldWord, l.compound, 1))}}
}

// Scores of matches in a user's name. They add up: a whole name is also a prefix of itself.
const (
	wholeName  = 2
	namePrefix = 2 // of the name, or of one of its parts
	partPrefix = 1 // of a word of the display name
)

func (b *builder) user(whole string, ws []word, scored bool) clause {
	var r rating
	if scored {
		r = func(weights, _ float64) float64 { return weights }
	}
	shown := &someOf{min: len(ws)}
	for _, w := range ws {
		shown.kids = append(shown.kids, b.anyOf(r, b.term(fieldDisplayName, truncatePrefix(w.folded), partPrefix)))
	}
	named := b.anyOf(r, b.term(fieldName, whole, wholeName), b.term(fieldNamePrefix, truncatePrefix(whole), namePrefix))
	return &someOf{min: 1, kids: []clause{named, shown}}
}

func (b *builder) term(field, term string, weight float64) source {
	return source{b.snap.Postings(field, term), weight}
}

// anyOf gives each term one cursor for the documents that have it, and if it is scored, one for those
// that have it twice, and so on. Each adds one occurrence to the bound, and the last all the rest.
func (b *builder) anyOf(r rating, terms ...source) *anyOf {
	c := &anyOf{rating: r}
	for _, t := range terms {
		most := t.MostOccurrences()
		if most == 0 {
			continue
		}
		once := &cursor{Postings: t.Postings, weight: t.weight, clause: c}
		c.terms, b.cursors = append(c.terms, once), append(b.cursors, once)
		for n := 2; r != nil && n <= min(most, MaxRepeats); n++ {
			more := &cursor{Postings: t.AtLeast(n), weight: t.weight, clause: c}
			if n == MaxRepeats {
				more.weight *= float64(most - n + 1)
			}
			b.cursors = append(b.cursors, more)
		}
	}
	return c
}
