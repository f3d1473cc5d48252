package recordings

import (
	"bytes"
	"encoding/binary"
)

// oggCodec is a codec of video or audio. The second packet of its stream has the comments.
type oggCodec struct {
	signature  string
	commentsAt int // the number of bytes before them
}

var (
	vorbis    = oggCodec{"\x01vorbis", 7}
	oggFLAC   = oggCodec{"\x7fFLAC", 4}
	oggCodecs = []oggCodec{vorbis, oggFLAC, {"\x80theora", 7}, {"OpusHead", 8}, {"Speex   ", 0}}

	pageCRC = newCRC(0x04c11db7)
)

const (
	pageHeader          = 27   // bytes, of which the last is the number of segments
	firstPage, lastPage = 2, 4 // flags
)

// oggPage returns where the data begins within the page at an offset, and the size of the page.
func (s *source) oggPage(at int64) (body, size int64) {
	body = pageHeader + s.big(at+pageHeader-1, 1)
	size = body
	for _, n := range s.bytes(at+pageHeader, body-pageHeader) {
		size += int64(n)
	}
	return body, size
}

// ogg keeps the intact pages of the streams with video or audio, and empties their comments.
func (c *cleaner) ogg() (plays bool) {
	streams := map[uint32]*stream{}
	for c.at < c.size {
		if !c.has(c.at, "OggS") {
			c.at++
			continue
		}
		body, size := c.oggPage(c.at)
		page := bytes.Clone(c.bytes(c.at, size))
		serial, sum := binary.LittleEndian.Uint32(page[14:]), binary.LittleEndian.Uint32(page[22:])
		isIntact := c.at+size <= c.size && setPageSum(page) == sum
		if isIntact && page[5]&firstPage != 0 && len(streams) < maxTracks {
			streams[serial] = newStream(page[body:])
		}
		if s := streams[serial]; isIntact && s != nil {
			s.clean(page[pageHeader:body], page[body:])
			setPageSum(page)
			c.put(page)
			plays = plays || s.packet > 2
		} else {
			c.at += size
		}
		if page[5]&lastPage != 0 {
			delete(streams, serial)
		}
	}
	return plays
}

func setPageSum(page []byte) uint32 {
	clear(page[22:26])
	sum := pageCRC.sum(page)
	binary.LittleEndian.PutUint32(page[22:], sum)
	return sum
}

// stream is the position in a stream of video or audio.
type stream struct {
	oggCodec
	packet, offset int
	isMetadata     bool // of the packet
}

// newStream returns nil unless a first packet is that of video or audio.
func newStream(packet []byte) *stream {
	for _, codec := range oggCodecs {
		if bytes.HasPrefix(packet, []byte(codec.signature)) {
			return &stream{oggCodec: codec}
		}
	}
	return nil
}

// clean cleans a page. A packet ends with the first segment of less than 255 bytes.
func (s *stream) clean(lengths, data []byte) {
	for _, n := range lengths {
		if s.offset == 0 && n > 0 {
			isFLACBlock := s.oggCodec == oggFLAC && s.packet > 1 && data[0] != 0xff
			if s.isMetadata = s.packet == 1 || isFLACBlock; isFLACBlock {
				data[0] = data[0]&lastFLACBlock | flacPadding
			}
		}
		if s.isMetadata {
			s.emptyComments(data[:n], s.offset)
		}
		if data, s.offset = data[n:], s.offset+int(n); n < 255 {
			s.packet, s.offset = s.packet+1, 0
		}
	}
}

// emptyComments overwrites the part of a packet of comments that begins at an offset. Two zeros say that it has no
// name of an encoder, and no comments.
func (codec oggCodec) emptyComments(part []byte, offset int) {
	clear(part[min(max(codec.commentsAt-offset, 0), len(part)):])
	if end := codec.commentsAt + 8 - offset; codec == vorbis && end >= 0 && end < len(part) {
		part[end] = 1
	}
}

// cleanVorbisHeaders empties the second of the three packets that WebM has as the configuration of Vorbis. They follow
// their number and the sizes of the first two.
func cleanVorbisHeaders(config []byte) {
	first, rest := summedNumber(config[1:])
	second, packets := summedNumber(rest)
	if first+second <= len(packets) {
		vorbis.emptyComments(packets[first:first+second], 0)
	}
}
