package recordings

// emptyTag stays in place of the ID3 tags of a file, so that its type is detected as before.
const emptyTag = "ID3\x04\x00\x00\x00\x00\x00\x00"

// tagged cleans the formats that may begin with ID3 tags: MP3, AAC and FLAC. It keeps their frames.
func (c *cleaner) tagged() (plays bool) {
	if c.tagSize(0) > 0 && c.size >= int64(len(emptyTag)) {
		c.put([]byte(emptyTag))
		c.at = c.afterTags()
	}
	if c.has(c.at, flacSignature) {
		return c.flac()
	}
	const lastTag = 128
	end := c.size
	if end >= lastTag && c.has(end-lastTag, "TAG") {
		end -= lastTag
	}
	var previous []byte // the frame that ends here
	for c.at < end {
		b := c.bytes(c.at, min(end-c.at, framesInARow*maxAudioFrame))
		frame := wholeFrame(b)
		if frame != nil && (areAlike(previous, frame) || beginsFrames(b)) {
			c.put(frame)
			previous, plays = frame, true
		} else {
			c.at, previous = c.at+max(c.tagSize(c.at), 1), nil
		}
	}
	return plays
}

// tagSize returns the size of the ID3 tag at an offset, or 0 if there is none.
func (s *source) tagSize(at int64) (size int64) {
	const header, hasFooter = 10, 0x10
	b := s.bytes(at, header)
	if string(b[:3]) != "ID3" || b[3] > 4 {
		return 0
	}
	for _, digit := range b[6:] {
		size = size<<7 | int64(digit&127)
	}
	if b[5]&hasFooter != 0 {
		size += header
	}
	return header + size
}

// afterTags returns the offset after the ID3 tags that begin a file.
func (s *source) afterTags() (at int64) {
	for s.tagSize(at) > 0 {
		at += s.tagSize(at)
	}
	return at
}

const (
	audioHeader, maxAudioFrame = 7, 1 << 13
	// framesInARow tells audio from other bytes that look like the header of a frame.
	framesInARow = 3
)

// wholeFrame returns the frame of MP3 or AAC that b begins with, or nil.
func wholeFrame(b []byte) []byte {
	if len(b) < audioHeader {
		return nil
	}
	if size, _ := audioFrame(b); size >= audioHeader && size <= int64(len(b)) {
		return b[:size]
	}
	return nil
}

// areAlike reports whether two frames have the same format and sample rate.
func areAlike(a, b []byte) bool {
	return a != nil && b != nil && a[1]&0xfe == b[1]&0xfe && a[2]&0x0c == b[2]&0x0c
}

// beginsFrames reports whether b begins with framesInARow frames, or has nothing but frames.
func beginsFrames(b []byte) bool {
	first := wholeFrame(b)
	for n := 0; n < framesInARow && len(b) > 0; n++ {
		frame := wholeFrame(b)
		if !areAlike(first, frame) {
			return false
		}
		b = b[len(frame):]
	}
	return true
}
