package pictures

import "bytes"

// A scan of a JPEG does not state its length, and decoders skip what lies between its last pixel and the next marker.
// Cameras put their own bytes there. So the end is found by reading through the codes (ITU-T T.81).

// jpegCoding is what the segments so far say about the next scan.
type jpegCoding struct {
	frame    []byte      // the content of its segment; nil if the image is progressive, as no camera's is
	tables   [256][]byte // Huffman tables, by the byte with their class and number: 16 counts, then the values
	interval int         // the MCUs (minimum coded units) between restart markers, or 0
}

// note takes the content of a segment.
func (c *jpegCoding) note(marker byte, content []byte) {
	const baseline, extended, huffman, restartInterval = 0xc0, 0xc1, 0xc4, 0xdd
	switch marker {
	case baseline, extended:
		c.frame = content
	case restartInterval:
		f := fields(content)
		c.interval = int(f.next(2))
	case huffman:
		for len(content) > 16 {
			end := 17
			for _, count := range content[1:17] {
				end += int(count)
			}
			if end > len(content) {
				return
			}
			c.tables[content[0]], content = content[1:end], content[end:]
		}
	}
}

// blockTables are the Huffman tables for the first coefficient of a block, and for the others.
type blockTables struct{ first, others []byte }

// mcus returns the number of MCUs in a scan with a header, and the blocks of each.
func (c *jpegCoding) mcus(header fields) (count int, blocks []blockTables) {
	frame := fields(c.frame)
	_, height, width := frame.next(1), int(frame.next(2)), int(frame.next(2))
	sampling, widest, tallest := map[uint32][2]int{}, 1, 1
	for range frame.next(1) {
		id, factors, _ := frame.next(1), int(frame.next(1)), frame.next(1)
		sampling[id] = [2]int{factors >> 4, factors & 15}
		widest, tallest = max(widest, factors>>4), max(tallest, factors&15)
	}
	components, across, down := header.next(1), 1, 1
	for range components {
		factors, tables := sampling[header.next(1)], header.next(1)
		perMCU := factors[0] * factors[1]
		if components == 1 { // each of its blocks is an MCU
			perMCU, across, down = 1, factors[0], factors[1]
		}
		for range perMCU {
			blocks = append(blocks, blockTables{c.tables[tables>>4], c.tables[16|tables&15]})
		}
	}
	parts := func(pixels, size int) int { return (pixels + size - 1) / size }
	return parts(width*across, 8*widest) * parts(height*down, 8*tallest), blocks
}

// trim returns the data of a scan without the bytes that hold no pixels. If it cannot read them, it returns all.
func (c *jpegCoding) trim(header, data []byte) (trimmed []byte) {
	left, blocks := c.mcus(header)
	if left == 0 || len(blocks) == 0 {
		return data
	}
	r := codeReader{rest: data}
	for restart := byte(0); ; restart++ {
		from, count := r.rest, left
		if c.interval > 0 {
			count = min(left, c.interval)
		}
		for n := range count * len(blocks) {
			if !r.skipBlock(blocks[n%len(blocks)]) {
				return data
			}
		}
		if trimmed = append(trimmed, from[:len(from)-len(r.rest)]...); count == left {
			return trimmed
		}
		marker := []byte{0xff, 0xd0 + restart&7}
		_, next, ok := bytes.Cut(r.rest, marker)
		if !ok {
			return data
		}
		trimmed, r, left = append(trimmed, marker...), codeReader{rest: next}, left-count
	}
}

// codeReader reads the bits of a scan.
type codeReader struct {
	rest     []byte
	current  byte
	unread   int // bits of current
	hasEnded bool
}

// load takes the next byte. A zero follows each 0xff that begins no marker.
func (r *codeReader) load() {
	switch r.unread += 8; {
	case len(r.rest) > 0 && r.rest[0] != 0xff:
		r.current, r.rest = r.rest[0], r.rest[1:]
	case len(r.rest) > 1 && r.rest[1] == 0:
		r.current, r.rest = 0xff, r.rest[2:]
	default:
		r.hasEnded = true
	}
}

func (r *codeReader) skip(bits int) {
	for r.unread -= bits; r.unread < 0; {
		r.load()
	}
}

// value reads a Huffman code.
func (r *codeReader) value(table []byte) int {
	code, at := 0, 16 // code counts from the first one of its length
	for _, count := range table[:min(16, len(table))] {
		r.skip(1)
		if code = code<<1 | int(r.current>>r.unread&1); code < int(count) {
			return int(table[at+code])
		}
		code, at = code-int(count), at+int(count)
	}
	r.hasEnded = true
	return 0
}

// skipBlock skips 64 coefficients, and reports whether they were there.
func (r *codeReader) skipBlock(tables blockTables) bool {
	r.skip(r.value(tables.first))
	for at := 1; at < 64; at++ {
		value := r.value(tables.others)
		zeros, bits := value>>4, value&15
		if bits == 0 && zeros != 15 { // the rest are zeros
			break
		}
		at += zeros
		r.skip(bits)
	}
	return !r.hasEnded
}
