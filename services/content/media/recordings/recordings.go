// Package recordings keeps of uploaded video and audio only what playback needs. So location, time, device, titles and
// cover art are removed wherever a camera has put them. Nothing is encoded again, and no file is held in memory. The
// package also reads tracks, size and duration from the headers, and uses ffmpeg to extract a frame.
package recordings

import (
	"bufio"
	"bytes"
	"cmp"
	"errors"
	"io"
)

// ErrUnplayable is returned for a file whose video and audio cannot be found, or cannot be told from the rest.
var ErrUnplayable = errors.New("recordings: no video or audio can be found")

// Clean writes the parts of r that playback needs to w. kind is a media type. MP4 and WebM refer to their parts by
// offset, so there zeros take the place of the rest. After an error, w has no use.
func Clean(w io.Writer, kind string, r io.ReadSeeker) error {
	c := &cleaner{source: open(r), w: bufio.NewWriterSize(w, pieceBytes)}
	var plays bool
	switch {
	case isMP4(kind):
		plays = c.mp4()
	case kind == "video/webm":
		plays = c.webm()
	case kind == "audio/ogg", kind == "video/ogg":
		plays = c.ogg()
	case kind == "audio/wav":
		plays = c.wav()
	default:
		plays = c.tagged()
	}
	if err := cmp.Or(c.err, c.w.Flush()); err != nil || plays {
		return err
	}
	return ErrUnplayable
}

const (
	pieceBytes = 1 << 16 // are copied at once
	maxTracks  = 64
	// maxEdited is the size of the largest frame or header that is edited in memory.
	maxEdited = 16 << 20
)

// cleaner passes through a file once. No byte reaches the result unless a format asks for it.
type cleaner struct {
	*source
	w  *bufio.Writer // it keeps its first error for Flush
	at int64         // the offset in the source; raising it leaves bytes out
}

// put writes b in place of as many bytes.
func (c *cleaner) put(b []byte) {
	_, _ = c.w.Write(b)
	c.at += int64(len(b))
}

// keep copies the bytes up to an offset.
func (c *cleaner) keep(to int64) {
	for to = min(to, c.size); c.at < to; {
		c.put(c.bytes(c.at, min(to-c.at, pieceBytes)))
	}
}

// zero writes zeros in place of the bytes up to an offset.
func (c *cleaner) zero(to int64) {
	for to = min(to, c.size); c.at < to; {
		c.put(make([]byte, min(to-c.at, pieceBytes)))
	}
}

// edit is like keep, but lets change overwrite the bytes first, unless it is nil.
func (c *cleaner) edit(to int64, change func([]byte)) {
	switch to = min(to, c.size); {
	case change == nil:
		c.keep(to)
	case to-c.at > maxEdited:
		c.zero(to)
	case to > c.at:
		b := bytes.Clone(c.bytes(c.at, to-c.at))
		change(b)
		c.put(b)
	}
}

// crc is the table of a checksum with the opposite of the bit order that hash/crc32 has.
type crc [256]uint32

// newCRC takes a polynomial in the highest bits, where sum then has its result.
func newCRC(polynomial uint32) *crc {
	table := new(crc)
	for i := range table {
		sum := uint32(i) << 24
		for range 8 {
			sum = sum<<1 ^ polynomial*(sum>>31)
		}
		table[i] = sum
	}
	return table
}

func (table *crc) sum(b []byte) (sum uint32) {
	for _, next := range b {
		sum = sum<<8 ^ table[byte(sum>>24)^next]
	}
	return sum
}
