package recordings

import (
	"encoding/binary"
	"math/bits"
)

const (
	flacSignature = "fLaC"
	// flacStreamInfo is the size of the first block of metadata, the only one that playback needs, with its header.
	flacStreamInfo = 38
	// These two are in the first byte of a block.
	flacPadding, lastFLACBlock = 1, 0x80
	// maxFLACFrame is more than the most samples take without compression.
	maxFLACFrame = 3 << 20
)

var flacHeaderCRC, flacFrameCRC = newCRC(0x07 << 24), newCRC(0x8005 << 16)

// flac keeps the first block of metadata, and the intact frames.
func (c *cleaner) flac() (plays bool) {
	c.keep(c.at + int64(len(flacSignature)))
	blocks := c.at
	depth := int(c.big(blocks+16, 2)>>4&31) + 1
	c.edit(blocks+flacStreamInfo, func(block []byte) { block[0] = lastFLACBlock })
	for isLast := false; !isLast && blocks < c.size; blocks += 4 + c.big(blocks+1, 3) {
		isLast = c.big(blocks, 1)&lastFLACBlock != 0
	}
	for c.at = max(c.at, blocks); c.at < c.size; {
		b := c.bytes(c.at, min(c.size-c.at, maxFLACFrame))
		if size, isIntact := flacFrame(b, depth); isIntact {
			c.put(b[:size])
			plays = true
		} else {
			c.at += int64(max(size, 1))
		}
	}
	return plays
}

// cleanFLACBlocks turns the blocks of metadata after the first into padding, where MP4 or WebM has them.
func cleanFLACBlocks(blocks []byte) {
	rest := blocks[min(flacStreamInfo, len(blocks)):]
	if clear(rest); len(rest) >= 4 {
		binary.BigEndian.PutUint32(rest, (lastFLACBlock|flacPadding)<<24|uint32(len(rest)-4))
		blocks[0] = 0
	}
}

// cleanFLACHeader is cleanFLACBlocks for blocks that follow the signature.
func cleanFLACHeader(header []byte) { cleanFLACBlocks(header[min(len(flacSignature), len(header)):]) }

// flacFrame returns the size of the frame that b begins with. A frame does not state that, so its end is found by
// reading through it (RFC 9639). If it is not intact, size is how much was read.
func flacFrame(b []byte, streamDepth int) (size int, isIntact bool) {
	const leftAndSide, sideAndRight, midAndSide = 8, 9, 10
	if len(b) < 2 || b[0] != 0xff || b[1]&0xfe != 0xf8 {
		return 0, false
	}
	r := &bitReader{b: b, at: 16}
	length, rate, layout, depthCode := r.read(4), r.read(4), r.read(4), r.read(4)>>1
	numberBytes := bits.LeadingZeros8(^uint8(r.read(8))) // as in UTF-8
	r.at += 8 * max(numberBytes-1, 0)
	samples := [16]int{1: 192, 576, 1152, 2304, 4608, 8: 256, 512, 1024, 2048, 4096, 8192, 16384, 32768}[length]
	if length == 6 || length == 7 {
		samples = r.read(8*(length-5)) + 1
	}
	r.at += [16]int{12: 8, 16, 16}[rate] + 8
	if r.hasEnded() || samples == 0 || layout > midAndSide || flacHeaderCRC.sum(b[:r.at/8]) != 0 {
		return 0, false
	}
	depth := [8]int{streamDepth, 8, 12, 0, 16, 20, 24, 32}[depthCode]
	depths := []int{depth, depth, depth, depth, depth, depth, depth, depth}[:min(layout, 7)+1]
	switch layout { // a difference has a further bit
	case leftAndSide, midAndSide:
		depths = []int{depth, depth + 1}
	case sideAndRight:
		depths = []int{depth + 1, depth}
	}
	for _, depth := range depths {
		if !r.skipChannel(samples, depth) {
			return r.at / 8, false
		}
	}
	size = (r.at+7)/8 + 2
	return size, size <= len(b) && flacFrameCRC.sum(b[:size]) == 0
}

// bitReader reads bits, and zeros beyond the end.
type bitReader struct {
	b  []byte
	at int // in bits
}

func (r *bitReader) hasEnded() bool { return r.at >= 8*len(r.b) }

func (r *bitReader) read(count int) (n int) {
	for range count {
		if n <<= 1; !r.hasEnded() {
			n |= int(r.b[r.at/8] >> (7 - r.at%8) & 1)
		}
		r.at++
	}
	return n
}

// unary reads up to the next set bit, and returns the number of bits.
func (r *bitReader) unary() int {
	from := r.at
	for ; !r.hasEnded(); r.at += 8 - r.at&7 {
		if rest := r.b[r.at>>3] << (r.at & 7); rest != 0 {
			r.at += bits.LeadingZeros8(rest) + 1
			break
		}
	}
	return r.at - from
}

// skipChannel skips a subframe, and reports whether it is valid.
func (r *bitReader) skipChannel(samples, depth int) bool {
	const constant, verbatim, fixed, lastFixed, linear, lastLinear = 0, 1, 8, 12, 32, 63
	kind := r.read(7)
	if r.read(1) == 1 { // all samples end with some zeros
		depth -= r.unary()
	}
	switch {
	case depth <= 0:
		return false
	case kind == constant:
		r.at += depth
		return true
	case kind == verbatim:
		r.at += depth * samples
		return true
	case kind >= fixed && kind <= lastFixed:
		r.at += depth * (kind - fixed)
		return r.skipResidual(samples, kind-fixed)
	case kind >= linear && kind <= lastLinear:
		order := kind - linear + 1
		r.at += depth * order
		precision := r.read(4) + 1
		r.at += 5 + precision*order
		return r.skipResidual(samples, order)
	}
	return false
}

// skipResidual skips the errors of the prediction of all samples but the first few.
func (r *bitReader) skipResidual(samples, first int) bool {
	parameterBits, parts := 4+r.read(2), 1<<r.read(4)
	if parameterBits > 5 || samples/parts < first {
		return false
	}
	for part := 0; part < parts && !r.hasEnded(); part, first = part+1, 0 {
		count, parameter := samples/parts-first, r.read(parameterBits)
		if isPlain := parameter == 1<<parameterBits-1; isPlain {
			width := r.read(5)
			r.at += width * count
			continue
		}
		for ; count > 0 && !r.hasEnded(); count-- {
			r.unary()
			r.at += parameter
		}
	}
	return !r.hasEnded()
}
