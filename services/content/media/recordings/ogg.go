package recordings

import (
	"bufio"
	"bytes"
	"encoding/binary"
)

// ogg reads Ogg pages. The second packet of each stream holds the comments, whose texts are
// blanked.
type ogg struct {
	streams map[uint32]*stream
	done    bool // all comments have been processed
}

// stream is the parser state of a stream: the number of its next packet, and the position within
// its comments.
type stream struct {
	packet int
	comments
}

// commentsAt maps the signature of a stream to the number of bytes before the comments in its
// second packet.
var commentsAt = map[string]int{"\x01vorbis": 7, "\x80theora": 7, "OpusHead": 8, "Speex   ": 0, "\x7fFLAC": 4}

func (o *ogg) next(r *bufio.Reader) (part, error) {
	const fixed, begins = 27, 2
	b, err := peek(r, fixed+255)
	if err != nil {
		return part{}, err
	}
	if o.done || len(b) < fixed || string(b[:4]) != "OggS" || len(b) < fixed+int(b[26]) {
		return rest, nil
	}
	lengths := b[fixed : fixed+int(b[26])]
	size := fixed + len(lengths)
	for _, n := range lengths {
		size += int(n)
	}
	if b, err = peek(r, size); err != nil || len(b) < size {
		return rest, err
	}
	page := bytes.Clone(b)
	serial := binary.LittleEndian.Uint32(page[14:])
	if o.streams == nil {
		o.streams = map[uint32]*stream{}
	}
	if page[5]&begins != 0 {
		s := &stream{comments: comments{skip: -1}}
		for magic, at := range commentsAt {
			if bytes.HasPrefix(page[fixed+len(lengths):], []byte(magic)) {
				s.skip = int64(at)
			}
		}
		o.streams[serial] = s
	}
	if s := o.streams[serial]; s != nil && s.packet < 2 {
		s.read(page[fixed:fixed+len(lengths)], page[fixed+len(lengths):])
		clear(page[22:26])
		binary.LittleEndian.PutUint32(page[22:], pageSum(page))
	}
	o.done = page[5]&begins == 0
	for _, s := range o.streams {
		o.done = o.done && s.packet >= 2
	}
	return part{head: page}, nil
}

// read processes a page. A packet ends with the first segment of less than 255 bytes.
func (s *stream) read(lengths, data []byte) {
	for _, n := range lengths {
		if s.packet == 1 && s.skip >= 0 {
			s.clean(data[:n])
		}
		data = data[n:]
		if n < 255 {
			s.packet++
		}
	}
}

// comments parses Vorbis comments: the length and name of the encoder, the number of comments, and
// the length and text of each, such as TITLE=A song.
type comments struct {
	skip    int64  // bytes to keep unchanged
	text    int64  // bytes left of a comment
	value   bool   // the parser is past the comment's =
	number  uint64 // the length that is being read
	digits  int    // bytes of it that were read
	lengths int    // numbers that were read
	count   int    // of comments
}

func (c *comments) clean(b []byte) {
	for i := range b {
		switch {
		case c.skip > 0:
			c.skip--
		case c.text > 0:
			if c.value {
				b[i] = ' '
			}
			c.value = c.value || b[i] == '='
			c.text--
		case c.lengths < 2 || c.lengths < 2+c.count:
			c.number |= uint64(b[i]) << (8 * c.digits)
			if c.digits++; c.digits == 4 {
				c.took(int64(c.number))
			}
		}
	}
}

func (c *comments) took(number int64) {
	switch c.lengths {
	case 0:
		c.skip = number
	case 1:
		c.count = int(number)
	default:
		c.text, c.value = number, false
	}
	c.lengths++
	c.number, c.digits = 0, 0
}

// pageSum returns the checksum of a page whose checksum field is 0. It is a CRC with the opposite
// of the usual bit order.
func pageSum(page []byte) (sum uint32) {
	const polynomial = 0x04c11db7
	for _, b := range page {
		sum ^= uint32(b) << 24
		for range 8 {
			if sum>>31 == 1 {
				sum = sum<<1 ^ polynomial
			} else {
				sum <<= 1
			}
		}
	}
	return sum
}
