package segments

import (
	"bytes"
	"slices"
	"sort"
	"sync"

	"grapevine/services/search/text"
)

// fresh is the segment in memory. It only grows, so a snapshot ignores the documents after its
// last.
type fresh struct {
	mu        sync.RWMutex
	documents []document
	terms     map[string]*growing // by key
	sorted    []*growing          // replaced, and never changed
	unsorted  []*growing
	bytes     int // about what it would take in a file
}

type document struct {
	id     string
	length uint32
}

// growing is a key with its postings, as one block.
type growing struct {
	key, block []byte
	n, last    uint32
}

func (g *growing) list() list { return list{n: g.n, block: g.block, last: g.last} }

func newFresh() *fresh { return &fresh{terms: map[string]*growing{}} }

// add gives a document the next number.
func (f *fresh) add(d text.Document) {
	f.mu.Lock()
	defer f.mu.Unlock()
	f.documents = append(f.documents, document{d.ID, uint32(d.Length)})
	room := make([]byte, 0, 128)
	f.post(appendKey(room, idField, d.ID), false, nil)
	for _, field := range d.Fields {
		for _, t := range field.Terms {
			f.post(appendKey(room, field.Name, t.Text), field.Positions, t.At)
		}
	}
}

func (f *fresh) post(key []byte, positions bool, at []uint32) {
	g := f.terms[string(key)]
	if g == nil {
		room := append(make([]byte, 0, len(key)+8), key...) // most terms get one posting
		g = &growing{key: room, block: room[len(key):]}
		f.terms[string(key)], f.unsorted = g, append(f.unsorted, g)
		f.bytes += len(key) + 10
	}
	number, before := uint32(len(f.documents)), len(g.block)
	g.block = appendOccurrences(appendUvarint(g.block, number-g.last), positions, at)
	g.n, g.last = g.n+1, number
	f.bytes += len(g.block) - before
}

func (f *fresh) size() int {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.bytes
}

func (f *fresh) find(key []byte) list {
	f.mu.RLock()
	defer f.mu.RUnlock()
	if g := f.terms[string(key)]; g != nil {
		return g.list()
	}
	return list{}
}

func (f *fresh) from(key []byte) keys {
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

// inOrder returns the terms by their keys. It sorts those that are new since the last call.
func (f *fresh) inOrder() []*growing {
	f.mu.Lock()
	defer f.mu.Unlock()
	if len(f.unsorted) == 0 {
		return f.sorted
	}
	byKey := func(a, b *growing) int { return bytes.Compare(a.key, b.key) }
	slices.SortFunc(f.unsorted, byKey)
	all, rest := make([]*growing, 0, len(f.terms)), f.sorted
	for _, g := range f.unsorted {
		at, _ := slices.BinarySearchFunc(rest, g, byKey)
		all, rest = append(append(all, rest[:at]...), g), rest[at:]
	}
	f.sorted, f.unsorted = append(all, rest...), nil
	return f.sorted
}

func (f *fresh) document(number uint32) document {
	f.mu.RLock()
	defer f.mu.RUnlock()
	return f.documents[number-1]
}

func (f *fresh) id(number uint32) string     { return f.document(number).id }
func (f *fresh) length(number uint32) uint32 { return f.document(number).length }

func (f *fresh) count(l list, p part) (n uint32) {
	if l.last <= p.n {
		return l.n - among(l, p.removed)
	}
	for p.seek(&l, l.document+1) {
		n++
	}
	return n
}

func (*fresh) hold(int32) {}
