package segments

import (
	"bytes"
	"slices"

	"github.com/RoaringBitmap/roaring/v2"

	"grapevine/services/search/text"
)

// idField has the id of each document as its term. It sorts after all other fields.
const idField = "\xff"

// appendKey appends the key of a term.
func appendKey(b []byte, field, term string) []byte {
	return append(append(append(b, field...), 0), term...)
}

// segment is a set of documents and their postings, in a file or in memory.
type segment interface {
	find(key []byte) list
	from(key []byte) keys
	id(number uint32) string
	length(number uint32) uint32
	// count returns how many documents of an unread list belong to a part.
	count(list, part) uint32
	size() int
	// hold adjusts the segment's reference count. The segment is closed when it reaches zero.
	hold(more int32)
}

// keys returns the next key with its postings, and nil at the end.
type keys func() ([]byte, list)

// part is the first n documents of a segment, minus the removed ones. It is immutable.
type part struct {
	segment
	n       uint32
	removed *roaring.Bitmap
}

func (p part) left() uint64 { return uint64(p.n) - p.removed.GetCardinality() }

// seek is list.seek for the documents of the part.
func (p part) seek(l *list, number uint32) bool {
	for ; l.seek(number) && l.document <= p.n; number = l.document + 1 {
		if !p.removed.Contains(l.document) {
			return true
		}
	}
	return false
}

// eachKey visits the keys with a prefix in order, each with its postings in all parts.
func eachKey(parts []part, prefix []byte, visit func(key []byte, lists []list) bool) {
	type cursor struct {
		next keys
		key  []byte
		list list
	}
	cursors, lists := make([]cursor, len(parts)), make([]list, len(parts))
	for i, p := range parts {
		c := &cursors[i]
		c.next = p.from(prefix)
		c.key, c.list = c.next()
	}
	for {
		var least []byte
		for i := range cursors {
			if key := cursors[i].key; key != nil && (least == nil || bytes.Compare(key, least) < 0) {
				least = key
			}
		}
		if least == nil || !bytes.HasPrefix(least, prefix) {
			return
		}
		clear(lists)
		for i := range cursors {
			if c := &cursors[i]; bytes.Equal(c.key, least) {
				lists[i] = c.list
				c.key, c.list = c.next()
			}
		}
		if !visit(least, lists) {
			return
		}
	}
}

// snapshot is a text.Snapshot. The upper half of a document's number is the index of its part.
type snapshot struct {
	parts []part // the last one receives new documents
	notes map[string][]byte
}

func (s snapshot) hold(more int32) {
	for _, p := range s.parts {
		p.hold(more)
	}
}

func (s snapshot) Note(name string) ([]byte, error) { return s.notes[name], nil }
func (s snapshot) ID(number uint64) (string, error) {
	return s.parts[number>>32].id(uint32(number)), nil
}

func (s snapshot) Documents() (n uint64, err error) {
	for _, p := range s.parts {
		n += p.left()
	}
	return n, nil
}

func (s snapshot) Has(field, term string) (bool, error) {
	key := appendKey(nil, field, term)
	for _, p := range s.parts {
		if l := p.find(key); p.seek(&l, 1) {
			return true, nil
		}
	}
	return false, nil
}

func (s snapshot) Terms(field, prefix string, visit func(string, uint64) bool) error {
	eachKey(s.parts, appendKey(nil, field, prefix), func(key []byte, lists []list) bool {
		var n uint64
		for i := range lists {
			l := &lists[i]
			if later := l.last > s.parts[i].n && l.next() && l.document > s.parts[i].n; !later {
				n += uint64(l.n)
			}
		}
		return n == 0 || visit(string(key[len(field)+1:]), n)
	})
	return nil
}

func (s snapshot) Postings(field, term string) (text.Postings, error) {
	key, all := appendKey(nil, field, term), &postings{parts: s.parts}
	for i, p := range s.parts {
		if l := p.find(key); l.n > 0 {
			all.lists = slices.Grow(all.lists, len(s.parts)-i)
			all.lists = append(all.lists, partList{l, uint64(i)})
			all.n += uint64(p.count(l, p))
		}
	}
	return all, nil
}

type postings struct {
	parts []part
	lists []partList // those that are not yet exhausted
	n     uint64
	now   text.Posting
}

// partList is a list with the index of its part.
type partList struct {
	list
	place uint64
}

func (p *postings) Count() uint64 { return p.n }
func (p *postings) Close() error  { return nil }

func (p *postings) Seek(number uint64) (*text.Posting, bool, error) {
	for ; len(p.lists) > 0; p.lists = p.lists[1:] {
		l := &p.lists[0]
		of, from := &p.parts[l.place], max(number, l.place<<32+1)
		if from>>32 == l.place && of.seek(&l.list, uint32(from)) {
			p.now.Document, p.now.Length = l.place<<32|uint64(l.document), float64(of.length(l.document))
			p.now.Count, p.now.At = l.positions(p.now.At[:0])
			return &p.now, true, nil
		}
	}
	return nil, false, nil
}
