package segments

import (
	"encoding/binary"
	"slices"

	"github.com/RoaringBitmap/roaring/v2"
)

// A posting is the delta from the previous posting's document, and a number n, both as varints. If
// n is odd, n/2 bytes of positions follow, also as varints. Otherwise the term occurs n/2 times.
//
// A list in a file consists of
//   - the number and the length of its postings, as varints, and the postings;
//   - for each block of postings but the last, its last document and its end offset (4 bytes each);
//   - if it has several blocks, the list of those of its documents that have the term more often:
//     at least twice, then three times, and so on up to text.MaxRepeats or the greatest number.

const (
	blockPostings = 16
	skipBytes     = 8
)

// list reads the postings of a term in a segment. Documents are numbered from 1.
type list struct {
	n, most  uint32 // the number of postings, and the greatest number of occurrences in one
	last     uint32 // the last document; known only in memory
	postings []byte
	after    []byte // what follows the postings in a file
	skips    uint32 // the number of entries for blocks that after begins with

	passed      uint32 // how many of those blocks lie before the current posting
	document    uint32 // of the current posting
	offset, end uint32 // of its n and positions
}

// readList returns the list at the start of b.
func readList(b []byte, most uint32) list {
	n, b := uvarint(b)
	size, b := uvarint(b)
	return list{n: n, most: most, postings: b[:size], after: b[size:], skips: (n - 1) / blockPostings}
}

// atLeast returns the shortest stored list that has all documents with n occurrences or more.
func (l list) atLeast(n uint32) list {
	if n > l.most {
		return list{}
	}
	for ; n > 1 && l.skips > 0; n-- {
		l = readList(l.after[skipBytes*l.skips:], l.most)
	}
	return l
}

// seek moves to the first posting at or after a document, and reports whether there is one.
func (l *list) seek(document uint32) bool {
	if l.passed < l.skips && l.lastOf(l.passed) < document {
		l.skipTo(document)
	}
	at, end := l.document, l.end
	for at < document {
		if int(end) == len(l.postings) {
			l.document, l.end = at, end
			return false
		}
		distance, b := uvarint(l.postings[end:])
		n, rest := uvarint(b)
		l.offset = uint32(len(l.postings) - len(b))
		at, end = at+distance, uint32(len(l.postings)-len(rest))+n%2*(n/2)
	}
	l.document, l.end = at, end
	return true
}

func (l *list) next() bool { return l.seek(l.document + 1) }

func (l *list) lastOf(block uint32) uint32 { return binary.BigEndian.Uint32(l.after[skipBytes*block:]) }

// skipTo passes all blocks before a document, of which there is at least one. Its steps grow and
// then shrink, so the time depends on the distance and not on the length of the list.
func (l *list) skipTo(document uint32) {
	block, step := l.passed, uint32(1)
	before := func() bool { return block+step < l.skips && l.lastOf(block+step) < document }
	for ; before(); step *= 2 {
		block += step
	}
	for step /= 2; step > 0; step /= 2 {
		if before() {
			block += step
		}
	}
	l.passed, l.document, l.end = block+1, l.lastOf(block), binary.BigEndian.Uint32(l.after[skipBytes*block+4:])
}

// encoded returns the n and positions of the current posting.
func (l *list) encoded() []byte { return l.postings[l.offset:l.end] }

// occurrences returns how often a term occurs, given the n and positions of its posting.
func occurrences(encoded []byte) (count uint32) {
	n, positions := uvarint(encoded)
	if n%2 == 0 {
		return n / 2
	}
	for _, c := range positions {
		count += uint32(^c >> 7) // the last byte of a varint
	}
	return count
}

// positions appends the term's positions in the current document.
func (l *list) positions(to []uint32) []uint32 {
	for _, b := uvarint(l.encoded()); len(b) > 0; {
		var at uint32
		at, b = uvarint(b)
		to = append(to, at)
	}
	return to
}

// listWriter encodes lists for a file.
type listWriter struct {
	postings, skips []byte
	n, last         uint32
}

// add adds the posting of a document, given its n and positions.
func (w *listWriter) add(document uint32, encoded []byte) {
	if w.n > 0 && w.n%blockPostings == 0 {
		w.skips = binary.BigEndian.AppendUint32(binary.BigEndian.AppendUint32(w.skips, w.last), uint32(len(w.postings)))
	}
	w.postings = append(appendUvarint(w.postings, document-w.last), encoded...)
	w.n, w.last = w.n+1, document
}

// flush appends the list to b, and begins the next one.
func (w *listWriter) flush(b []byte) []byte {
	b = append(append(appendUvarint(appendUvarint(b, w.n), len(w.postings)), w.postings...), w.skips...)
	*w = listWriter{postings: w.postings[:0], skips: w.skips[:0]}
	return b
}

// countIn returns how many documents of an unread list are in a set.
func countIn(l list, set *roaring.Bitmap) (n uint32) {
	for each := set.Iterator(); each.HasNext() && l.seek(each.PeekNext()); {
		if each.AdvanceIfNeeded(l.document); each.HasNext() && each.PeekNext() == l.document {
			each.Next()
			n++
		}
	}
	return n
}

// addOccurrence adds an occurrence to the last posting of a block, whose n is at offset.
func addOccurrence(block []byte, offset int, positions bool, at uint32) []byte {
	n, rest := uvarint(block[offset:])
	end := len(block) - len(rest)
	if n += 2; positions {
		block = appendUvarint(block, at)
		n = uint32(2*(len(block)-end) + 1)
	}
	if n >= 0x80 {
		return slices.Replace(block, offset, end, appendUvarint(nil, n)...)
	}
	block[offset] = byte(n)
	return block
}

func appendUvarint[N int | uint32](b []byte, n N) []byte { return binary.AppendUvarint(b, uint64(n)) }

// uvarint panics on damaged data, like all code that reads a segment: see guard.
func uvarint(b []byte) (n uint32, rest []byte) {
	for i := 0; ; i++ {
		if n |= uint32(b[i]&0x7f) << (7 * i); b[i] < 0x80 {
			return n, b[i+1:]
		}
	}
}
