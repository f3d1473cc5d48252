package text

import (
	"cmp"
	"context"
	"errors"
	"slices"
)

// cursor iterates over matching documents, by ascending number.
type cursor interface {
	// seek returns the first match at or after number, and false at the end.
	seek(number uint64) (uint64, bool, error)
	// score returns the score of the document that seek returned last.
	score() float64
	// documents returns the approximate number of documents to visit.
	documents() uint64
	close() error
}

// part is a position in the postings of one term.
type part struct {
	Postings
	weight      float64
	now         *Posting
	end         bool
	cancelCheck *cancelCheck
}

// cancelCheck stops a search when its context ends, even if the search finds nothing.
type cancelCheck struct {
	ctx   context.Context
	steps int
}

// checkEvery is the number of postings read between checks of the context.
const checkEvery = 4096

func (w *cancelCheck) step() error {
	if w.steps++; w.steps%checkEvery != 0 {
		return nil
	}
	return w.ctx.Err()
}

func (p *part) seek(number uint64) error {
	if p.end || p.now != nil && p.now.Document >= number {
		return nil
	}
	if err := p.cancelCheck.step(); err != nil {
		return err
	}
	now, ok, err := p.Seek(number)
	p.now, p.end = now, !ok
	return err
}

type parts []*part

func partsOf(s *sources, w *cancelCheck) parts {
	out := make(parts, len(s.postings))
	for i, p := range s.postings {
		out[i] = &part{Postings: p, weight: s.weights[i], cancelCheck: w}
	}
	return out
}

func (ps parts) documents() uint64 {
	n := uint64(0)
	for _, p := range ps {
		n += p.Count()
	}
	return n
}

func (ps parts) close() error {
	var first error
	for _, p := range ps {
		if err := p.Close(); err != nil && first == nil {
			first = err
		}
	}
	return first
}

// anyOf matches documents that contain any of a leaf's terms, which count as one term for scoring.
// The parts are a heap ordered by their current document, since a prefix can have many.
type anyOf struct {
	parts
	begun  bool
	rating bm25
}

func (c *anyOf) seek(number uint64) (uint64, bool, error) {
	if err := c.begin(number); err != nil {
		return 0, false, err
	}
	for len(c.parts) > 0 && c.parts[0].now.Document < number {
		if err := c.parts[0].seek(number); err != nil {
			return 0, false, err
		}
		if err := c.siftDown(0); err != nil {
			return 0, false, err
		}
	}
	if len(c.parts) == 0 {
		return 0, false, nil
	}
	return c.parts[0].now.Document, true, nil
}

// begin moves all parts to their first documents and builds the heap.
func (c *anyOf) begin(number uint64) error {
	if c.begun {
		return nil
	}
	c.begun = true
	for _, p := range c.parts {
		if err := p.seek(number); err != nil {
			return err
		}
	}
	for i := len(c.parts) - 1; i >= 0; i-- {
		if err := c.siftDown(i); err != nil {
			return err
		}
	}
	return nil
}

// siftDown moves the part at i down to its position in the heap. An exhausted part is closed and
// removed.
func (c *anyOf) siftDown(i int) error {
	var err error
	if c.parts[i].end {
		last := len(c.parts) - 1
		err = c.parts[i].Close()
		c.parts[i] = c.parts[last]
		if c.parts = c.parts[:last]; i == last {
			return err
		}
		if c.parts[i].end { // only while the heap is built
			return errors.Join(err, c.siftDown(i))
		}
	}
	for {
		least := i
		for kid := 2*i + 1; kid <= 2*i+2 && kid < len(c.parts); kid++ {
			if c.parts[kid].now.Document < c.parts[least].now.Document {
				least = kid
			}
		}
		if least == i {
			return err
		}
		c.parts[i], c.parts[least] = c.parts[least], c.parts[i]
		i = least
	}
}

func (c *anyOf) score() float64 {
	occurrences := 0.0
	c.each(0, c.parts[0].now.Document, func(p *part) { occurrences += p.weight * float64(p.now.Count) })
	return c.rating.of(occurrences, c.parts[0].now.Length)
}

// each visits the parts at a document. They form a subtree at the root of the heap.
func (c *anyOf) each(i int, document uint64, visit func(*part)) {
	if i >= len(c.parts) || c.parts[i].now.Document != document {
		return
	}
	visit(c.parts[i])
	c.each(2*i+1, document, visit)
	c.each(2*i+2, document, visit)
}

// inOrder matches documents that contain the words of a phrase in sequence.
type inOrder struct {
	parts
	offsets []uint32 // of each word from the first
	rating  bm25
	count   float64
}

func (c *inOrder) seek(number uint64) (uint64, bool, error) {
	for {
		at, ok, err := c.nextWithAll(number)
		if !ok || err != nil {
			return 0, false, err
		}
		if c.count = c.occurrences(); c.count > 0 {
			return at, true, nil
		}
		number = at + 1
	}
}

