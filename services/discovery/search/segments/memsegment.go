package segments

import (
	"bytes"
	"slices"
	"sort"
	"strings"
	"sync"

	"grapevine/services/discovery/search/text"
)

// memSegment is the segment in memory. It is append-only, so a snapshot ignores the documents added
// after it.
type memSegment struct {
	mu        sync.RWMutex
	documents []document
	terms     []*memTerm // hash table with linear probing, at most half full
	sorted    []*memTerm // replaced, never modified in place
	unsorted  []*memTerm
	lastID    string // the greatest
	bytes     int    // approximate size as a file
}

type document struct {
	id     string
	length uint32
}

// memTerm is a key with its postings, as one block.
type memTerm struct {
	key, block    []byte
	hash          uint64
	n, last       uint32
	repeats, most uint32 // occurrences in the last document, and in any
	tail          uint32 // offset in block of the last posting's occurrences
}

func (g *memTerm) list() list { return list{n: g.n, most: g.most, last: g.last, postings: g.block} }

func newMemSegment() *memSegment { return &memSegment{terms: make([]*memTerm, 64)} }

// add adds a document with the next number.
func (f *memSegment) add(d text.Document) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.documents, f.lastID = append(f.documents, document{d.ID, uint32(d.Length)}), max(f.lastID, d.ID)
	f.addPostings(text.Field{Name: idField, Terms: []text.Term{{Text: d.ID, Hash: text.Hash(d.ID)}}})
	for _, field := range d.Fields {
		f.addPostings(field)
	}
}

// addPostings adds the last document to the lists of a field's terms.
func (f *memSegment) addPostings(field text.Field) {
	number, named := uint32(len(f.documents)), hashOfField(field.Name)
	for i := range field.Terms {
		t := &field.Terms[i]
		g := *f.slot(named+t.Hash, field.Name, t.Text)
		if g == nil {
			g = f.addKey(named+t.Hash, field.Name, t.Text)
		}
		block := g.block
		if g.last != number {
			block = append(appendUvarint(block, number-g.last), 0)
			g.n, g.last, g.tail, g.repeats = g.n+1, number, uint32(len(block)-1), 0
		}
		block = addOccurrence(block, int(g.tail), field.Positions, t.At)
		f.bytes += len(block) - len(g.block)
		g.block, g.repeats = block, g.repeats+1
		g.most = max(g.most, g.repeats)
	}
}

// hashOfField returns the value that is added to a term's hash to get the hash of its key. It
// differs for each field, so keys with equal hashes and terms are equal.
func hashOfField(name string) (hash uint64) {
	for i := range len(name) {
		hash = hash<<8 | uint64(name[i])
	}
	return 0x9e3779b97f4a7c15 * hash
}

// slot returns the element of terms that holds a key, or where it would be inserted.
func (f *memSegment) slot(hash uint64, field, term string) **memTerm {
	for at := hash; ; at++ {
		place := &f.terms[at&uint64(len(f.terms)-1)]
		if g := *place; g == nil || g.hash == hash && g.is(field, term) {
			return place
		}
	}
}

func (g *memTerm) is(field, term string) bool {
	return len(g.key) == len(field)+1+len(term) && string(g.key[len(field)+1:]) == term
}

// addKey adds a key without postings.
func (f *memSegment) addKey(hash uint64, field, term string) *memTerm {
	if full := f.terms; 2*(len(f.sorted)+len(f.unsorted)) >= len(full) {
		f.terms = make([]*memTerm, 4*len(full))
		for _, g := range full {
			if g != nil {
				*f.slot(g.hash, "", "") = g
			}
		}
	}
	key := appendKey(make([]byte, 0, len(field)+len(term)+9), field, term) // most terms get one posting
	g := &memTerm{key: key, block: key[len(key):], hash: hash}
	*f.slot(hash, field, term), f.unsorted = g, append(f.unsorted, g)
	f.bytes += len(key) + 10
	return g
}

func (f *memSegment) size() int {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.bytes
}

func (f *memSegment) find(key []byte) list {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if key[0] == idField[0] && string(key[len(idField)+1:]) > f.lastID { // the usual case for a new post's id
		return list{}
	}
	field, term, _ := strings.Cut(string(key), "\x00")
	if g := *f.slot(hashOfField(field)+text.Hash(term), field, term); g != nil {
		return g.list()
	}
	return list{}
}

func (f *memSegment) from(key []byte) keys {
	rest := f.inOrder()
	rest = rest[sort.Search(len(rest), func(i int) bool { return bytes.Compare(rest[i].key, key) >= 0 }):]
	return func() ([]byte, list) {
		if len(rest) == 0 {
			return nil, list{}
		}
		f.mu.RLock()
		defer f.mu.RUnlock()
		g := rest[0]
		rest = rest[1:]
		return g.key, g.list()
	}
}

// inOrder returns the terms in key order. It sorts only those added since the last call.
func (f *memSegment) inOrder() []*memTerm {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.unsorted) == 0 {
		return f.sorted
	}
	byKey := func(a, b *memTerm) int { return bytes.Compare(a.key, b.key) }
	slices.SortFunc(f.unsorted, byKey)
	all, rest := make([]*memTerm, 0, len(f.sorted)+len(f.unsorted)), f.sorted
	for _, g := range f.unsorted {
		at, _ := slices.BinarySearchFunc(rest, g, byKey)
		all, rest = append(append(all, rest[:at]...), g), rest[at:]
	}
	f.sorted, f.unsorted = append(all, rest...), nil
	return f.sorted
}

func (f *memSegment) document(number uint32) document {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.documents[number-1]
}

func (f *memSegment) id(number uint32) string { return f.document(number).id }

// run returns one document, since they are in no order.
func (f *memSegment) run(number uint32) (length, end, shorter uint32) {
	return f.document(number).length, number + 1, number + 1
}

func (f *memSegment) count(l list, p part) (n uint32) {
	if l.last <= p.n {
		return l.n - countIn(l, p.removed)
	}
	for p.seek(&l, l.document+1) {
		n++
	}
	return n
}

func (*memSegment) hold(int32) {}
