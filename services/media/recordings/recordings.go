// Package recordings frees videos and sounds that people upload of what they tell besides: place
// and time, device, titles, comments, covers. What is to be seen and heard stays as it is, byte
// for byte and in its place, so nothing has to be encoded or kept in memory. It also reads their
// tracks, size and duration from the headers, and has ffmpeg extract a frame.
package recordings

import (
	"bufio"
	"errors"
	"io"
	"math"
)

// part says what becomes of the next bytes of a file: head stands in place of as many of them,
// keep more stay, and blank more become zeros.
type part struct {
	head        []byte
	keep, blank int64
}

// rest is the part up to the end of a file.
var rest = part{keep: math.MaxInt64}

// format finds the next part of a file, of which it takes nothing from the reader. Its error is
// that of the reader.
type format func(*bufio.Reader) (part, error)

// peekBytes is how much a format may look ahead: a page of Ogg is the longest.
const peekBytes = 1 << 16

// Clean returns what r has, in the same length, without what it tells besides. Kind is a media
// type. What cannot be read stays as it is from there on. Tracks of MP4 stay: see DataTracks.
func Clean(kind string, r io.Reader) io.Reader {
	var next format
	switch {
	case isMP4(kind):
		next = mp4
	case kind == "video/webm":
		next = webm
	case kind == "audio/ogg", kind == "video/ogg":
		next = new(ogg).next
	case kind == "audio/mpeg", kind == "audio/aac", kind == "audio/flac":
		next = new(tagged).next
	case kind == "audio/wav":
		next = new(wav).next
	default:
		return r
	}
	return &cleaner{r: bufio.NewReaderSize(r, peekBytes), next: next}
}

// cleaner reads a file part by part.
type cleaner struct {
	r    *bufio.Reader
	next format
	now  part
}

func (c *cleaner) Read(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	for len(c.now.head) == 0 && c.now.keep == 0 && c.now.blank == 0 {
		var err error
		if c.now, err = c.next(c.r); err != nil {
			return 0, err
		}
		if _, err := c.r.Discard(len(c.now.head)); err != nil {
			return 0, err
		}
	}
	switch p := &c.now; {
	case len(p.head) > 0:
		n := copy(b, p.head)
		p.head = p.head[n:]
		return n, nil
	case p.keep > 0:
		n, err := c.r.Read(b[:min(int64(len(b)), p.keep)])
		p.keep -= int64(n)
		return n, err
	default:
		n, err := c.r.Read(b[:min(int64(len(b)), p.blank)])
		clear(b[:n])
		p.blank -= int64(n)
		return n, err
	}
}

// peek returns the next n bytes, or those up to the end, and io.EOF if there are none.
func peek(r *bufio.Reader, n int) ([]byte, error) {
	b, err := r.Peek(n)
	if len(b) > 0 && errors.Is(err, io.EOF) {
		err = nil
	}
	return b, err
}