// nextWithAll returns the next document that contains all words.
func (c *inOrder) nextWithAll(number uint64) (uint64, bool, error) {
	for agreed := 0; agreed < len(c.parts); {
		agreed = 0
		for _, p := range c.parts {
			if err := p.seek(number); err != nil || p.end {
				return 0, false, err
			}
			if p.now.Document == number {
				agreed++
			} else {
				number = p.now.Document
			}
		}
	}
	return number, true, nil
}

func (c *inOrder) occurrences() float64 {
	n := 0.0
	for _, start := range c.parts[0].now.At {
		fits := true
		for i, p := range c.parts[1:] {
			if _, fits = slices.BinarySearch(p.now.At, start+c.offsets[i+1]); !fits {
				break
			}
		}
		if fits {
			n++
		}
	}
	return n
}

func (c *inOrder) score() float64 { return c.rating.of(c.count, c.parts[0].now.Length) }

// unscored matches like its cursor but adds nothing to the score.
type unscored struct{ cursor }

func (unscored) score() float64 { return 0 }

// someOf matches documents that at least min of n cursors match. Any n-min+1 of the
// cursors together find every such document. So the n-min+1 rarest lead, the other kids
// are only checked for documents that these find.
type someOf struct {
	kids []cursor // scores are added in this order, for equal sums on all nodes
	at   []uint64 // current document of each kid
	live []bool   // not exhausted
	lead []int    // kids that lead
	tail []int    // and the others
	min  int
	now  uint64
}

func newSomeOf(min int, kids []cursor) *someOf {
	c := &someOf{kids: kids, at: make([]uint64, len(kids)), live: make([]bool, len(kids)), min: min}
	order := make([]int, len(kids))
	for i := range kids {
		order[i], c.live[i] = i, true
	}
	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(kids[a].documents(), kids[b].documents()) })
	c.lead, c.tail = order[:len(kids)-min+1], order[len(kids)-min+1:]
	return c
}

func (c *someOf) seek(number uint64) (uint64, bool, error) {
	for ; ; number++ {
		found := false
		next := uint64(0)
		for _, i := range c.lead {
			if err := c.advance(i, number); err != nil {
				return 0, false, err
			}
			if c.live[i] && (!found || c.at[i] < next) {
				next, found = c.at[i], true
			}
		}
		if !found {
			return 0, false, nil
		}
		number = next
		if enough, err := c.enough(number); enough || err != nil {
			c.now = number
			return number, enough, err
		}
	}
}

// enough reports whether at least min cursors match the document.
func (c *someOf) enough(number uint64) (bool, error) {
	n := 0
	for _, i := range c.lead {
		if c.live[i] && c.at[i] == number {
			n++
		}
	}
	for _, i := range c.tail {
		if err := c.advance(i, number); err != nil {
			return false, err
		}
		if c.live[i] && c.at[i] == number {
			n++
		}
	}
	return n >= c.min, nil
}

func (c *someOf) advance(i int, number uint64) error {
	if !c.live[i] || c.at[i] >= number && c.at[i] != 0 {
		return nil
	}
	var err error
	c.at[i], c.live[i], err = c.kids[i].seek(number)
	return err
}

func (c *someOf) score() float64 {
	sum := 0.0
	for i, kid := range c.kids {
		if c.live[i] && c.at[i] == c.now {
			sum += kid.score()
		}
	}
	return sum
}

func (c *someOf) documents() uint64 {
	n := uint64(0)
	for _, i := range c.lead {
		n += c.kids[i].documents()
	}
	return n
}

func (c *someOf) close() error { return closeAll(c.kids) }

func closeAll(cs []cursor) error {
	var first error
	for _, c := range cs {
		if err := c.close(); err != nil && first == nil {
			first = err
		}
	}
	return first
}

// without matches the documents of cursor, except those of not.
type without struct {
	cursor
	not  cursor
	at   uint64
	live bool
}

func (c *without) seek(number uint64) (uint64, bool, error) {
	for {
		at, ok, err := c.cursor.seek(number)
		if !ok || err != nil {
			return 0, false, err
		}
		if c.live && (c.at < at || c.at == 0) {
			if c.at, c.live, err = c.not.seek(at); err != nil {
				return 0, false, err
			}
		}
		if !c.live || c.at != at {
			return at, true, nil
		}
		number = at + 1
	}
}

func (c *without) close() error { return closeAll([]cursor{c.cursor, c.not}) }

// maxWeight scores a document by the greatest weight among its matching parts.
type maxWeight struct{ anyOf }

func (c *maxWeight) score() float64 {
	best := 0.0
	c.each(0, c.parts[0].now.Document, func(p *part) { best = max(best, p.weight) })
	return best
}
