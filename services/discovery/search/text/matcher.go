package text

import (
	"cmp"
	"math/bits"
	"slices"
)

// cursor is a position in a list of postings.
type cursor struct {
	Postings
	at     uint64  // the document of the current posting
	cost   float64 // postings per weight: a rare term is ruled out for longer, a heavy one lowers the bound more
	weight float64 // what it adds to clause.most until it is ruled out
	clause *anyOf
}

// matcher moves through the documents of a snapshot, and advances cursors only on request. This is
// WAND (Broder and others, Efficient Query Evaluation using a Two-Level Retrieval Process, 2003): a
// cursor that is past the current document rules its term out, and all other terms are assumed to
// occur. So the query's bound holds for all documents up to the first of those cursors.
type matcher struct {
	document uint64
	cursors  []*cursor  // by cost
	ahead    []position // of those past the document, as a heap
	assumed  []uint64   // a bit for each of those at or before it
}

type position struct {
	at     uint64
	cursor int
}

func newMatcher(cursors []*cursor) *matcher {
	for _, c := range cursors {
		c.cost = float64(c.Size()) / c.weight
	}
	slices.SortFunc(cursors, func(a, b *cursor) int { return cmp.Compare(a.cost, b.cost) })
	m := &matcher{cursors: cursors, ahead: make([]position, 0, len(cursors)), assumed: make([]uint64, len(cursors)/64+1)}
	for i, c := range cursors {
		c.at = c.Seek(0)
		m.push(position{c.at, i})
	}
	return m
}

// next returns the first document at which a term that is ruled out occurs again.
func (m *matcher) next() uint64 {
	if len(m.ahead) == 0 {
		return End
	}
	return m.ahead[0].at
}

// moveTo moves forward to a document.
func (m *matcher) moveTo(document uint64) {
	for m.document = document; m.next() <= document; m.pop() {
		i := m.ahead[0].cursor
		m.cursors[i].clause.most += m.cursors[i].weight
		m.assumed[i/64] |= 1 << (i % 64)
	}
}

// ruleOut looks up the assumed terms until it finds one that the document lacks. It returns false if
// the document has them all.
func (m *matcher) ruleOut() bool {
	for word, set := range m.assumed {
		for ; set != 0; set &= set - 1 {
			i := 64*word + bits.TrailingZeros64(set)
			c := m.cursors[i]
			if c.at < m.document {
				c.at = c.Seek(m.document)
			}
			if c.at > m.document {
				c.clause.most -= c.weight
				m.assumed[word] &^= 1 << (i % 64)
				m.push(position{c.at, i})
				return true
			}
		}
	}
	return false
}

func (m *matcher) push(p position) {
	if p.at == End {
		return
	}
	i := len(m.ahead)
	for m.ahead = append(m.ahead, p); i > 0 && m.ahead[(i-1)/2].at > p.at; i = (i - 1) / 2 {
		m.ahead[i] = m.ahead[(i-1)/2]
	}
	m.ahead[i] = p
}

func (m *matcher) pop() {
	h, n, i := m.ahead, len(m.ahead)-1, 0
	for kid := 1; kid < n; i, kid = kid, 2*kid+1 {
		if kid+1 < n && h[kid+1].at < h[kid].at {
			kid++
		}
		if h[n].at <= h[kid].at {
			break
		}
		h[i] = h[kid]
	}
	h[i], m.ahead = h[n], m.ahead[:n]
}
