package recordings

import (
	"bufio"
	"math/bits"
)

// The elements of WebM that matter here.
const (
	ebmlSegment     = 0x18538067
	ebmlInfo        = 0x1549a966
	ebmlCluster     = 0x1f43b675
	ebmlTags        = 0x1254c367
	ebmlTag         = 0x7373
	ebmlAttachments = 0x1941a469
	ebmlDate        = 0x4461
	ebmlTitle       = 0x7ba9
	ebmlFilename    = 0x7384
	ebmlChecksum    = 0xbf // of the element that it is in
	ebmlVoid        = 0xec
)

// webm reads the elements of WebM. Those that describe the film become void ones of the same
// length.
func webm(r *bufio.Reader) (part, error) {
	b, err := peek(r, 12)
	if err != nil {
		return part{}, err
	}
	id, idBytes := number(b)
	size, sizeBytes := number(b[idBytes:])
	if idBytes == 0 || idBytes > 4 || sizeBytes == 0 {
		return rest, nil
	}
	size &^= 1 << (7 * sizeBytes) // the mark of its length
	endless := size == 1<<(7*sizeBytes)-1
	header := idBytes + sizeBytes
	switch id {
	case ebmlSegment, ebmlInfo: // what they contain comes next
		return part{head: append([]byte(nil), b[:header]...)}, nil
	case ebmlTags, ebmlTag, ebmlAttachments, ebmlDate, ebmlTitle, ebmlFilename, ebmlChecksum:
		if !endless {
			return void(header, int64(size)), nil
		}
	}
	if endless { // until another of its kind begins
		return part{head: append([]byte(nil), b[:header]...)}, nil
	}
	return part{keep: int64(header) + int64(size)}, nil
}

// void returns an empty element in place of one with a header and content of these lengths.
func void(header int, size int64) part {
	length := min(8, header-1) // of the number that says how long it is
	blank := int64(header) + size - 1 - int64(length)
	head := make([]byte, 1+length)
	head[0] = ebmlVoid
	for i, n := length, blank; i > 0; i, n = i-1, n>>8 {
		head[i] = byte(n)
	}
	head[1] |= 0x80 >> (length - 1)
	return part{head: head, blank: blank}
}

// number returns the number that b begins with, and its length: one more than the zero bits
// before the first that is set. Length is 0 if b is too short.
func number(b []byte) (n uint64, length int) {
	if len(b) == 0 || b[0] == 0 {
		return 0, 0
	}
	length = bits.LeadingZeros8(b[0]) + 1
	if len(b) < length {
		return 0, 0
	}
	for _, c := range b[:length] {
		n = n<<8 | uint64(c)
	}
	return n, length
}
