package segments

import (
	"bytes"

	"github.com/RoaringBitmap/roaring/v2"

	"grapevine/services/discovery/search/text"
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
	// run describes the text.Run that begins at a document.
	run(number uint32) (length, end, shorter uint32)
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
func (s snapshot) ID(number uint64) string          { return s.parts[number>>32].id(uint32(number)) }

func (s snapshot) Run(number uint64) text.Run {
	for i := number >> 32; i < uint64(len(s.parts)); i++ {
		if first := max(number, i<<32+1); uint32(first) <= s.parts[i].n {
			length, end, shorter := s.parts[i].run(uint32(first))
			return text.Run{First: first, End: i<<32 + uint64(end), Length: float64(length), Shorter: i<<32 + uint64(shorter)}
		}
	}
	return text.Run{First: text.End}
}

func (s snapshot) Documents() (n uint64, err error) {
	for _, p := range s.parts {
		n += p.left()
	}
	return n, nil
}

func (s snapshot) Terms(field, prefix string, visit func(string, text.Postings) bool) {
	all := new(postings)
	eachKey(s.parts, appendKey(nil, field, prefix), func(key []byte, lists []list) bool {
		for i := range lists {
			if n := s.parts[i].n; lists[i].last > n {
				if first := lists[i]; first.next() && first.document > n { // a term of later documents
					lists[i] = list{}
				}
			}
		}
		*all = postings{parts: s.parts, lists: lists, least: 1}
		return all.Size() == 0 || visit(string(key[len(field)+1:]), all)
	})
}

func (s snapshot) Postings(field, term string) text.Postings {
	key, all := appendKey(nil, field, term), &postings{parts: s.parts, least: 1}
	for i, p := range s.parts {
		if l := p.find(key); l.n > 0 {
			if all.lists == nil {
				all.lists = make([]list, len(s.parts))
			}
			all.lists[i] = l
		}
	}
	return all
}

// postings is a text.Postings.
type postings struct {
	parts []part
	lists []list // by part, and never read; empty if no part has the term
	least uint32 // occurrences

	now   list // the one being read
	begun int  // the number of parts up to and including that one
}

func (p *postings) Count() (n uint64) {
	for i, l := range p.lists {
		if l.n > 0 {
			n += uint64(p.parts[i].count(l, p.parts[i]))
		}
	}
	return n
}

func (p *postings) Size() (n uint64) {
	for i := range p.lists {
		if l := &p.lists[i]; p.least == 1 {
			n += uint64(l.n)
		} else {
			n += uint64(l.atLeast(p.least).n)
		}
	}
	return n
}

func (p *postings) MostOccurrences() (most int) {
	for i := range p.lists {
		most = max(most, int(p.lists[i].most))
	}
	return most
}

func (p *postings) AtLeast(n int) text.Postings {
	return &postings{parts: p.parts, lists: p.lists, least: uint32(n)}
}

func (p *postings) Seek(number uint64) uint64 {
	for i := max(int(number>>32), p.begun-1); i < len(p.lists); i++ {
		if i >= p.begun {
			p.now, p.begun = p.lists[i].atLeast(p.least), i+1
		}
		for from := uint32(max(number, uint64(i)<<32+1)); p.parts[i].seek(&p.now, from); from = p.now.document + 1 {
			if p.least == 1 || occurrences(p.now.encoded()) >= p.least {
				return uint64(i)<<32 | uint64(p.now.document)
			}
		}
	}
	return text.End
}

func (p *postings) Occurrences() int               { return int(occurrences(p.now.encoded())) }
func (p *postings) Positions(to []uint32) []uint32 { return p.now.positions(to) }
