package segments

import (
	"encoding/binary"
	"slices"

	"github.com/RoaringBitmap/roaring/v2"
)

// A posting is the delta from the previous posting's document, and a number n, both as varints. If
// n is odd, n/2 bytes of positions follow, also as varints. Otherwise the term occurs n/2 times. In
// a file, postings are grouped into blocks that a search can skip: each begins with the delta to
// its last document, and its length.

// blockBytes is the length at which a block is full.
const blockBytes = 256

// list reads the postings of a term in a segment. Documents are numbered from 1.
type list struct {
	n           uint32 // total number of postings
	block, rest []byte // the remainder of the current block, and the following blocks
	last        uint32 // the last document of the current block
	document    uint32 // of the current posting
	occurrences []byte // its n and positions
}

// seek moves to the first posting at or after a document, and reports whether there is one.
func (l *list) seek(document uint32) bool {
	for l.last < document {
		if len(l.rest) == 0 {
			return false
		}
		distance, b := uvarint(l.rest)
		size, b := uvarint(b)
		l.document, l.last, l.block, l.rest = l.last, l.last+distance, b[:size], b[size:]
	}
	for l.document < document {
		distance, b := uvarint(l.block)
		n, rest := uvarint(b)
		rest = rest[n%2*(n/2):]
		l.document, l.occurrences, l.block = l.document+distance, b[:len(b)-len(rest)], rest
	}
	return true
}

func (l *list) next() bool { return l.seek(l.document + 1) }

// skip skips postings in the current block, and returns them: about wanted bytes, or all of them if
// less than a full block would remain.
func (l *list) skip(wanted int) (skipped []byte) {
	document, rest := l.document, l.block
	if len(rest) < wanted+blockBytes {
		document, rest = l.last, nil
	}
	for len(rest) > max(0, len(l.block)-wanted) {
		distance, b := uvarint(rest)
		n, b := uvarint(b)
		document, rest = document+distance, b[n%2*(n/2):]
	}
	skipped, l.block, l.document = l.block[:len(l.block)-len(rest)], rest, document
	return skipped
}

// positions returns how often the term occurs in the current document, and appends its positions to
// at.
func (l *list) positions(at []uint32) (int, []uint32) {
	n, b := uvarint(l.occurrences)
	if n%2 == 0 {
		return int(n / 2), at
	}
	for len(b) > 0 {
		n, b = uvarint(b)
		at = append(at, n)
	}
	return len(at), at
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
